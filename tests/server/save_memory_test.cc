#include "server/node/save_memory.h"

#include <gtest/gtest.h>

namespace anchor::server::save_memory_test {
namespace {

using Remedy = SaveMemory::Remedy;
constexpr std::uint64_t kPercent = 10 << 20;

Remedy remedy(const SaveMemory& save, std::uint64_t percent, raft::LogRoom log_room, bool leads) {
  return save.remedy(io::MemoryBudget(100 * kPercent), {percent * kPercent, log_room, leads});
}

TEST(SaveMemory, GivesUpSaveThatFillsMemory) {
  SaveMemory save;
  save.begun(65 * kPercent);
  EXPECT_EQ(remedy(save, 72, raft::LogRoom::kAmple, false), Remedy::kNone);
  EXPECT_EQ(remedy(save, 80, raft::LogRoom::kAmple, false), Remedy::kGiveUp);
  EXPECT_EQ(remedy(save, 80, raft::LogRoom::kNone, true), Remedy::kGiveUp);
}

TEST(SaveMemory, MeasuresEachSaveFromItsOwnStart) {
  SaveMemory save;
  save.begun(30 * kPercent);
  save.begun(69 * kPercent);
  EXPECT_EQ(remedy(save, 71, raft::LogRoom::kAmple, true), Remedy::kNone);
}

TEST(SaveMemory, FollowerWithFullLogFinishesSaveWithoutNewEntries) {
  SaveMemory save;
  save.begun(65 * kPercent);
  EXPECT_EQ(remedy(save, 71, raft::LogRoom::kNone, false), Remedy::kDropEntries);
  EXPECT_EQ(remedy(save, 80, raft::LogRoom::kNone, false), Remedy::kDropEntries);
}

}  // namespace
}  // namespace anchor::server::save_memory_test
