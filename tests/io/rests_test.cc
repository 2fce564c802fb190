#include "io/storage/rests.h"

#include <gtest/gtest.h>

#include "core/base/time.h"

namespace anchor::io::rests_test {
namespace {

TEST(Rests, IdleServerDoesNotRest) {
  const auto began = Rests::Clock::now();
  EXPECT_TRUE(Rests().after(began, began + 10ms) == 0ms);
}

TEST(Rests, LastOnlyWhileTheServerIsBusy) {
  Rests rests;
  const auto began = Rests::Clock::now();
  rests.note_write();
  rests.note_answer();
  EXPECT_TRUE(rests.after(began, began + 10ms) == 30ms);
  EXPECT_TRUE(rests.after(began + 100ms, began + 110ms) == 30ms);
  const auto later = Rests::Clock::now() + 1s;
  EXPECT_TRUE(rests.after(later, later + 10ms) == 0ms);
}

}  // namespace
}  // namespace anchor::io::rests_test
