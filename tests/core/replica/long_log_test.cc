#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

// A log that is mostly on the disk: how followers get its entries, and when it is cut.
namespace anchor::long_log_test {
namespace {

const std::string kValue(10'000, 'v');

void write(Servers& servers, const std::string& key, const std::string& value = kValue) {
  const RequestId id = servers[1].write(key, value);
  servers.settle();
  ASSERT_TRUE(servers[1].answer<WriteApplied>(id));
}

SnapshotSaved saved(const SnapshotSave& save) {
  return {{.position = save.position, .size_bytes = 1, .checksum = 1}};
}

// n1 leads and has released its entries. n3 lacks ten of them, and answers again.
class ReleasedEntries : public testing::Test {
 protected:
  ReleasedEntries() {
    servers_.cut_off(3);
    for (int i = 0; i < 10; ++i) write(servers_, std::to_string(i));
    servers_.reconnect(3);
    servers_.heartbeat(1);
  }

  static Replica::Options options() {
    Replica::Options options;
    options.raft.tail_bytes = 0;
    options.raft.append_bytes = 4 * kValue.size();
    return options;
  }
  raft::LogRead only_read() {
    const std::vector<raft::LogRead> reads = leader_.take_log_reads();
    EXPECT_EQ(reads.size(), 1U);
    return reads.at(0);
  }
  EntriesRead result_of(const raft::LogRead& read) {
    EntriesRead result{read, {}};
    for (raft::Index index = read.first; index <= read.last; ++index) {
      result.entries.push_back(leader_.written(index));
    }
    return result;
  }

  Servers servers_ = with_leader(options());
  Server& leader_ = servers_[1];
};

TEST_F(ReleasedEntries, ReachFollowerOneMessageAtATime) {
  EXPECT_EQ(leader_.replica().raft().log().released_index(), leader_.replica().applied_index());
  int reads = 0;
  for (; reads < 10 && servers_[3].store().tree().size() < 10; ++reads) {
    leader_.step({result_of(only_read())});
    servers_.heartbeat(1);
  }
  // A message holds three entries.
  EXPECT_GE(reads, 4);
  EXPECT_TRUE(leader_.take_log_reads().empty());
  EXPECT_EQ(servers_[3].store().digest(), leader_.store().digest());
}

TEST_F(ReleasedEntries, AreNotSentByFormerLeader) {
  const raft::LogRead read = only_read();
  leader_.wait(1s);
  ASSERT_FALSE(leader_.leads());
  leader_.take_sent();
  leader_.step({result_of(read)});
  EXPECT_TRUE(leader_.sent<raft::AppendEntries>().empty());
}

TEST_F(ReleasedEntries, AreReplacedBySnapshotIfOneIsDamaged) {
  leader_.step({result_of(only_read())});
  servers_.heartbeat(1);
  EntriesRead result = result_of(only_read());
  result.entries.clear();
  leader_.step({result});
  const std::optional<SnapshotSave> save = leader_.take_snapshot_save();
  ASSERT_TRUE(save);
  servers_.heartbeat(1);
  EXPECT_TRUE(leader_.take_log_reads().empty());
  leader_.step({saved(*save)});
  EXPECT_EQ(leader_.replica().raft().log().base().index, result.read.first);
  servers_.heartbeat(1);
  const auto& role = std::get<raft::Leader>(leader_.replica().raft().role());
  EXPECT_TRUE(std::holds_alternative<raft::SendSnapshot>(role.follower(id_of(3))->state));
}

// The learner n4 has got one message from the disk, and the leader reads the next one.
class LearnerBehindLongLog : public ReleasedEntries {
 protected:
  LearnerBehindLongLog() {
    servers_.cut_off(3);
    leader_.take_log_reads();
    leader_.administer(raft::AddServer{.id = id_of(4),
                                       .address = "n4:9001",
                                       .http_address = "n4:8001",
                                       .join_token = 1,
                                       .learner = true});
    servers_.settle();
    servers_.join(1);
    servers_.heartbeat(1);
    leader_.step({result_of(only_read())});
    servers_.settle();
  }

  // Completes the pending read after a write, and returns whether the leader reads on.
  bool reads_on_after(const std::string& value) {
    const raft::LogRead read = only_read();
    leader_.write("other", value);
    leader_.step({result_of(read)});
    servers_.settle();
    return !leader_.take_log_reads().empty();
  }
};

TEST_F(LearnerBehindLongLog, IsNotDelayedInIdleCluster) {
  leader_.step({result_of(only_read())});
  EXPECT_EQ(only_read().follower, id_of(4));
}

TEST_F(LearnerBehindLongLog, IsDelayedWhileClientsWrite) {
  EXPECT_FALSE(reads_on_after("small"));
  leader_.wait(options().raft.time_to_send(4 * options().raft.append_bytes));
  EXPECT_EQ(only_read().follower, id_of(4));
}

TEST_F(LearnerBehindLongLog, GetsMoreThanClientsWrite) {
  EXPECT_TRUE(reads_on_after(kValue + kValue));
}

// One server with 100 keys and without a history.
Servers filled(std::uint64_t long_log_bytes) {
  Replica::Options options;
  options.raft.trailing_bytes = 0;
  options.raft.log_bytes = 40 * kValue.size();
  options.snapshot_bytes = 5 * kValue.size();
  options.long_log_bytes = long_log_bytes;
  Servers servers(1, options);
  servers.elect(1);
  servers[1].ask(kv::ChangeSettings{{{"history_bytes", 0}}}, 10s);
  for (int i = 0; i < 100; ++i) {
    write(servers, std::to_string(i));
    if (const auto save = servers[1].take_snapshot_save()) servers[1].step({saved(*save)});
  }
  return servers;
}

int writes_between_snapshots(Servers servers, const std::string& value = kValue) {
  int writes = 0;
  for (int snapshots = 0; snapshots < 2 && writes < 1000;) {
    write(servers, "0", value);
    writes += snapshots;
    const auto save = servers[1].take_snapshot_save();
    if (!save) continue;
    ++snapshots;
    servers[1].step({saved(*save)});
  }
  return writes;
}

TEST(LongLog, IsCutWhenItIsAboutAsLargeAsState) {
  const int writes = writes_between_snapshots(filled(1 << 30));
  EXPECT_GE(writes, 100);
  EXPECT_LE(writes, 130);
}

// Each of these entries takes two pages, and the state has about a million bytes.
TEST(LongLog, IsCutEarlierIfEntriesWasteSpace) {
  const std::string value(4100, 'v');
  EXPECT_NEAR(writes_between_snapshots(filled(1 << 30), value), 1'500'000 / 8192.0, 3);
}

TEST(LongLog, IsCutEarlierOnSmallVolume) {
  EXPECT_EQ(writes_between_snapshots(filled(20 * kValue.size())), 20);
}

TEST(LongLog, DeletingAllKeysDoesNotStopWrites) {
  Servers servers = filled(1 << 30);
  ASSERT_GT(servers[1].replica().raft().log().bytes(), 40 * kValue.size());
  servers[1].ask(kv::DeleteRange{{.start = "", .end = {}}}, 10s);
  servers.settle();
  ASSERT_TRUE(servers[1].take_snapshot_save());
  write(servers, "a");
}

TEST(LongLog, IsCutAtQuarterOfStateIfSavesTakeLittleOfTheTime) {
  for (const Duration save_time : {1s, 10s}) {
    Servers servers = filled(1 << 30);
    servers[1].step({SnapshotAsked{}});
    const SnapshotSave first = servers[1].take_snapshot_save().value();
    servers[1].wait(save_time);
    servers[1].step({saved(first)});
    for (int i = 0; i < 30; ++i) write(servers, "0");
    servers[1].wait(std::max<Duration>(30s, 10 * save_time) - 1s);
    write(servers, "0");
    EXPECT_FALSE(servers[1].take_snapshot_save());
    servers[1].wait(2s);
    write(servers, "0");
    EXPECT_TRUE(servers[1].take_snapshot_save());
  }
}

TEST(LongLog, FirstSaveOfGrowingStateDoesNotWaitForItsSize) {
  Replica::Options options;
  options.long_log_bytes = 1 << 30;
  Servers servers(1, options);
  servers.elect(1);
  for (int i = 0; i < 80; ++i) write(servers, std::to_string(i), std::string(1 << 20, 'v'));
  EXPECT_FALSE(servers[1].take_snapshot_save());
  servers[1].wait(30s);
  EXPECT_TRUE(servers[1].take_snapshot_save());
}

TEST(LongLog, EarlySaveWaitsForNextCompaction) {
  Replica::Options options;
  options.snapshot_bytes = 100'000;
  options.long_log_bytes = 1 << 30;
  for (const bool compacts_again : {true, false}) {
    Servers servers(1, options);
    servers.elect(1);
    const auto add_keys = [&](int count) {
      while (count-- > 0) write(servers, std::to_string(servers[1].store().revision().value()));
    };
    const auto compact = [&] {
      servers[1].ask(kv::Command(kv::Compact{servers[1].store().revision()}), 10s);
      servers.settle();
    };
    add_keys(100);
    servers[1].step({SnapshotAsked{}});
    while (const auto save = servers[1].take_snapshot_save()) servers[1].step({saved(*save)});
    compact();
    servers[1].wait(30s);
    add_keys(50);
    EXPECT_FALSE(servers[1].take_snapshot_save());
    compacts_again ? compact() : add_keys(60);
    EXPECT_TRUE(servers[1].take_snapshot_save());
  }
}

// The learner n2 joins a leader whose snapshot is followed by a long log.
class LearnerAfterOldSnapshot : public testing::Test {
 protected:
  LearnerAfterOldSnapshot() {
    servers_.elect(1);
    write(servers_, "first");
    servers_[1].step({SnapshotAsked{}});
    old_ = saved(servers_[1].take_snapshot_save().value());
    servers_[1].step({old_});
    for (int i = 0; i < 65; ++i) write(servers_, "large", std::string(1 << 20, 'v'));
    servers_[1].administer(raft::AddServer{.id = id_of(2),
                                           .address = "n2:9001",
                                           .http_address = "n2:8001",
                                           .join_token = 1,
                                           .learner = true});
    servers_.settle();
    servers_.join(1);
    servers_.heartbeat(1);
  }

  std::optional<raft::SnapshotFile> sent_file() {
    servers_.heartbeat(1);
    const auto& role = std::get<raft::Leader>(servers_[1].replica().raft().role());
    const auto* sending = std::get_if<raft::SendSnapshot>(&role.follower(id_of(2))->state);
    return sending != nullptr ? std::optional(sending->file) : std::nullopt;
  }

  Servers servers_{1, {.raft = {.trailing_bytes = 0}, .snapshot_bytes = 1 << 30}};
  SnapshotSaved old_;
};

TEST_F(LearnerAfterOldSnapshot, GetsNewOne) {
  EXPECT_FALSE(sent_file());
  const SnapshotSaved fresh = saved(servers_[1].take_snapshot_save().value());
  servers_[1].step({fresh});
  EXPECT_TRUE(sent_file() == fresh.file);
}

TEST_F(LearnerAfterOldSnapshot, GetsOldOneIfSaveFails) {
  for (int i = 0; i < 1000 && !sent_file(); ++i) {
  }
  EXPECT_TRUE(sent_file() == old_.file);
}

}  // namespace
}  // namespace anchor::long_log_test
