#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

// While the servers with free disk space are not a quorum, writes that need space are refused
// immediately. All other requests are accepted.
namespace anchor::replica_disk_room_test {
namespace {

// n1 leads, and the key "a" exists.
class DiskRoomOf : public testing::Test {
 protected:
  DiskRoomOf() {
    servers_.elect(1);
    EXPECT_TRUE(takes(2, put()));
  }

  static kv::Command put() { return kv::Put{"a", Bytes(), kv::Always{}}; }
  void set_short(int server, bool now = true) {
    servers_[server].step({DiskRoom{now}});
    servers_.heartbeat(1);
    servers_.heartbeat(1);
  }
  RequestId ask(int server, kv::Command command) {
    const RequestId id = servers_[server].ask(std::move(command), 10s);
    servers_.settle();
    servers_.heartbeat(1);
    return id;
  }
  bool takes(int server, kv::Command command) {
    return servers_[server].answer<WriteApplied>(ask(server, std::move(command))) != nullptr;
  }
  bool refuses(int server, kv::Command command) {
    return servers_[server].refused(ask(server, std::move(command)), Refusal::kShortOfDisk);
  }

  kv::SessionId open_session() {
    const RequestId opened = ask(1, kv::OpenSession{});
    const auto* session = servers_[1].answer<WriteApplied>(opened);
    EXPECT_NE(session, nullptr);
    return session == nullptr ? kv::SessionId() : std::get<kv::SessionOpened>(session->result).id;
  }

  static Replica::Options options() {
    Replica::Options options;
    options.snapshot_bytes = 90'000;
    return options;
  }

