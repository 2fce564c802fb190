#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "sim/world/virtual_files.h"
#include "tests/io/both_disks.h"

// What the simulator assumes of a disk must hold for the real store.
namespace anchor::io::disk_contract_test {
namespace {

using raft::Index;
using raft::Term;
using Part = sim::Decay::Part;
using Harm = sim::Decay::Harm;

const raft::ClusterId kCluster(77);
const raft::Peer kSelf{raft::ServerId("n1"), {}};
const raft::Peer kOther{raft::ServerId("n2"), {}};
const raft::HardState kVoted{Term(3), kOther};
const raft::FeatureNote kFeatures{kv::kLowestLevel, Index(4)};
const auto kMembers = std::make_shared<const raft::Configuration>(
    raft::founding_configuration({{kSelf.id, {}, "a:1"}, {kOther.id, {}, "b:1"}}));
constexpr std::uint64_t kLast = 20;

std::string text_of(std::uint64_t index) {
  return "<entry " + std::to_string(index) + ">";
}

std::vector<raft::Entry> entries_of(std::uint64_t first, std::uint64_t last,
                                    std::uint64_t term = 2) {
  std::vector<raft::Entry> entries;
  for (std::uint64_t index = first; index <= last; ++index) {
    entries.push_back({Index(index), Term(term), raft::Command{Bytes::copy_of(text_of(index))}});
    if (index == 1) entries.back() = {Index(1), Term(1), kMembers};
  }
  return entries;
}

storage::SnapshotMeta snapshot_at(std::uint64_t index) {
  return {kCluster, {Index(index), Term(2)}, Index(1), kMembers};
}

// A member with the entries 1 to kLast, of which 15 are committed, and the other member.
class DiskContract : public testing::TestWithParam<bool> {
 protected:
  void begin() {
    const codec::StableState own{kCluster, kSelf, {}, {Term(1), {}}};
    const codec::StableState other{kCluster, kOther, {}, {Term(1), {}}};
    if (GetParam()) disk_ = std::make_unique<RealDisk>(own, entries_of(1, 1), other);
    if (!GetParam()) disk_ = std::make_unique<VirtualDisk>(own, entries_of(1, 1), other);
    disk_->commit({.id = {}, .hard_state = kVoted, .features = kFeatures, .members = kMembers});
    disk_->commit({.id = {}, .commit_index = Index(15), .entries = entries_of(2, kLast)});
  }
  void SetUp() override { begin(); }

  void rot_record(std::uint64_t index) {
    disk_->rot({Part::kRecord, Harm::kFlipped, kLast - index}, text_of(index));
  }
  void cut_log_at(std::uint64_t index) {
    disk_->save(snapshot_at(index));
    disk_->commit({.id = {}, .compact_to = Index(index)});
  }
  void give_peer_snapshot(std::uint64_t index) {
    storage::SnapshotSave save(peer_files_, snapshot_at(index), storage::raised());
    while (!peer_.snapshot) peer_.snapshot = save.step().value();
  }

  // Lets the peer answer for a minute. Returns the outcome, if there is one by then.
  std::optional<repair::Outcome> repair() {
    EXPECT_FALSE(disk_->restart());
    repair::Repair& repair = *disk_->begin_repair().value();
    const auto read = [&](Index first, Index last) {
      return entries_of(first.value(), last.value(), peer_.runs.front().term.value());
    };
    for (Instant now; !repair.outcome() && now < Instant(60s); now += 100ms) {
      if (const auto call = repair.step(now))
        repair.answered(now, repair::answer(peer_, call->question, read, peer_files_));
    }
    return repair.outcome();
  }
  template <typename Outcome>
  bool ends_as() {
    const auto outcome = repair();
    return outcome && std::holds_alternative<Outcome>(*outcome);
  }
  // Expects that the repaired member, now and after a restart, has the entries from `first` on.
  void expect_log_from(std::uint64_t first) {
    for (const raft::Recovered& found : {disk_->finish_repair(), disk_->restart().value()}) {
      EXPECT_EQ(found.entries, entries_of(first, kLast));
      EXPECT_EQ(found.hard_state, kVoted);
    }
  }

