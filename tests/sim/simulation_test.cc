#include "sim/actors/simulation.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sim/actors/profile.h"

namespace anchor::sim::simulation_test {
namespace {

SimulationOptions options_of(std::uint64_t seed, const char* profile = "default") {
  return {.seed = seed, .time = 3s, .profile = find_profile(profile)};
}

std::string what(const SimulationResult& result) {
  return result.violation ? result.violation->invariant + ": " + result.violation->detail : "held";
}

// A seed gives the same run with every compiler and optimization level, so that a failure can be
// repeated on any machine. Replace these hashes after a change in the behaviour of replicas or of
// the simulator.
TEST(Simulation, SeedsHaveRecordedHashes) {
  constexpr std::array<std::uint64_t, 5> kHashes = {0x57bcb35cad095c82, 0x491ea4a711a027a3,
                                                    0x4b7d88b06539d96d, 0xba70e8c27a79ea06,
                                                    0x55dd3d97ff4f2ceb};
  for (std::uint64_t seed = 1; seed <= kHashes.size(); ++seed) {
    EXPECT_EQ(simulate(options_of(seed)).hash, kHashes[seed - 1]) << "seed " << seed;
  }
}

TEST(Simulation, DifferentSeedsGiveDifferentRuns) {
  std::set<std::uint64_t> hashes;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const SimulationResult result = simulate(options_of(seed));
    EXPECT_FALSE(result.violation) << seed << " " << what(result);
    hashes.insert(result.hash);
  }
  EXPECT_EQ(hashes.size(), 8u);
}

class EachProfile : public testing::TestWithParam<std::size_t> {};

TEST_P(EachProfile, Holds) {
  const Profile& profile = profiles()[GetParam()];
  int without_writes = 0;
  for (std::uint64_t seed = 10; seed < 15; ++seed) {
    const SimulationResult result = simulate({.seed = seed, .time = 3s, .profile = &profile});
    EXPECT_FALSE(result.violation) << seed << " " << what(result);
    if (result.writes == 0) ++without_writes;
  }
  // Faults may fill a whole run. Answers are neither checked nor counted after a wrong state.
  EXPECT_TRUE(without_writes <= 1 || profile.name == "damage") << without_writes;
}

// The last profiles are not sound, and must not hold.
INSTANTIATE_TEST_SUITE_P(Simulation, EachProfile,
                         testing::Range<std::size_t>(0, sound_profiles().size()),
                         [](const auto& each) { return std::string(profiles()[each.param].name); });

// Shows that lease reads need the limit on clock drift, and that the simulator detects when it is
// exceeded.
TEST(Simulation, ExcessiveClockDriftBreaksOnlyLeases) {
  bool broken = false;
  for (std::uint64_t seed = 1; seed <= 100 && !broken; ++seed) {
    const SimulationResult result =
        simulate({.seed = seed, .time = 10s, .profile = find_profile("skew")});
    if (!result.violation) continue;
    broken = true;
    const std::string& invariant = result.violation->invariant;
    EXPECT_TRUE(invariant == "promise-broken" || invariant == "lease-outlived" ||
                invariant == "lease-misses-commit" || invariant == "lease-read")
        << what(result);
  }
  EXPECT_TRUE(broken);
}

TEST(Simulation, ExcessiveClockDriftHarmsAClient) {
  std::optional<Violation> violation;
  for (std::uint64_t seed = 1; seed <= 100 && !violation; ++seed)
    violation =
        simulate({.seed = seed, .time = 10s, .profile = find_profile("skew-harm")}).violation;
  EXPECT_EQ(violation.value_or(Violation()).invariant, "reads-overwritten-value");
}

TEST(Simulation, CalmProfileHasNoFaults) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const SimulationResult result = simulate(options_of(seed, "calm"));
    EXPECT_FALSE(result.violation) << what(result);
    // The check of the recovery cuts and crashes servers in any profile.
    using enum FaultCounts::Kind;
    for (const auto kind : {kLost, kDuplicated, kCorrupted, kDelayed, kIntercepted, kResets,
                            kCrashesInStep, kPauses, kSlowDisks, kClockJumps})
      EXPECT_EQ(result.faults.of[kind], 0u) << FaultCounts::kNames[kind] << " in seed " << seed;
  }
}

