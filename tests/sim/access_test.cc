#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "sim/actors/simulation.h"
#include "tests/core/kv/sample_users.h"
#include "tests/sim/stage.h"

namespace anchor::sim::access_test {
namespace {

TEST(AccessControl, ProfileReachesEachCaseAndAllowsMostRequests) {
  AccessCounts counts;
  EtcdCounts etcd;
  // Few runs begin at a level without access control.
  const auto lacks_case = [&] { return counts.of[AccessCounts::kLevelRefused] == 0; };
  for (std::uint64_t seed = 1; seed <= (lacks_case() ? 100 : 20); ++seed) {
    const auto result = simulate({.seed = seed, .time = 8s, .profile = find_profile("access")});
    EXPECT_FALSE(result.violation) << seed << " " << result.violation->invariant;
    counts.add(result.access);
    etcd.add(result.etcd);
  }
  for (std::size_t i = 0; i < counts.of.size(); ++i) {
    EXPECT_GT(counts.of[i], 0U) << AccessCounts::kNames[i];
  }
  for (std::size_t i = 0; i < etcd.of.size(); ++i) {
    EXPECT_GT(etcd.of[i], 0U) << EtcdCounts::kNames[i];
  }
  EXPECT_GT(counts.of[AccessCounts::kAllowed],
            3 * (counts.of[AccessCounts::kDeniedWrites] + counts.of[AccessCounts::kDeniedReads]));
}

// Each client sends its next write as soon as it has an answer.
void remove_user_during_writes(std::uint64_t seed) {
  Driver driver(
      {.seed = seed, .nodes = 5, .background = {.duplicate_ppm = 50'000, .delay_most = 5ms}});
  driver.start();
  driver.run_until(Instant(3s));
  for (const kv::Command& command : kv::access_setup()) {
    driver.perform(Request{.body = command, .caller = command.caller});
    driver.run_until(driver.now() + 100ms);
  }
  std::size_t sent = 0;
  Driver::Answer write = [&](const Outcome* /*outcome*/) {
    const kv::Put put{"a", Bytes::copy_of(std::to_string(++sent)), kv::Always{}};
    EXPECT_TRUE(driver.ask({{sent % driver.size()}, kv::Command(put), kv::kAnna}, write));
  };
  for (int client = 0; client < 16; ++client) write(nullptr);
  driver.run_until(driver.now() + 500ms);
  kv::Revision acknowledged;
  const Request removal{
      {seed % driver.size()}, kv::Command(kv::ChangeAccess{kv::RemoveUser{"anna"}}), kv::kAdmin};
  EXPECT_TRUE(driver.ask(removal, [&](const Outcome* outcome) {
    EXPECT_TRUE(std::holds_alternative<kv::AccessChanged>(std::get<WriteApplied>(*outcome).result));
    acknowledged = driver.node(driver.world().leader().value()).replica->store().revision();
  }));
  driver.run_until(driver.now() + 500ms);

  EXPECT_GT(acknowledged.value(), 100U);
  for (const Node& node : driver.world().nodes())
    EXPECT_EQ(node.replica->store().revision(), acknowledged);
  EXPECT_GT(driver.checks().access_counts().of[AccessCounts::kRevokedInFlight], 0U);
  EXPECT_GT(driver.checks().access_counts().of[AccessCounts::kDeniedWrites], 100U);
}

TEST(AccessControl, NoWriteOfSixteenClientsFollowsRemovalOfTheirUser) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    SCOPED_TRACE(seed);
    EXPECT_EQ(violated_by([&] { remove_user_during_writes(seed); }), "none");
  }
}

// Returns the invariant that a server with the users of access_setup() violates by this answer.
std::string verdict_on(const Caller& caller, const RequestBody& body, const Outcome& outcome,
                       std::uint64_t noted_index = 7) {
  Stage stage;
  Log log = founded();
  for (const kv::Command& command : kv::access_setup()) {
    log = with(log, 2, command);
    stage.checker().issued(command_hash(kv::encode_command(command)));
  }
  AccessChecks checks(stage.checker());
  checks.booted(0, follower(2, log), {2, raft::Index(noted_index)});
  stage.commit(log);
  const Replica replica = follower(2, log, log.size());
  return violated_by([&] {
    Output output;
    checks.stepped(0, replica, {}, output);
    checks.requested({RequestId(1), Instant(), body, caller});
    output.replies.push_back({RequestId(1), outcome});
    checks.stepped(0, replica, {}, output);
  });
}

const ReadDone kNotFound{.item = {}, .revision = kv::Revision(1), .applied_index = raft::Index(7)};

TEST(AccessChecks, FindAnswersThatAreWronglyAllowedOrDenied) {
  const auto expect = [](const char* invariant, const RequestBody& body, const Outcome& served) {
    EXPECT_EQ(verdict_on(kv::kAdmin, body, served), "none");
    EXPECT_EQ(verdict_on({}, body, kv::Denied()), "none");
    EXPECT_EQ(verdict_on(kv::kAdmin, body, kv::Denied()), invariant);
    EXPECT_EQ(verdict_on({}, body, served), invariant);
  };
  expect("read-rights", Read{"a"}, kNotFound);
  expect("read-rights", Read{"a", Consistency::kStale}, kNotFound);
  expect("lease-rights", kv::LeaseQuery{kv::LeaseId(1), true}, LeaseQueryDone());
  expect("lock-rights", AcquireLock{"m", 1s, 0s}, LockAnswer(LockAcquired()));
  expect("member-rights", raft::TransferLeadership(), AdminDone{raft::LeadershipTransferred()});
}

TEST(AccessChecks, FindStateAndNoteThatDisagree) {
  const Read read{"a", Consistency::kStale};
  EXPECT_EQ(verdict_on(kv::kAnna, read, kNotFound, 8), "rights-survive-restart");
  EXPECT_EQ(verdict_on(kv::kAnna, read, kNotFound, 6), "features-noted");
}

}  // namespace
}  // namespace anchor::sim::access_test
