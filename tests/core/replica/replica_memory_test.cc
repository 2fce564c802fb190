#include <gtest/gtest.h>

#include <string>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

// What replicas do when their memory is nearly full.
namespace anchor::replica_memory_test {
namespace {

// n1 leads, and the key "a" has a history.
class ReplicaMemory : public testing::Test {
 protected:
  ReplicaMemory() {
    for (int i = 0; i < 3; ++i) servers_[1].write("a", std::string(1000, 'v'));
    settle();
  }

  static Replica::Options options() {
    Replica::Options options;
    options.dropped_history_bytes = 2000;
    options.two_states_bytes = 100'000;
    return options;
  }
  void settle() {
    servers_.heartbeat(1);
    servers_.heartbeat(1);
  }
  void set_room(int server, MemoryRoom room) {
    servers_[server].step({room});
    settle();
  }
  RequestId put_at(int server) {
    const RequestId id = servers_[server].write("b");
    settle();
    return id;
  }

  Servers servers_ = with_leader(options());
};

TEST_F(ReplicaMemory, MinorityWithoutRoomStopsNoWrite) {
  set_room(1, MemoryRoom::kShort);
  EXPECT_TRUE(servers_[2].answer<WriteApplied>(put_at(2)));
}

TEST_F(ReplicaMemory, QuorumWithoutRoomAcceptsOnlyDeletes) {
  set_room(2, MemoryRoom::kShort);
  set_room(3, MemoryRoom::kShort);
  settle();
  EXPECT_EQ(servers_[3].store().history().size(), 0U);
  for (const int server : {1, 2}) {
    EXPECT_TRUE(servers_[server].refused(put_at(server), Refusal::kShortOfMemory));
  }
  servers_[2].ask(kv::Delete{"a", kv::Always{}}, 10s);
  settle();
  EXPECT_FALSE(servers_[2].store().find("a"));
  set_room(3, MemoryRoom::kAmple);
  EXPECT_TRUE(servers_[2].answer<WriteApplied>(put_at(2)));
}

TEST_F(ReplicaMemory, HistoryGoesBeforeWritesAreRefused) {
  set_room(1, MemoryRoom::kTight);
  EXPECT_EQ(servers_[2].store().history().size(), 0U);
  EXPECT_EQ(servers_[2].store().settings(), empty_store().settings());
  EXPECT_TRUE(servers_[1].answer<WriteApplied>(put_at(1)));
}

TEST_F(ReplicaMemory, SmallFileOfRecordsMayStandForLargeState) {
  Servers servers = with_leader(options());
  servers[1].write("large", std::string(60'000, 'v'));
  servers.heartbeat(1);
  servers.heartbeat(1);
  Server& follower = servers[3];
  ASSERT_FALSE(follower.store().tree().empty());
  ASSERT_TRUE(follower.store().settings().has(kv::Capability::kCompression));
  follower.hear(1, raft::InstallSnapshot{.file = {{raft::Index(100), follower.term()}, 20'000, 1}});
  EXPECT_TRUE(follower.store().tree().empty());
}

TEST_F(ReplicaMemory, KeysAreDroppedOnlyForSnapshotThatDoesNotFitBesideThem) {
  Server& follower = servers_[3];
  raft::SnapshotFile file{{raft::Index(100), follower.term()}, 90'000, 1};
  follower.hear(1, raft::InstallSnapshot{.file = file});
  EXPECT_TRUE(follower.replica().serves());
  file.size_bytes = 99'000;
  follower.hear(1, raft::InstallSnapshot{.file = file});
  EXPECT_FALSE(follower.replica().serves());
  EXPECT_FALSE(follower.store().find("a"));

  const raft::Log& log = follower.replica().raft().log();
  follower.step(
      {SnapshotReceived{file, log.configuration_at(log.last().index), servers_[1].store()}});
  EXPECT_TRUE(follower.replica().serves());
  EXPECT_TRUE(follower.store().find("a"));
}

}  // namespace
}  // namespace anchor::replica_memory_test