TEST(Simulation, ClusterWithoutFaultsElectsOneLeader) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const auto run = [](Driver& driver) { driver.run_until(Instant(60s)); };
    const SimulationResult result = run_world({.seed = seed, .nodes = 5}, nullptr, run);
    EXPECT_FALSE(result.violation) << seed << " " << what(result);
    EXPECT_EQ(result.elections, 1u) << "seed " << seed;
  }
}

TEST(Simulation, DefaultProfileHasEachKindOfFault) {
  using enum FaultCounts::Kind;
  std::set missing{
      kLost,       kDuplicated, kCorrupted,  kDelayed,     kCut,           kIntercepted,
      kPartitions, kCrowds,     kResets,     kCrashes,     kCrashesInStep, kCrashesBetweenWrites,
      kPauses,     kSlowDisks,  kClockJumps, kSavesFailed, kLostDisks,     kRestores};
  std::uint64_t searched = 0;
  for (std::uint64_t seed = 1; seed <= 100 && !missing.empty(); ++seed) {
    const SimulationResult result = simulate(options_of(seed));
    EXPECT_FALSE(result.violation) << seed << " " << what(result);
    std::erase_if(missing, [&](auto kind) { return result.faults.of[kind] > 0; });
    searched += result.searched;
  }
  for (const auto kind : missing) ADD_FAILURE() << FaultCounts::kNames[kind];
  EXPECT_GT(searched, 0u);
}

TEST(Starts, ProfileReachesEachCase) {
  using enum FaultCounts::Kind;
  std::set missing{kForcesRefused, kClustersForced, kTakeovers, kMarksRemoved};
  for (std::uint64_t seed = 1; seed <= 100 && !missing.empty(); ++seed) {
    const SimulationResult result = simulate(options_of(seed, "starts"));
    EXPECT_FALSE(result.violation) << seed << " " << what(result);
    std::erase_if(missing, [&](auto kind) { return result.faults.of[kind] > 0; });
  }
  EXPECT_TRUE(missing.empty());
}

// Three seconds of the default profile are rarely enough for this.
TEST(Simulation, BriefProfileSendsSnapshotsAcrossChangesOfMembers) {
  std::uint64_t count = 0;
  for (std::uint64_t seed = 1; seed <= 100 && count == 0; ++seed)
    count = simulate(options_of(seed, "brief")).faults.of[FaultCounts::kSnapshotsAcrossChanges];
  EXPECT_GT(count, 0U);
}

// --- Liveness checks, with clusters that cannot make progress -----------------------------------

SimulationResult simulate_mix(Mix (*draw)(Choices&)) {
  const Profile profile{"broken", "", draw};
  return simulate({.seed = 1, .nodes = 3, .time = 1s, .profile = &profile});
}

TEST(Liveness, FindsHealthyQuorumWithoutLeader) {
  const SimulationResult result = simulate_mix([](Choices&) {
    Mix mix;
    // Writing a vote to disk takes longer than any election timeout.
    mix.background.disk_least = mix.background.disk_most = 3600s;
    return mix;
  });
  ASSERT_TRUE(result.violation);
  EXPECT_EQ(result.violation->invariant, "leader-elected");
  EXPECT_EQ(result.violation->kind, ExitCode::kLiveness);
}

TEST(Liveness, FindsHealthyQuorumThatServesNoRequests) {
  const SimulationResult result = simulate_mix([](Choices&) {
    Mix mix;
    mix.raft.uncommitted_bytes = 0;
    return mix;
  });
  ASSERT_TRUE(result.violation);
  EXPECT_EQ(result.violation->invariant, "healthy-core-serves");
  EXPECT_EQ(result.violation->kind, ExitCode::kLiveness);
}

}  // namespace
}  // namespace anchor::sim::simulation_test
