#include "core/replica/upkeep/snapshot_schedule.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

// When a replica saves snapshots, and what it does with a snapshot that it receives.
namespace anchor::replica_snapshots_test {
namespace {

const std::string kValue(1000, 'v');

Servers with_snapshots_after(std::uint64_t bytes) {
  Replica::Options options;
  options.snapshot_bytes = bytes;
  return with_leader(options);
}

void write(Servers& servers, std::string key) {
  const RequestId id = servers[1].write(std::move(key), kValue);
  servers.settle();
  ASSERT_TRUE(servers[1].answer<WriteApplied>(id));
}

raft::SnapshotFile file_of(const SnapshotSave& save) {
  return {.position = save.position, .size_bytes = 1, .checksum = 1};
}

TEST(ReplicaSnapshots, AreTakenAfterConfiguredNumberOfBytes) {
  Servers servers = with_snapshots_after(2 * kValue.size());
  write(servers, "a");
  EXPECT_FALSE(servers[1].take_snapshot_save());
  write(servers, "b");
  const auto save = servers[1].take_snapshot_save();
  ASSERT_TRUE(save);
  EXPECT_EQ(save->position.index, servers[1].replica().applied_index());
  write(servers, "c");
  EXPECT_TRUE(save->store.find("b"));
  EXPECT_FALSE(save->store.find("c"));
}

TEST(ReplicaSnapshots, AreTakenOneAtATime) {
  Servers servers = with_snapshots_after(kValue.size());
  write(servers, "a");
  const auto save = servers[1].take_snapshot_save();
  ASSERT_TRUE(save);
  for (int i = 0; i < 5; ++i) write(servers, "b");
  EXPECT_FALSE(servers[1].take_snapshot_save());
  servers[1].step({SnapshotSaved{file_of(*save)}});
  EXPECT_TRUE(servers[1].take_snapshot_save());
}

TEST(ReplicaSnapshots, AreTakenOnRequest) {
  Servers servers = with_leader();
  write(servers, "a");
  servers[1].step({SnapshotAsked{}});
  const auto save = servers[1].take_snapshot_save();
  ASSERT_TRUE(save);
  EXPECT_TRUE(save->store.find("a"));
  servers[1].step({SnapshotSaved{file_of(*save)}});
  EXPECT_FALSE(servers[1].take_snapshot_save());
}

TEST(ReplicaSnapshots, AreRetriedWithCurrentState) {
  Servers servers = with_leader();
  servers[1].step({SnapshotAsked{}});
  ASSERT_TRUE(servers[1].take_snapshot_save());
  write(servers, "a");
  servers[1].step({SnapshotRetry{}, SnapshotRetry{}});
  const auto again = servers[1].take_snapshot_save();
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->store.find("a"));
  servers[1].step({});
  EXPECT_FALSE(servers[1].take_snapshot_save());
  servers[1].step({SnapshotSaved{file_of(*again)}, SnapshotRetry{}});
  EXPECT_FALSE(servers[1].take_snapshot_save());
}

// Before that there is no configuration to save in the snapshot.
TEST(ReplicaSnapshots, AreNotTakenBeforeAnythingIsApplied) {
  Servers servers(3);
  servers[1].step({SnapshotAsked{}});
  EXPECT_FALSE(servers[1].take_snapshot_save());
  servers.elect(1);
  EXPECT_TRUE(servers[1].take_snapshot_save());
}

TEST(ReplicaSnapshots, ContainDataCommittedBeforeRestart) {
  Servers servers = with_leader();
  write(servers, "a");
  servers[1].restart(servers[1].replica().applied_index());
  servers[1].step({SnapshotAsked{}});
  const auto save = servers[1].take_snapshot_save();
  ASSERT_TRUE(save);
  EXPECT_TRUE(save->store.find("a"));
}

TEST(ReplicaSnapshots, AreTakenAgainIfRequestedMeanwhile) {
  Servers servers = with_leader();
  servers[1].step({SnapshotAsked{}});
  const auto first = servers[1].take_snapshot_save();
  ASSERT_TRUE(first);
  write(servers, "a");
  servers[1].step({SnapshotAsked{}});
  EXPECT_FALSE(servers[1].take_snapshot_save());
  servers[1].step({SnapshotSaved{file_of(*first)}});
  const auto second = servers[1].take_snapshot_save();
  ASSERT_TRUE(second);
  EXPECT_TRUE(second->store.find("a"));
}

// n3 is cut off, and has none of the data.
class ReceivedSnapshot : public testing::Test {
 protected:
  ReceivedSnapshot() : servers_(with_snapshots_after(2 * kValue.size())) {
    servers_.cut_off(3);
    write(servers_, "a");
    write(servers_, "b");
    save_ = servers_[1].take_snapshot_save();
  }
  void give_snapshot(Server& server) {
    server.step({SnapshotReceived{file_of(*save_), save_->configuration, save_->store}});
  }

