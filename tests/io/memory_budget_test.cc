#include "io/system/memory_budget.h"

#include <gtest/gtest.h>

namespace anchor::io::memory_budget_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

MemoryRoom room_with(std::uint64_t resident, std::uint64_t allocated,
                     MemoryRoom before = MemoryRoom::kAmple) {
  return MemoryBudget(1000 * kMiB).room({resident * kMiB, allocated * kMiB}, before);
}

TEST(MemoryBudget, RoomShrinksWithObjectsAndWithGapsBetweenThem) {
  EXPECT_EQ(room_with(800, 640), MemoryRoom::kAmple);
  EXPECT_EQ(room_with(800, 660), MemoryRoom::kTight);
  EXPECT_EQ(room_with(800, 710), MemoryRoom::kShort);
  EXPECT_EQ(room_with(860, 100), MemoryRoom::kShort);
}

TEST(MemoryBudget, ShortageEndsLaterThanItBegins) {
  EXPECT_EQ(room_with(700, 690), MemoryRoom::kTight);
  EXPECT_EQ(room_with(700, 690, MemoryRoom::kShort), MemoryRoom::kShort);
  EXPECT_EQ(room_with(700, 670, MemoryRoom::kShort), MemoryRoom::kTight);
}

TEST(MemoryBudget, SaveIsGivenUpOnlyIfItHasFilledMemory) {
  const MemoryBudget budget(1000 * kMiB);
  EXPECT_FALSE(budget.save_takes_too_much(600 * kMiB, 700 * kMiB));
  EXPECT_TRUE(budget.save_takes_too_much(600 * kMiB, 750 * kMiB));
  EXPECT_FALSE(budget.save_takes_too_much(900 * kMiB, 910 * kMiB));
  EXPECT_FALSE(budget.save_takes_too_much(900 * kMiB, 800 * kMiB));
}

TEST(MemoryBudget, WritesAreRefusedBeforeProcessEnds) {
  for (std::uint64_t limit = 32 * kMiB; limit < (std::uint64_t{1} << 42); limit *= 2) {
    const MemoryBudget budget(limit);
    EXPECT_LT(budget.fatal_bytes(), limit);
    EXPECT_EQ(budget.room({budget.fatal_bytes() - (limit / 25), 0}, MemoryRoom::kAmple),
              MemoryRoom::kShort);
  }
}

}  // namespace
}  // namespace anchor::io::memory_budget_test
