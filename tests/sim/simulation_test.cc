#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster.h"
#include "sim/profile.h"

namespace anchor::sim::simulation_test {
namespace {

SimulationOptions options_of(std::uint64_t seed, const char* profile = "default") {
  return {.seed = seed, .time = 3s, .profile = find_profile(profile)};
}

std::string what(const SimulationResult& result) {
  return result.violation ? result.violation->invariant + ": " + result.violation->detail : "held";
}

TEST(Simulation, SameSeedRepeatsRun) {
  for (const Profile& profile : profiles()) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      const SimulationOptions options{.seed = seed, .time = 3s, .profile = &profile};
      const SimulationResult first = simulate(options);
      const SimulationResult second = simulate(options);
      EXPECT_EQ(first.hash, second.hash) << profile.name << " " << seed;
      EXPECT_EQ(first.events, second.events) << profile.name << " " << seed;
    }
  }
}

TEST(Simulation, TraceDoesNotChangeRun) {
  SimulationOptions options = options_of(1);
  const std::uint64_t hash = simulate(options).hash;
  std::size_t lines = 0;
  options.trace = [&](Instant, const std::string&) { ++lines; };
  EXPECT_EQ(simulate(options).hash, hash);
  EXPECT_GT(lines, 0u);
}

// A seed gives the same run with every compiler and optimization level, so that a failure can be
// repeated on any machine. Replace these hashes after a change in the behaviour of replicas or of
// the simulator.
TEST(Simulation, SeedsHaveRecordedHashes) {
  constexpr std::array<std::uint64_t, 5> kHashes = {0x99de6c6b0fc9050f, 0xd89301c9366a5138,
                                                    0x42e679fe44ce9b9a, 0x606308b1dd2a9cb2,
                                                    0xa85db5a18edb2604};
  for (std::uint64_t seed = 1; seed <= kHashes.size(); ++seed) {
    EXPECT_EQ(simulate(options_of(seed)).hash, kHashes[seed - 1]) << "seed " << seed;
  }
}

TEST(Simulation, DifferentSeedsGiveDifferentRuns) {
  std::set<std::uint64_t> hashes;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    hashes.insert(simulate(options_of(seed)).hash);
  }
  EXPECT_EQ(hashes.size(), 8u);
}

TEST(Simulation, EveryProfileHolds) {
  for (const Profile& profile : profiles()) {
    if (!profile.holds) continue;
    for (std::uint64_t seed = 10; seed < 15; ++seed) {
      const SimulationResult result = simulate({.seed = seed, .time = 3s, .profile = &profile});
      EXPECT_FALSE(result.violation) << profile.name << " " << seed << " " << what(result);
      // Answers are neither checked nor counted in the profile "damage".
      EXPECT_TRUE(result.writes > 0 || profile.name == "damage") << profile.name << " " << seed;
    }
  }
}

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

TEST(Simulation, CalmProfileHasNoFaults) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const SimulationResult result = simulate(options_of(seed, "calm"));
    EXPECT_FALSE(result.violation) << what(result);
    const FaultCounts& faults = result.faults;
    EXPECT_EQ(faults.lost + faults.duplicated + faults.corrupted + faults.delayed +
                  faults.partitions + faults.resets + faults.crashes + faults.crashes_in_step +
                  faults.pauses + faults.slow_disks + faults.clock_jumps,
              0u)
        << "seed " << seed;
  }
}

TEST(Simulation, ClusterWithoutFaultsElectsOneLeader) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Mix calm{};
    Choices choices(seed);
    FaultCounts counts;
    Cluster cluster(calm, choices, counts, {});
    cluster.run_until(Instant(60s));
    EXPECT_EQ(cluster.elections(), 1u) << "seed " << seed;
  }
}

TEST(Simulation, DefaultProfileHasEachKindOfFault) {
  FaultCounts faults;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) faults.add(simulate(options_of(seed)).faults);
  for (const std::uint64_t count :
       {faults.lost, faults.duplicated, faults.corrupted, faults.delayed, faults.cut,
        faults.partitions, faults.crowds, faults.resets, faults.crashes, faults.crashes_in_step,
        faults.pauses, faults.slow_disks, faults.clock_jumps, faults.saves_failed}) {
    EXPECT_GT(count, 0u);
  }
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
    mix.faults.disk_least = mix.faults.disk_most = 3600s;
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