  Servers servers_;
  std::optional<SnapshotSave> save_;
};

TEST_F(ReceivedSnapshot, ReplacesStateOfReplica) {
  ASSERT_TRUE(save_);
  give_snapshot(servers_[3]);
  EXPECT_EQ(servers_[3].replica().applied_index(), save_->position.index);
  EXPECT_EQ(version_of(servers_[3], "b"), 1u);
  servers_.reconnect(3);
  servers_.heartbeat(1);
  write(servers_, "c");
  servers_.heartbeat(1);
  EXPECT_EQ(version_of(servers_[3], "c"), 1u);
  EXPECT_EQ(servers_[3].store().digest(), servers_[1].store().digest());
}

TEST_F(ReceivedSnapshot, IsIgnoredIfOlderThanState) {
  ASSERT_TRUE(save_);
  write(servers_, "c");
  const raft::Index applied = servers_[1].replica().applied_index();
  give_snapshot(servers_[1]);
  EXPECT_EQ(servers_[1].replica().applied_index(), applied);
  EXPECT_EQ(version_of(servers_[1], "c"), 1u);
}

}  // namespace
}  // namespace anchor::replica_snapshots_test

// While the servers with free disk space are not a quorum, a large history is dropped.
namespace anchor::replica_history_room_test {
namespace {

class HistoryRoom : public testing::Test {
 protected:
  explicit HistoryRoom(const Replica::Options& with = options()) : servers_(3, with) {
    servers_.elect(1);
    for (int times = 0; times < 4; ++times) write(kv::Put{"a", value_, kv::Always{}});
  }

  void write(kv::Command command) {
    const RequestId id = servers_[1].ask(std::move(command), 10s);
    beat();
    ASSERT_NE(servers_[1].answer<WriteApplied>(id), nullptr);
  }
  void beat() {
    for (int times = 0; times < 3; ++times) {
      servers_.settle();
      servers_.heartbeat(1);
    }
  }
  void fill_disks_of(int first, int second) {
    for (const int server : {first, second}) servers_[server].step({DiskRoom{true}});
    beat();
  }
  std::size_t changes(int server) { return servers_[server].store().history().size(); }
  std::uint64_t history_bytes() { return servers_[1].store().settings().history_bytes; }

  static Replica::Options options() {
    Replica::Options options;
    options.dropped_history_bytes = 3000;
    return options;
  }

  const Bytes value_ = Bytes::copy_of(std::string(1000, 'v'));
  Servers servers_;
};

class HistoryDrop : public HistoryRoom {
 protected:
  HistoryDrop() : HistoryRoom(at_level()) {}

