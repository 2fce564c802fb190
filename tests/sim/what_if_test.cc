#include "sim/actors/what_if.h"

#include <gtest/gtest.h>

#include "sim/trace/tried_seed.h"
#include "tests/sim/traces.h"

namespace anchor::sim::what_if_test {
namespace {

Trial tried(const std::string& lines) {
  TriedSeed trial = try_seed(
      {trace_of(lines), 8s}, 1,
      {.skipped = [](const TraceLine& /*line*/, const std::string& why) { ADD_FAILURE() << why; }});
  EXPECT_FALSE(trial.result.violation);
  return trial;
}

TEST(WhatIf, FailoverFollowsElectionTimeout) {
  for (const Duration timeout : {300ms, 1000ms}) {
    const Trial trial = tried("election-timeout " + time_word(timeout) + "\nkill leader@3s");
    EXPECT_GT(trial.failover.value(), timeout - 50ms);
    EXPECT_LT(trial.failover.value(), 2 * timeout + 50ms);
    EXPECT_EQ(trial.elections, 1U);
    EXPECT_FALSE(trial.early_fault);
  }
}

TEST(WhatIf, LossOfFollowerCostsNothing) {
  const Trial trial = tried("kill follower@3s");
  EXPECT_LT(trial.failover.value(), 10ms);
  EXPECT_LT(trial.longest_wait.value(), 10ms);
  EXPECT_EQ(trial.elections + trial.refused + trial.slow, 0U);
}

TEST(WhatIf, WithoutQuorumWritesAreRefusedForGood) {
  const Trial trial = tried("kill n1,n2@3s");
  EXPECT_FALSE(trial.failover);
  EXPECT_GT(trial.refused, 50U);
}

TEST(WhatIf, ClientsWaitUntilSilentServerReturns) {
  for (const std::string fault : {"pause", "power-off"}) {
    const Trial trial = tried(fault + " follower@2.01s+3s");
    EXPECT_GT(trial.longest_wait.value(), 2800ms) << fault;
    EXPECT_GT(trial.slow, 15U) << fault;
    EXPECT_EQ(trial.refused + trial.unknown, 0U) << fault;
  }
}

TEST(WhatIf, ClientsGiveUpOnServerThatStaysSilent) {
  const Trial paused = tried("pause follower@1.99s");
  EXPECT_EQ(paused.longest_wait, Prober::kTimeout);
  EXPECT_EQ(paused.unknown, 40U);
  const Trial off = tried("power-off follower@1.99s");
  EXPECT_EQ(off.longest_wait, Prober::kTimeout);
  EXPECT_EQ(off.refused, 40U);
}

TEST(WhatIf, FirstElectionIsNotPartOfFailover) {
  const Trial trial = tried("kill n1@0s");
  EXPECT_TRUE(trial.early_fault);
  EXPECT_LT(trial.failover.value(), 20ms);
}

TEST(WhatIf, RecordedRunHasSameHash) {
  Recorder recorder;
  const TriedSeed trial = try_seed({trace_of("power-off leader@1s+1s"), 3s}, 2,
                                   {[&](Driver& driver) { recorder.observe(driver); }});
  EXPECT_EQ(replay(parsed(trace_text(recorder.finish(trial.result)))).hash, trial.result.hash);
}

}  // namespace
}  // namespace anchor::sim::what_if_test