  Servers servers_{3, options()};
};

TEST_F(DiskRoomOf, MajorityIsEnough) {
  set_short(1);
  EXPECT_TRUE(takes(1, put()));
  set_short(1, false);
  set_short(3);
  EXPECT_TRUE(takes(3, put()));
}

TEST_F(DiskRoomOf, MinorityRefusesWritesThatNeedSpace) {
  set_short(1);
  set_short(2);
  for (int server = 1; server <= 3; ++server) {
    EXPECT_TRUE(refuses(server, put()));
    EXPECT_TRUE(refuses(server, kv::OpenSession{}));
    EXPECT_TRUE(refuses(
        server, kv::Transaction{
                    .compare = {}, .success = {}, .failure = {kv::PutOperation{"b", Bytes()}}}));
  }
  EXPECT_EQ(version_of(servers_[1], "a"), 1U);
}

TEST_F(DiskRoomOf, MinorityAllowsDeletes) {
  const kv::SessionId id = open_session();
  set_short(2);
  set_short(3);
  EXPECT_TRUE(takes(2, kv::Transaction{.compare = {},
                                       .success = {kv::GetOperation{kv::KeyRange{"a", "b"}}},
                                       .failure = {kv::DeleteOperation{kv::KeyRange{"a", "b"}}}}));
  EXPECT_TRUE(takes(3, kv::Delete{"a", kv::Always{}}));
  EXPECT_TRUE(takes(1, kv::DeleteRange{kv::KeyRange{"a", "z"}}));
  EXPECT_TRUE(takes(2, kv::CloseSession{id}));
  EXPECT_TRUE(takes(2, kv::ChangeSettings{{{"history_revisions", 10}}}));
  EXPECT_FALSE(servers_[1].store().find("a"));
}

TEST_F(DiskRoomOf, MinorityAllowsReadsAndMembershipChanges) {
  set_short(1);
  set_short(2);
  const RequestId read = servers_[2].read("a");
  servers_.settle();
  servers_.heartbeat(1);
  EXPECT_NE(servers_[2].answer<ReadDone>(read), nullptr);
  const RequestId removal = servers_[1].administer(raft::RemoveServer{id_of(3), false});
  servers_.settle();
  servers_.heartbeat(1);
  EXPECT_NE(servers_[1].admin_answer<raft::ConfigurationChanged>(removal), nullptr);
}

TEST_F(DiskRoomOf, MajorityAllowsWritesAgain) {
  set_short(2);
  set_short(3);
  ASSERT_TRUE(refuses(2, put()));
  set_short(3, false);
  EXPECT_TRUE(takes(2, put()));
}

TEST_F(DiskRoomOf, MinorityIsKnownToNextLeader) {
  set_short(1);
  set_short(2);
  servers_.elect(3);
  servers_.heartbeat(3);
  const RequestId id = servers_[3].ask(put(), 10s);
  EXPECT_TRUE(servers_[3].refused(id, Refusal::kShortOfDisk));
}

// A leader with a full disk refuses writes even before it has heard from the other servers.
TEST_F(DiskRoomOf, NewLeaderCountsBeforeFollowersAnswer) {
  servers_[2].step({DiskRoom{true}});
  servers_.cut_off(1);
  servers_[2].wait(4 * Replica::Options{}.raft.election_timeout);
  const RequestId id = servers_[2].ask(put(), 10s);
  ASSERT_FALSE(servers_[2].answered(id));
  servers_.elect(2);
  EXPECT_TRUE(servers_[2].refused(id, Refusal::kShortOfDisk));
}

// The next commits need the disks of the servers that answer.
TEST_F(DiskRoomOf, DisconnectedServerDoesNotCount) {
  servers_.cut_off(3);
  for (int i = 0; i < 20; ++i) servers_.heartbeat(1);
  EXPECT_TRUE(takes(1, put()));
  set_short(2);
  EXPECT_TRUE(refuses(1, put()));
  servers_.reconnect(3);
  servers_.heartbeat(1);
  servers_.heartbeat(1);
  EXPECT_TRUE(takes(1, put()));
}

TEST_F(DiskRoomOf, MinorityDoesNotExpireSessionsWithRefusedWrites) {
  ask(1, kv::ChangeSettings{{{"session_ttl_ms", 1000}}});
  const kv::SessionId id = open_session();
  set_short(1);
  set_short(2);
  for (int times = 0; times < 60; ++times) {
    ASSERT_TRUE(refuses(
        2, {kv::Put{"a", Bytes(), kv::Always{}}, kv::SessionWrite{.session = id, .sequence = 1}}));
  }
  EXPECT_TRUE(servers_[1].store().sessions().find(id));
  set_short(1, false);
  EXPECT_TRUE(takes(
      2, {kv::Put{"a", Bytes(), kv::Always{}}, kv::SessionWrite{.session = id, .sequence = 1}}));
}

// After most data was deleted, older snapshots still fill the disk. Two snapshots are kept, so two
// new ones are taken.
TEST_F(DiskRoomOf, SmallerSnapshotsAreTakenAfterDeletes) {
  ask(1, kv::ChangeSettings{{{"history_revisions", 1}}});
  const auto saved = [&](std::uint64_t size_bytes) {
    servers_[2].step(
        {SnapshotSaved{{.position = {servers_[2].replica().applied_index(), servers_[2].term()},
                        .size_bytes = size_bytes,
                        .checksum = 1}}});
  };
  const kv::Command large =
      kv::Put{"large", Bytes::copy_of(std::string(100'000, 'v')), kv::Always{}};
  for (int times = 0; times < 2; ++times) {
    ASSERT_TRUE(takes(1, large));
    ASSERT_TRUE(servers_[2].take_snapshot_save());
    saved(100'000);
  }
  set_short(2);
  EXPECT_FALSE(servers_[2].take_snapshot_save());
  for (int times = 0; times < 2; ++times) {
    ASSERT_TRUE(takes(1, kv::Delete{times == 0 ? "large" : "none", kv::Always{}}));
    ASSERT_TRUE(takes(1, put()));  // removes the deleted value from the history
    const auto save = servers_[2].take_snapshot_save();
    ASSERT_TRUE(save) << times;
    EXPECT_FALSE(save->store.find("large"));
    saved(1000);
    servers_[2].take_snapshot_save();
  }
  ASSERT_TRUE(takes(1, put()));
  EXPECT_FALSE(servers_[2].take_snapshot_save());
}

}  // namespace
}  // namespace anchor::replica_disk_room_test
