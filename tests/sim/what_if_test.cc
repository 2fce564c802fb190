#include "sim/actors/what_if.h"

#include <gtest/gtest.h>

namespace anchor::sim::what_if_test {
namespace {

WhatIf killing(std::size_t server, Duration election_timeout) {
  return {.setup = {.raft = {.election_timeout = election_timeout}},
          .faults = {{Instant(3s), Crash{{server}}}},
          .time = 8s};
}

TEST(WhatIf, FailoverFollowsElectionTimeout) {
  for (const Duration timeout : {300ms, 1000ms}) {
    const Trial trial = try_seed(killing(Server::kLeader, timeout), 1);
    EXPECT_GT(trial.failover.value(), timeout - 50ms);
    EXPECT_LT(trial.failover.value(), 2 * timeout + 50ms);
    EXPECT_EQ(trial.elections, 1U);
  }
}

TEST(WhatIf, LossOfFollowerCostsNothing) {
  const Trial trial = try_seed(killing(Server::kFollower, 300ms), 1);
  EXPECT_LT(trial.failover.value(), 10ms);
  EXPECT_EQ(trial.elections + trial.refused + trial.skipped_faults, 0U);
}

TEST(WhatIf, WithoutQuorumWritesAreRefusedForGood) {
  WhatIf question = killing(0, 300ms);
  question.faults.push_back({Instant(3s), Crash{{1}}});
  const Trial trial = try_seed(question, 1);
  EXPECT_FALSE(trial.failover);
  EXPECT_GT(trial.refused, 50U);
}

}  // namespace
}  // namespace anchor::sim::what_if_test
