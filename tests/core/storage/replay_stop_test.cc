#include <gtest/gtest.h>

#include "core/storage/hard_state_file.h"
#include "core/storage/salvage.h"
#include "sim/world/virtual_files.h"

namespace anchor::storage::replay_stop_test {
namespace {

// Entry 1 lists the members, and entries 2 to 6 are puts.
Salvaged replay(const ReplayStop& stop, std::uint64_t damaged_index = 0) {
  const raft::Member member{raft::ServerId("n1"), {}, "n1:9001", "n1:8001"};
  const codec::StableState state{.cluster_id = raft::ClusterId(77),
                                 .self = member.peer(),
                                 .boot = raft::Boot(1),
                                 .hard_state = {.term = raft::Term(1), .vote = {}}};
  const raft::Command put{kv::encode_command(kv::Put{"key", {}, kv::Always{}})};
  std::vector<StoredRecord> records;
  for (std::uint64_t i = 1; i <= 6; ++i) {
    raft::Entry entry{raft::Index(i), raft::Term(1), put};
    if (i == 1)
      entry.payload =
          std::make_shared<const raft::Configuration>(raft::founding_configuration({member}));
    records.push_back({entry.index, codec::encode_log_record(state.cluster_id, entry)});
    if (i == damaged_index) records.back().bytes = Bytes::copy_of("damage");
  }
  sim::VirtualFiles files;
  const StoredMember stored{.stable_state = codec::encode_stable_state(state),
                            .hard_state_file = new_hard_state_file(state),
                            .records = records_in_memory(std::move(records))};
  return salvage(stored, files, stop).value();
}

TEST(ReplayStop, IsBeforeIndexOrAtRevision) {
  for (const ReplayStop& stop :
       {ReplayStop{.before = raft::Index(4)}, ReplayStop{.revision = kv::Revision(3)}}) {
    const Salvaged data = replay(stop);
    EXPECT_EQ(data.applied_index, raft::Index(3));
    EXPECT_EQ(data.state.revision(), kv::Revision(3));
    EXPECT_EQ(data.log.last().index, raft::Index(6));
  }
}

TEST(ReplayStop, AppliesToDamagedLog) {
  const Salvaged data = replay({.before = raft::Index()}, 5);
  EXPECT_TRUE(data.incomplete);
  EXPECT_TRUE(data.state.tree().empty());
  EXPECT_EQ(replay({}, 5).applied_index, raft::Index(4));
}

}  // namespace
}  // namespace anchor::storage::replay_stop_test
