#include <gtest/gtest.h>

#include "tests/core/replica/replicas.h"

// Clusters whose data is below the lowest supported feature level.
namespace anchor::lowest_level_test {
namespace {

Servers with_old_data(int count, const Replica::Options& options = {}) {
  return Servers(count, options, kv::Store());
}

const kv::Settings& settings_of(const Server& server) {
  return server.store().settings();
}

TEST(LowestLevel, LeaderRaisesWithoutCompressionWhileMinorityIsDown) {
  Servers servers = with_old_data(3);
  servers.cut_off(3);
  servers.elect(1);
  EXPECT_EQ(settings_of(servers[2]).feature_level, kv::kLowestLevel);
  EXPECT_FALSE(settings_of(servers[2]).compresses());
  servers.reconnect(3);
  for (int i = 0; i < 3; ++i) servers.heartbeat(1);
  EXPECT_EQ(settings_of(servers[3]), settings_of(servers[1]));
}

TEST(LowestLevel, WriteWaitsForTheRaise) {
  Servers servers = with_old_data(1);
  const RequestId id = servers[1].write("a");
  servers.settle();
  EXPECT_NE(servers[1].answer<WriteApplied>(id), nullptr);
  const raft::Log& log = servers[1].replica().raft().log();
  const auto& first = std::get<raft::Command>(log.at(raft::Index(3)).payload);
  EXPECT_EQ(kv::feature_level_set_by(first.payload), kv::kLowestLevel);
}

TEST(LowestLevel, RaiseFindsRoomInFullLog) {
  Replica::Options options;
  options.raft.log_bytes = 1;
  Servers servers = with_old_data(1, options);
  servers.elect(1);
  EXPECT_EQ(settings_of(servers[1]).feature_level, kv::kLowestLevel);
}

// Server 1 has old data. The test plays its leader 2, which runs version 0.5.0.
class OldLeader : public testing::Test {
 protected:
  OldLeader() { servers_[1].wait(1ms); }

  void connect(int number, std::uint64_t level = kv::kOldestPeerLevel) {
    raft::ServerStart start = servers_[number].replica().raft().state().start;
    start.feature_level = level;
    servers_[1].step({PeerConnected{start}});
  }
  void append(std::vector<raft::Entry> entries, std::uint64_t committed) {
    servers_[1].hear({.from = {id_of(2), {}},
                      .from_boot = raft::Boot(1),
                      .to = {id_of(1), {}},
                      .term = kTerm,
                      .body = raft::AppendEntries{
                          .previous = servers_[1].replica().raft().log().last(),
                          .commit_index = raft::Index(committed),
                          .round = ++round_,
                          .entries = std::move(entries),
                          .stamp = raft::FreshnessStamp{raft::Boot(1), Instant(1us), 0s}}});
    servers_[1].complete_writes();
  }
  void catch_up() { append({{raft::Index(2), kTerm, {}}}, 2); }
  std::size_t requests() { return servers_[1].sent<raft::ForwardRequest>().size(); }

  static constexpr raft::Term kTerm{2};
  Servers servers_ = with_old_data(3);
  raft::Round round_;
};

TEST_F(OldLeader, IsAskedForLeadershipOnceAllVotersAreConnected) {
  connect(2);
  catch_up();
  EXPECT_EQ(requests(), 0U);
  connect(3);
  append({}, 2);
  ASSERT_EQ(requests(), 1U);
  const raft::AdminRequest expected(raft::TransferLeadership{id_of(1)});
  EXPECT_EQ(std::get<raft::AdminRequest>(servers_[1].sent<raft::ForwardRequest>().at(0).proposal),
            expected);
}

TEST_F(OldLeader, IsNotAskedIfItRaisesByItself) {
  connect(2, kv::kFeatureLevel);
  connect(3);
  catch_up();
  EXPECT_EQ(requests(), 0U);
}

TEST_F(OldLeader, GetsForwardedWrites) {
  catch_up();
  servers_[1].write("a");
  EXPECT_EQ(requests(), 1U);
}

TEST_F(OldLeader, FollowerSavesNoSnapshotBeforeTheRaise) {
  catch_up();
  servers_[1].step({SnapshotAsked{}});
  EXPECT_FALSE(servers_[1].take_snapshot_save());
  const Bytes raise = kv::encode_command(kv::ChangeSettings{{{"feature_level", 6}}});
  append({{raft::Index(3), kTerm, raft::Command{raise}}}, 3);
  EXPECT_TRUE(servers_[1].take_snapshot_save());
}

TEST_F(OldLeader, UncommittedRaiseOfOperatorKeepsItsCompression) {
  catch_up();
  const Bytes raise = kv::encode_command(kv::ChangeSettings{{{"feature_level", 6}}});
  append({{raft::Index(3), kTerm, raft::Command{raise}}}, 2);
  servers_.cut_off(2);
  servers_.elect(1);
  EXPECT_TRUE(settings_of(servers_[1]).compresses());
}

}  // namespace
}  // namespace anchor::lowest_level_test