  static Replica::Options at_level() {
    Replica::Options with = options();
    with.first_settings = {{"feature_level", kv::level_of(kv::Capability::kDropHistory)}};
    return with;
  }
};

TEST_F(HistoryRoom, IsFreedWhenNoQuorumHasDiskSpace) {
  const std::uint64_t bound = history_bytes();
  servers_[2].step({DiskRoom{true}});
  beat();
  EXPECT_EQ(changes(1), 4U);
  fill_disks_of(2, 3);
  for (int server = 1; server <= 3; ++server) {
    EXPECT_EQ(changes(server), 0U);
    EXPECT_EQ(servers_[server].store().digest(), servers_[1].store().digest());
  }
  EXPECT_EQ(history_bytes(), bound);
  EXPECT_TRUE(servers_[1].store().find("a"));
  // A short history stays.
  write(kv::Delete{"a", kv::Always{}});
  EXPECT_EQ(changes(1), 1U);
}

TEST_F(HistoryDrop, TakesOneEntryThatChangesNoSetting) {
  const raft::Index before = servers_[1].replica().applied_index();
  fill_disks_of(2, 3);
  EXPECT_EQ(changes(3), 0U);
  ASSERT_EQ(servers_[1].replica().applied_index(), before.next());
  const Bytes& entry = std::get<raft::Command>(servers_[1].written(before.next()).payload).payload;
  EXPECT_TRUE(std::holds_alternative<kv::DropHistory>(kv::decode_command(entry).value().body));
}

TEST_F(HistoryDrop, ForPurgeEndsAtCompactedRevisionAlsoWhileClientsWrite) {
  write(kv::Compact{kv::Revision(3)});
  servers_[1].write("b");
  servers_[1].step({TrimAsked{}});
  beat();
  EXPECT_EQ(servers_[3].store().history().compacted(), kv::Revision(3));
}

TEST_F(HistoryRoom, NewLeaderRestoresLimitThatItsPredecessorHasLowered) {
  const kv::Settings before = servers_[1].store().settings();
  // Only the first of the leader's two entries reaches the followers.
  servers_[1].ask(kv::ChangeSettings{{{"history_revisions", 1}}}, 10s, Caller::server());
  for (raft::Message& message : servers_[1].take_sent()) servers_.carry(std::move(message));
  servers_.cut_off(1);
  servers_.elect(2);
  servers_.heartbeat(2);
  EXPECT_EQ(changes(3), 1U);
  EXPECT_EQ(servers_[3].store().settings(), before);
}

TEST_F(HistoryRoom, OperatorsLimitStaysAlsoIfLeaderOnceSetIt) {
  fill_disks_of(2, 3);
  write(kv::ChangeSettings{{{"history_bytes", 0}}});
  servers_[2].restart(servers_[2].replica().applied_index());
  servers_.cut_off(1);
  servers_.elect(2);
  servers_.heartbeat(2);
  EXPECT_EQ(servers_[2].store().settings().history_bytes, 0U);
}

TEST_F(HistoryRoom, IsNotFreedIfKeysNeedMostSpace) {
  const Bytes large = Bytes::copy_of(std::string(100'000, 'v'));
  write(kv::Put{"b", large, kv::Always{}});
  write(kv::ChangeSettings{{{"history_revisions", 0}}});
  write(kv::ChangeSettings{{{"history_revisions", 10}}});
  for (int times = 0; times < 5; ++times) write(kv::Put{"a", value_, kv::Always{}});
  fill_disks_of(2, 3);
  EXPECT_EQ(changes(1), 5U);
}

TEST_F(HistoryRoom, DoesNotOverwriteOperatorsLimit) {
  const RequestId id = servers_[1].ask(kv::ChangeSettings{{{"history_bytes", 50'000}}}, 10s);
  fill_disks_of(2, 3);
  EXPECT_NE(servers_[1].answer<WriteApplied>(id), nullptr);
  EXPECT_EQ(history_bytes(), 50'000U);
  beat();
  EXPECT_EQ(changes(1), 0U);
  EXPECT_EQ(history_bytes(), 50'000U);
}

}  // namespace
}  // namespace anchor::replica_history_room_test
