#include <gtest/gtest.h>

#include <array>
#include <bit>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <set>
#include <vector>

#include "sim/search/branch.h"
#include "sim/search/rarity.h"
#include "sim/search/time_shares.h"
#include "sim/trace/replay.h"
#include "sim/trace/trace_recorder.h"

namespace anchor::sim::search_test {
namespace {

Facts facts_with(std::initializer_list<std::size_t> numbers) {
  Facts facts;
  for (const std::size_t number : numbers) facts.set(number);
  return facts;
}

TEST(Rarity, CountsEachSetOfUpToThreeFactsOnce) {
  const auto rarity = std::make_unique<Rarity>();
  EXPECT_EQ(rarity->meet(facts_with({0, 5, 9, kFactCount - 1})).surprise, 4 + 6 + 4);
  EXPECT_EQ(rarity->situations(), 14U);
  rarity->meet(facts_with({0, 5, 6}));
  EXPECT_EQ(rarity->situations(), 18U);
  rarity->meet(Facts().set());
  EXPECT_EQ(rarity->situations(), (kFactCount * kFactCount * kFactCount + 5 * kFactCount) / 6);
}

TEST(Rarity, OneNewSituationOutweighsManyFamiliarOnes) {
  const auto rarity = std::make_unique<Rarity>();
  const Facts familiar = facts_with({1, 2, 3, 4, 5, 6, 7, 8});
  for (int times = 0; times < 300; ++times) rarity->meet(familiar);
  const Rarity::Novelty old = rarity->meet(familiar);
  EXPECT_EQ(old.yield, 0);
  EXPECT_LT(100 * old.surprise, rarity->meet(facts_with({9})).surprise);
}

// Returns the seconds that each of four profiles gets, if its runs yield this much.
std::array<int, 4> shares_of(TimeShares& shares, std::array<double, 4> yields) {
  std::array<int, 4> seconds{};
  for (int run = 0; run < 1000; ++run) {
    const std::size_t profile = shares.next();
    shares.ran(profile, 1, yields.at(profile));
    ++seconds.at(profile);
  }
  return seconds;
}

TEST(TimeShares, GiveEachProfileItsMinimumAndTheRestToTheBest) {
  TimeShares shares(4);
  EXPECT_EQ(shares_of(shares, {0, 1, 5, 2}), (std::array{100, 100, 700, 100}));
}

TEST(TimeShares, GiveNoProfileMoreThanFourTimesTheAverage) {
  TimeShares shares(10);
  int of_best = 0;
  for (int run = 0; run < 1000; ++run) {
    const std::size_t profile = shares.next();
    shares.ran(profile, 1, static_cast<double>(profile));
    if (profile == 9) ++of_best;
  }
  EXPECT_NEAR(of_best, 400, 1);
}

TEST(TimeShares, LeaveProfileThatHasStoppedYielding) {
  TimeShares shares(4);
  shares_of(shares, {0, 1, 5, 2});
  const std::array<int, 4> later = shares_of(shares, {0, 1, 0, 2});
  EXPECT_GT(later[3], 2 * later[2]);
}

TEST(Choices, ScaledNumbersAreAsOftenSmallAsLarge) {
  Choices choices(1);
  std::array<int, 10> doublings{};
  for (int times = 0; times < 10'000; ++times) {
    const std::uint64_t number = choices.scaled(1, 1000, Stream::kMix);
    ASSERT_LE(number, 1000U);
    ++doublings.at(std::bit_width(number) - 1);
  }
  for (const int count : doublings) EXPECT_NEAR(count, 1000, 100);
}

TEST(Excuses, NameOnlyRatesAboveTheirCeilings) {
  Excuses excuses;
  EXPECT_TRUE(excuses.above_ceilings().starts_with("beyond_repair has no cases"));
  for (std::size_t kind = 0; kind < Excuses::kKinds; ++kind)
    excuses.add(kind, {Excuses::kLimits[kind].ceiling_ppm, 1'000'000});
  EXPECT_EQ(excuses.above_ceilings(), "");
  excuses.note(Excuses::kBeyondRepair, true);
  EXPECT_TRUE(excuses.above_ceilings().starts_with("beyond_repair excuses "));
}

SimulationOptions brief(std::uint64_t seed) {
  return {.seed = seed, .time = 2s, .profile = find_profile("brief")};
}

TEST(Branch, WithoutForksIsTheSeed) {
  EXPECT_EQ(simulate_branch(brief(1), {}).hash, simulate(brief(1)).hash);
}

TEST(Branch, DependsOnlyOnItsForks) {
  std::set<std::uint64_t> hashes{simulate(brief(1)).hash};
  for (const std::vector<Fork>& forks :
       std::vector<std::vector<Fork>>{{{100, 1}}, {{100, 2}}, {{101, 1}}, {{100, 1}, {120, 1}}}) {
    const std::uint64_t hash = simulate_branch(brief(1), forks).hash;
    EXPECT_EQ(simulate_branch(brief(1), forks).hash, hash);
    EXPECT_TRUE(hashes.insert(hash).second);
  }
}

TEST(Branch, IsAnOrdinaryTrace) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const std::array<Fork, 2> forks{{{50 + seed, seed}, {80, seed + 1}}};
    Recorder recorder;
    const SimulationResult result =
        simulate_branch(brief(seed), forks, [&](Driver& driver) { recorder.observe(driver); });
    EXPECT_FALSE(result.violation) << "seed " << seed;
    const auto trace = parse_trace(trace_text(recorder.finish(result)));
    ASSERT_TRUE(trace) << trace.error().message;
    EXPECT_EQ(replay(*trace).hash, result.hash) << "seed " << seed;
  }
}

TEST(Simulation, EndsItsFaultsAfterGivenNumberOfEvents) {
  // The lull begins with the run's only Heal.
  struct Ending final : Witness {
    void performing(const Action& action, RequestId /*first*/) override {
      if (std::holds_alternative<Heal>(action)) events = world->timeline().event_count();
    }
    const World* world = nullptr;
    std::uint64_t events = 0;
  } ending;
  simulate({.seed = 1, .profile = find_profile("calm"), .events = 500}, [&](Driver& driver) {
    ending.world = &driver.world();
    driver.world().add_witness(ending);
  });
  EXPECT_GE(ending.events, 500U);
  EXPECT_LT(ending.events, 600U);
}

}  // namespace
}  // namespace anchor::sim::search_test
