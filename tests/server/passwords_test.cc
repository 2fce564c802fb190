#include "server/access/passwords.h"

#include <gtest/gtest.h>

#include "io/tls/secrets.h"

namespace anchor::server::passwords_test {
namespace {

constexpr Instant kNow(1000s);

void exhaust(GuessLimit& limit, const std::string& address) {
  for (int i = 0; i < GuessLimit::kBurst; ++i) {
    EXPECT_EQ(limit.wait_for(address, kNow), Duration());
    limit.count_failure(address, kNow);
  }
}

TEST(GuessLimit, AllowsBurstThenOneGuessPerInterval) {
  GuessLimit limit;
  exhaust(limit, "10.0.0.1:1");
  EXPECT_EQ(limit.wait_for("10.0.0.1:2", kNow), 3s);
  EXPECT_EQ(limit.wait_for("10.0.0.2:1", kNow), 0s);
  EXPECT_EQ(limit.wait_for("10.0.0.1:3", kNow + 3s), 0s);
  limit.count_failure("10.0.0.1:3", kNow + 3s);
  EXPECT_EQ(limit.wait_for("10.0.0.1:4", kNow + 3s), 3s);
}

TEST(GuessLimit, CountsIpv6ByNetwork) {
  GuessLimit limit;
  exhaust(limit, "[2001:db8::1]:1");
  EXPECT_EQ(limit.wait_for("[2001:db8::2]:1", kNow), 3s);
  exhaust(limit, "[2001:db8:0:1::1]:1");
  exhaust(limit, "[::ffff:10.0.0.1]:1");
  exhaust(limit, "[::ffff:10.0.0.2]:1");
}

TEST(GuessLimit, ManyAddressesNeitherGrowMemoryNorLiftLimit) {
  GuessLimit limit;
  exhaust(limit, "10.0.0.1:1");
  for (int i = 0; i < 5000; ++i)
    limit.count_failure("10.1." + std::to_string(i / 256) + "." + std::to_string(i % 256) + ":1",
                        kNow);
  EXPECT_EQ(limit.size(), GuessLimit::kMaxAddresses);
  EXPECT_EQ(limit.wait_for("10.0.0.1:1", kNow), 3s);
}

TEST(Passwords, AreRememberedForFiveMinutesOrUntilTheyChange) {
  Passwords passwords(nullptr);
  passwords.remember({"anna", "secret"}, {7}, kNow);
  EXPECT_EQ(passwords.recall({"anna", "secret"}, {7}, kNow + 299s), true);
  EXPECT_EQ(passwords.recall({"anna", "other"}, {7}, kNow), false);
  EXPECT_EQ(passwords.recall({"anna", "secret"}, {7}, kNow + 300s), std::nullopt);
  EXPECT_EQ(passwords.recall({"anna", "secret"}, {8}, kNow), std::nullopt);
}

TEST(Passwords, QueueIsShortAndEqualRequestsShareOnePlace) {
  uv_loop_t loop;
  uv_loop_init(&loop);
  Passwords passwords(&loop);
  const kv::Credential stored{7, io::hash_password("0").value()};
  std::vector<bool> results;
  const auto verify = [&](std::size_t password) {
    return passwords.verify({"anna", std::to_string(password)}, stored,
                            [&](const Result<bool>& correct) {
                              results.push_back(correct.value());
                              if (!*correct) passwords.stop();
                            });
  };
  for (std::size_t i = 0; i < Passwords::kMaxQueued; ++i) EXPECT_TRUE(verify(i));
  EXPECT_FALSE(verify(Passwords::kMaxQueued));
  EXPECT_TRUE(verify(0));
  uv_run(&loop, UV_RUN_DEFAULT);
  EXPECT_EQ(results, (std::vector{true, true, false}));
  EXPECT_EQ(uv_loop_close(&loop), 0);
}

}  // namespace
}  // namespace anchor::server::passwords_test
