#include "io/storage/rests.h"

#include <gtest/gtest.h>

#include "core/base/time.h"

namespace anchor::io::rests_test {
namespace {

TEST(Rests, IdleServerDoesNotRest) {
  const auto began = Rests::Clock::now();
  EXPECT_TRUE(Rests().after(began, began + 10ms, Rests::kLong) == 0ms);
}

TEST(Rests, LastOnlyWhileTheServerIsBusy) {
  Rests rests;
  const auto began = Rests::Clock::now();
  const auto later = began + std::chrono::hours(1);
  rests.set_writing(true);
  EXPECT_TRUE(rests.after(later, later + 10ms, Rests::kLong) == 30ms);
  EXPECT_TRUE(rests.after(later, later + 12ms, Rests::kShort) == 3ms);
  rests.set_writing(false);
  EXPECT_TRUE(rests.after(began, began + 10ms, Rests::kLong) == 30ms);
  EXPECT_TRUE(rests.after(later, later + 10ms, Rests::kLong) == 0ms);
}

}  // namespace
}  // namespace anchor::io::rests_test
