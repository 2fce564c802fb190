#include "server/access/passwords.h"

#include <gtest/gtest.h>

#include <utility>

#include "io/tls/secrets.h"

namespace anchor::server::passwords_test {
namespace {

constexpr Instant kNow(1000s);

// Returns a guess of a password that no other call returns.
Guess guess(const std::string& address, const std::string& user = "anna") {
  static int count = 0;
  return {network_of(address), user, io::sha256(std::to_string(++count))};
}

void exhaust(GuessLimit& limit, const std::string& address) {
  for (int i = 0; i < GuessLimit::kForUser.burst; ++i) {
    EXPECT_EQ(limit.wait_for(guess(address), kNow), Duration());
    limit.count_failure(guess(address), kNow);
  }
}

TEST(GuessLimit, AllowsBurstThenOneGuessPerInterval) {
  GuessLimit limit;
  exhaust(limit, "10.0.0.1:1");
  EXPECT_EQ(limit.wait_for(guess("10.0.0.1:2"), kNow), 3s);
  EXPECT_EQ(limit.wait_for(guess("10.0.0.2:1"), kNow), 0s);
  EXPECT_EQ(limit.wait_for(guess("10.0.0.1:3"), kNow + 3s), 0s);
  limit.count_failure(guess("10.0.0.1:3"), kNow + 3s);
  EXPECT_EQ(limit.wait_for(guess("10.0.0.1:4"), kNow + 3s), 3s);
}

TEST(GuessLimit, SparesOtherUsersUntilNetworkHasGuessedMuch) {
  GuessLimit limit;
  for (int i = 0; i < GuessLimit::kForNetwork.burst; ++i) {
    EXPECT_EQ(limit.wait_for(guess("10.0.0.1:1", "bert"), kNow), 0s);
    limit.count_failure(guess("10.0.0.1:1", "user" + std::to_string(i / 10)), kNow);
  }
  EXPECT_EQ(limit.wait_for(guess("10.0.0.1:1", "bert"), kNow), 1s);
}

TEST(GuessLimit, CountsRepeatedPasswordOnceForEachNetwork) {
  GuessLimit limit;
  Guess old = guess("10.0.0.1:1");
  for (int i = 0; i < 1000; ++i) limit.count_failure(old, kNow);
  EXPECT_EQ(limit.wait_for(guess("10.0.0.1:1"), kNow), 0s);
  EXPECT_TRUE(limit.has_failed(old));
  old.network = network_of("10.0.0.2:1");
  EXPECT_FALSE(limit.has_failed(old));
}

TEST(GuessLimit, CountsIpv6ByNetwork) {
  GuessLimit limit;
  exhaust(limit, "[2001:db8::1]:1");
  EXPECT_EQ(limit.wait_for(guess("[2001:db8::2]:1"), kNow), 3s);
  exhaust(limit, "[2001:db8:0:1::1]:1");
  exhaust(limit, "[::ffff:10.0.0.1]:1");
  exhaust(limit, "[::ffff:10.0.0.2]:1");
}

TEST(GuessLimit, ManyAddressesNeitherGrowMemoryNorLiftLimit) {
  GuessLimit limit;
  exhaust(limit, "10.0.0.1:1");
  for (int i = 0; i < 5000; ++i) {
    limit.count_failure(
        guess("10.1." + std::to_string(i / 256) + "." + std::to_string(i % 256) + ":1"), kNow);
  }
  EXPECT_EQ(limit.size(), GuessLimit::kMaxEntries);
  EXPECT_EQ(limit.wait_for(guess("10.0.0.1:1"), kNow), 3s);
}

TEST(KnownPasswords, SpreadToOtherServersUntilTheyChange) {
  kv::Access access;
  ASSERT_TRUE(access.apply({kv::AddUser{.name = "anna", .password_hash = "first"}}));
  const kv::Credential first = *access.find_user("anna")->password;
  KnownPasswords here;
  KnownPasswords there;
  here.follow(access);
  there.follow(access);
  here.remember("secret", first);
  EXPECT_EQ(there.recall("secret", first), std::nullopt);
  EXPECT_NE(here.digest(), there.digest());
  there.merge(here.encode() + "incomplete");
  EXPECT_EQ(there.recall("secret", first), true);
  EXPECT_EQ(there.recall("other", first), false);
  EXPECT_EQ(here.digest(), there.digest());

  ASSERT_TRUE(access.apply({kv::ChangeUser{.name = "anna", .password_hash = "second"}}));
  there.follow(access);
  there.merge(here.encode());
  EXPECT_EQ(there.encode(), "");
  EXPECT_EQ(there.digest(), KnownPasswords().digest());
}

TEST(Passwords, NetworksTakeTurnsAndEqualGuessesShareOne) {
  uv_loop_t loop;
  uv_loop_init(&loop);
  Passwords passwords(&loop);
  const kv::Credential stored{7, io::hash_password("right").value()};
  std::vector<std::string> results;
  const auto verify = [&](const std::string& address, const std::string& password, bool needed) {
    const auto done = [&, password](const std::optional<Result<bool>>& correct) {
      results.push_back(password + (!correct ? " skipped" : correct->value() ? " yes" : " no"));
    };
    EXPECT_TRUE(passwords.verify(passwords.guess_of(address, {"anna", password}, stored), password,
                                 stored, {[needed] { return needed; }, done}));
  };
  verify("10.0.0.1:1", "a", true);
  verify("10.0.0.1:5", "known by now", false);
  passwords.drop_needless();
  EXPECT_EQ(std::exchange(results, {}), std::vector<std::string>{"known by now skipped"});
  verify("10.0.0.1:2", "gone", false);
  verify("10.0.0.1:3", "b", true);
  verify("10.0.0.2:1", "right", true);
  verify("10.0.0.1:4", "a", true);
  uv_run(&loop, UV_RUN_DEFAULT);
  EXPECT_EQ(results,
            (std::vector<std::string>{"a no", "a no", "right yes", "gone skipped", "b no"}));
  EXPECT_EQ(uv_loop_close(&loop), 0);
}

TEST(Passwords, QueueIsBounded) {
  uv_loop_t loop;
  uv_loop_init(&loop);
  Passwords passwords(&loop);
  const auto verify = [&] {
    return passwords.verify(guess("10.0.0.1:1"), "", {}, {[] { return true; }, [](const auto&) {}});
  };
  for (std::size_t i = 0; i < Passwords::kMaxWaiting; ++i) ASSERT_TRUE(verify());
  EXPECT_FALSE(verify());
  passwords.stop();
  uv_run(&loop, UV_RUN_DEFAULT);
  EXPECT_EQ(uv_loop_close(&loop), 0);
}

}  // namespace
}  // namespace anchor::server::passwords_test
