#include "server/node/repair_history.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/io/temporary_directory.h"

namespace anchor::server::repair_history_test {
namespace {

constexpr std::uint64_t kDay = 86'400;

TEST(RepairHistory, OneCaseInformsForADayAndTwoWarnFor30Days) {
  const io::TemporaryDirectory directory;
  RepairHistory(directory.path()).add(100 * kDay, "first\ncase");
  RepairHistory history(directory.path());
  EXPECT_TRUE(history.warning(100 * kDay + 1).value().chosen);
  EXPECT_TRUE(history.warning(100 * kDay + 1).value().text.ends_with("first?case"));
  EXPECT_FALSE(history.warning(101 * kDay));
  history.add(120 * kDay, "second");
  EXPECT_TRUE(history.warning(129 * kDay).value().next.starts_with("replace this disk"));
  EXPECT_FALSE(history.warning(130 * kDay));
  EXPECT_FALSE(history.warning(10 * kDay)) << "the clock was ahead";
}

TEST(RepairHistory, RestartDuringMendingAddsNoCase) {
  const io::TemporaryDirectory directory;
  RepairHistory before(directory.path());
  before.add(1, "found by the scrub");
  before.set_mending(true);
  RepairHistory after(directory.path());
  after.add(2, "found by the start");
  EXPECT_EQ(after.recent_count(3), 1U);
  after.set_mending(false);
  RepairHistory(directory.path()).add(3, "other damage");
  EXPECT_EQ(RepairHistory(directory.path()).recent_count(4), 2U);
}

TEST(RepairHistory, SkipsLinesThatItDoesNotUnderstand) {
  const io::TemporaryDirectory directory;
  std::ofstream(directory.path_of("repairs")) << "# a note\n5 damage\n\n7\n";
  EXPECT_EQ(RepairHistory(directory.path()).recent_count(10), 1U);
}

}  // namespace
}  // namespace anchor::server::repair_history_test
