#include <gtest/gtest.h>

#include <string>

#include "sim/trace/tried_seed.h"
#include "sim/world/tcp_flow.h"
#include "tests/sim/traces.h"

// What clusters with default options promise on slow links, disks and processors.
namespace anchor::sim::conditions_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr const char* kPreferred = "0s configure n1 priority 1\n0s crash n1 for 1ms\n";

Trial tried(const std::string& lines, Duration time, const Prober::Load& load = {}) {
  const std::string settings =
      "ordered-links\ncounts-syncs\nping-interval 1s\ntraining-bytes 1000000000\n";
  TriedSeed trial = try_seed({trace_of(settings + lines), time, load}, 1);
  EXPECT_FALSE(trial.result.violation);
  return trial;
}

TEST(TcpFlow, FastLinkNeedsRoundTripsToOpenItsWindow) {
  const TcpFlow::Path path{{1'000'000'000}, 100ms};
  const Duration time = TcpFlow().send(path, Instant(), kMiB) - Instant();
  EXPECT_GE(time, 600ms);
  EXPECT_LT(time, 700ms);
}

TEST(TcpFlow, NearLinkIsLimitedByItsBandwidth) {
  const TcpFlow::Path path{{8'000'000}, 1ms};
  const Duration time = TcpFlow().send(path, Instant(), 1'000'000) - Instant();
  EXPECT_GE(time, 1s);
  EXPECT_LT(time, 1100ms);
}

TEST(Conditions, LargeValuesCauseNoElectionAndDoNotFail) {
  const Trial trial = tried("bandwidth 20Mbit\n0s link all to all rtt 40ms", 8s, {1700ms, kMiB});
  EXPECT_GE(trial.writes, 3U);
  EXPECT_EQ(trial.elections + trial.refused + trial.unknown, 0U);
}

TEST(Conditions, MoreThanLinkCarriesIsRefused) {
  for (const std::string fault : {"", "1s crash follower"}) {
    const Trial trial = tried("bandwidth 10Mbit\n" + fault, 15s, {20ms, 64 << 10});
    EXPECT_EQ(trial.elections, 0U) << fault;
    EXPECT_GT(trial.refused, trial.unknown) << fault;
  }
}

TEST(Conditions, LostPacketsRarelyCauseElections) {
  const Trial trial =
      tried("bandwidth 100Mbit\npacket-loss 1%\n0s link all to all rtt 150ms", 120s, {500ms});
  EXPECT_EQ(trial.elections, 0U);
}

TEST(Conditions, SnapshotIsSentOnceDespitePause) {
  const Trial trial = tried(
      "bandwidth 20Mbit\nsnapshot-bytes 1000000\ntrailing-bytes 0\n0s crash n3 for 10s\n"
      "11s pause n3 for 1s",
      20s, {.interval = 500ms, .data_bytes = 6 * kMiB});
  EXPECT_LT(trial.catch_up.value(), 5s);
  EXPECT_GE(trial.snapshot_percent, 100U);
  EXPECT_LE(trial.snapshot_percent, 120U);
}

TEST(Conditions, SlowDisksKeepLeaderAndElectAnother) {
  const std::string disks = "0s syncs all 1s\n";
  EXPECT_EQ(tried(disks, 60s, {500ms}).elections, 0U);
  EXPECT_TRUE(tried(disks + "40s crash leader", 100s, {500ms}).failover);
}

TEST(Conditions, SlowDisksTakeValuesOfKilobytes) {
  EXPECT_EQ(tried("0s syncs all 700ms", 30s, {50ms, 8 << 10}).unknown, 0U);
}

TEST(Conditions, FarLeaderAlsoMovesUnderLoad) {
  for (const std::string round_trip : {"60ms", "200ms"}) {
    const Trial trial =
        tried("bandwidth 1Gbit\n0s syncs all 20ms\n3s link leader to others rtt " + round_trip, 35s,
              {20ms, 24 << 10});
    EXPECT_EQ(trial.elections, 1U) << round_trip;
  }
}

TEST(Conditions, SlowDisksRecoverFromHiccup) {
  const auto failed_within = [](Duration time) {
    const Trial trial =
        tried("0s syncs all 1s\n15s syncs all 3s\n18s syncs all 1s", time, {50ms, 32 << 10});
    return trial.refused + trial.unknown;
  };
  const std::uint64_t early = failed_within(40s);
  EXPECT_GT(early, 0U);
  EXPECT_EQ(failed_within(50s), early);
}

// Its timers are usually on time, so it counts as fit.
TEST(Conditions, PreferredServerThatKeepsFreezingRests) {
  EXPECT_LE(tried(std::string(kPreferred) + "1s starve n1 runs 9s every 10s", 200s, {2s}).elections,
            4U);
}

TEST(Conditions, MovesToPreferredServerThatKeepsCrashingBecomeRare) {
  std::string lines = kPreferred;
  for (int second = 30; second < 600; second += 30)
    lines += std::to_string(second) + "s crash n1 for 1s\n";
  EXPECT_LE(tried(lines, 600s, {5s}).elections, 18U);
}

TEST(Conditions, VeryDistantServerIsNotChosen) {
  EXPECT_EQ(
      tried("0s link n3 to others rtt 1300ms\n0s link n1 to n2 rtt 40ms", 90s, {1s}).elections, 0U);
}

TEST(Conditions, StarvedOrFarLeaderMovesOnce) {
  for (const std::string change : {"starve leader", "link leader to others rtt 200ms"})
    EXPECT_EQ(tried("5s " + change, 120s, {500ms}).elections, 1U) << change;
}

}  // namespace
}  // namespace anchor::sim::conditions_test