  std::unique_ptr<AnyDisk> disk_;
  repair::Holdings peer_{.cluster_id = kCluster,
                         .members = kMembers,
                         .runs = {{Index(2), Index(kLast), Term(2)}},
                         .commit_index = Index(15)};
  sim::VirtualFiles peer_files_;
};

TEST_P(DiskContract, RestartFindsWhatWasCommitted) {
  disk_->commit({.id = {}, .truncate_from = Index(18), .entries = entries_of(18, 18, 3)});
  const raft::Recovered found = disk_->restart().value();
  std::vector<raft::Entry> expected = entries_of(1, 17);
  expected.push_back(entries_of(18, 18, 3).front());
  EXPECT_EQ(found.entries, expected);
  EXPECT_EQ(found.hard_state, kVoted);
  EXPECT_EQ(found.boot, raft::Boot(2));
  EXPECT_EQ(found.commit_index, Index(15));
  EXPECT_EQ(found.features, kFeatures);
  EXPECT_EQ(disk_->read(Index(16), Index(17)), entries_of(16, 17));
}

TEST_P(DiskContract, SnapshotBeyondLogReplacesIt) {
  disk_->save(snapshot_at(30));
  EXPECT_EQ(disk_->restart()->last_index(), Index(30));
  disk_->commit({.id = {}, .entries = entries_of(31, 32)});
  EXPECT_EQ(disk_->restart()->entries, entries_of(31, 32));
}

TEST_P(DiskContract, RewriteKeepsEverything) {
  disk_->save(snapshot_at(10));
  const std::vector<raft::MemberRecord> records{{kOther, raft::Boot(3), 9, Term(2), Index(7)}};
  disk_->commit({.id = {},
                 .compact_to = Index(10),
                 .commit_index = Index(16),
                 .entries = entries_of(11, kLast),
                 .member_records = records,
                 .features = kFeatures,
                 .renews_small_files = true,
                 .rewrites_log = true});
  disk_->commit({.id = {}, .entries = entries_of(21, 21)});
  const raft::Recovered found = disk_->restart().value();
  EXPECT_EQ(found.entries, entries_of(11, 21));
  EXPECT_EQ(found.hard_state, kVoted);
  EXPECT_EQ(found.commit_index, Index(16));
  EXPECT_EQ(found.member_records, records);
}

TEST_P(DiskContract, DatabaseReplacesDamagedHardStateFile) {
  for (const Harm harm : {Harm::kFlipped, Harm::kCut, Harm::kDeleted, Harm::kSwapped}) {
    disk_->rot({Part::kHardState, harm}, "");
    EXPECT_EQ(disk_->restart().value().hard_state, kVoted);
  }
  disk_->rot({Part::kDatabase, Harm::kDeleted}, "");
  peer_.leads = true;
  EXPECT_TRUE(ends_as<repair::Shortened>());
}

TEST_P(DiskContract, PeerWithLaterEntryFillsHole) {
  rot_record(17);
  ASSERT_TRUE(ends_as<repair::Mended>());
  expect_log_from(1);
}

TEST_P(DiskContract, CommittedEntryNeedsNoLaterOne) {
  rot_record(12);
  peer_.runs.front().last = peer_.commit_index = Index(12);
  ASSERT_TRUE(ends_as<repair::Mended>());
  expect_log_from(1);
}

TEST_P(DiskContract, AnotherLogDoesNotFillHole) {
  rot_record(17);
  peer_.runs.front().term = Term(3);
  peer_.commit_index = Index(kLast);
  EXPECT_FALSE(repair());
  peer_.leads = true;
  EXPECT_TRUE(ends_as<repair::Shortened>());
}

TEST_P(DiskContract, OwnSnapshotCoversDamagedRecord) {
  disk_->save(snapshot_at(10));
  rot_record(7);
  peer_.refusal = "it is not needed";
  ASSERT_TRUE(ends_as<repair::Mended>());
  expect_log_from(9);
}

TEST_P(DiskContract, SnapshotOfPeerCoversCompactedHole) {
  rot_record(7);
  peer_.runs.front().first = Index(13);
  give_peer_snapshot(12);
  ASSERT_TRUE(ends_as<repair::Mended>());
  expect_log_from(9);
}

TEST_P(DiskContract, SnapshotOfPeerReplacesDamagedOne) {
  give_peer_snapshot(10);
  for (const Harm harm : {Harm::kFlipped, Harm::kCut, Harm::kDeleted}) {
    begin();
    cut_log_at(10);
    disk_->rot({Part::kSnapshot, harm}, "");
    ASSERT_TRUE(ends_as<repair::Mended>());
    expect_log_from(11);
  }
}

TEST_P(DiskContract, SnapshotOfEmptyLogIsFetchedAgainWithoutLeader) {
  rot_record(kLast);
  peer_.runs = {{Index(31), Index(31), Term(2)}};
  give_peer_snapshot(30);
  ASSERT_TRUE(ends_as<repair::Mended>());
  ASSERT_TRUE(disk_->finish_repair().entries.empty());
  disk_->rot({Part::kSnapshot, Harm::kDeleted}, "");
  ASSERT_TRUE(ends_as<repair::Mended>());
  EXPECT_EQ(disk_->finish_repair().last_index(), Index(30));
}

TEST_P(DiskContract, LostDatabaseWaitsForLeaderAndKeepsVoteAndNotes) {
  for (const Harm harm : {Harm::kFlipped, Harm::kCut, Harm::kDeleted, Harm::kSwapped}) {
    begin();
    cut_log_at(10);
    disk_->rot({Part::kDatabase, harm}, "");
    peer_.leads = false;
    EXPECT_FALSE(repair());
    peer_.leads = true;
    ASSERT_TRUE(ends_as<repair::Shortened>());
    for (const raft::Recovered& found : {disk_->finish_repair(), disk_->restart().value()}) {
      EXPECT_EQ(found.hard_state, (raft::HardState{Term(3), kOther, {}, {}, true}));
      EXPECT_EQ(found.last_index(), Index(10));
      EXPECT_EQ(found.features, kFeatures);
    }
  }
}

// The store removes obsolete records in steps of a few hundred.
TEST_P(DiskContract, DamagedRecordThatStaysBehindSnapshotIsSkipped) {
  disk_->commit({.id = {}, .entries = entries_of(kLast + 1, 3000)});
  disk_->rot({Part::kRecord, Harm::kFlipped, 0}, text_of(3000));
  give_peer_snapshot(3010);
  ASSERT_TRUE(ends_as<repair::Mended>());
  disk_->finish_repair();
  disk_->commit({.id = {}, .entries = entries_of(3011, 3011)});
  EXPECT_EQ(disk_->restart().value().entries, entries_of(3011, 3011));
}

TEST_P(DiskContract, ContradictedMemberIsNeverRepaired) {
  for (const Part part : {Part::kRecord, Part::kDatabase}) {
    begin();
    disk_->commit({.id = {}, .contradicted = true});
    disk_->rot({part, Harm::kFlipped, 3}, text_of(17));
    ASSERT_FALSE(disk_->restart());
    EXPECT_TRUE(disk_->begin_repair().error().message.contains("only copy"));
  }
}

TEST_P(DiskContract, RemovedMemberGetsNoData) {
  rot_record(17);
  peer_.leads = true;
  peer_.members = std::make_shared<const raft::Configuration>(
      raft::founding_configuration({{kOther.id, {}, "b:1"}}));
  EXPECT_FALSE(repair());
}

INSTANTIATE_TEST_SUITE_P(Disks, DiskContract, testing::Bool(),
                         [](const auto& real) { return real.param ? "Real" : "Virtual"; });

}  // namespace
}  // namespace anchor::io::disk_contract_test
