#include "core/storage/recovery.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>

#include "core/storage/hard_state_file.h"
#include "core/storage/salvage.h"
#include "core/storage/snapshot_save.h"
#include "sim/world/virtual_files.h"

namespace anchor::storage::recovery_test {
namespace {

constexpr raft::ClusterId kCluster{77};

codec::StableState state_of(std::uint64_t term, const std::string& vote = "",
                            std::uint64_t boot = 3) {
  codec::StableState state{.cluster_id = kCluster,
                           .self = {raft::ServerId("n1"), raft::Incarnation(0)},
                           .boot = raft::Boot(boot),
                           .hard_state = {.term = raft::Term(term), .vote = {}}};
  if (!vote.empty()) state.hard_state.vote = raft::Peer{raft::ServerId(vote), raft::Incarnation()};
  return state;
}

raft::Entry entry_of(std::uint64_t index, std::uint64_t term) {
  return {raft::Index(index), raft::Term(term),
          raft::Command{Bytes::copy_of("command " + std::to_string(index))}};
}

StoredRecord record_of(std::uint64_t index, std::uint64_t term) {
  return {raft::Index(index), codec::encode_log_record(kCluster, entry_of(index, term))};
}

// Returns a member whose two copies of the state are equal.
StoredMember member_of(const codec::StableState& state, std::vector<StoredRecord> records = {}) {
  return {.stable_state = codec::encode_stable_state(state),
          .hard_state_file = new_hard_state_file(state),
          .records = records_in_memory(std::move(records))};
}

// Recovers from a directory without snapshots.
Result<raft::Recovered> recover_log(const StoredMember& stored) {
  sim::VirtualFiles files;
  auto member = recover(stored, files);
  if (!member) return std::unexpected(member.error());
  return std::move(member->raft);
}

std::string error_of(const StoredMember& stored) {
  const auto recovered = recover_log(stored);
  return recovered ? "no error" : recovered.error().message;
}

bool mentions(const std::string& message, const std::string& words) {
  return message.find(words) != std::string::npos;
}

const Bytes kDamage = Bytes::copy_of("these are not the bytes of a frame");

TEST(Recovery, ReturnsStoredStateWithNextBoot) {
  const auto recovered = recover_log(
      member_of(state_of(4, "n2"), {record_of(1, 1), record_of(2, 1), record_of(3, 4)}));
  ASSERT_TRUE(recovered) << recovered.error().message;
  EXPECT_EQ(stable_state_of(*recovered), state_of(4, "n2", 4));
  EXPECT_EQ(recovered->base, raft::LogPosition());
  ASSERT_EQ(recovered->entries.size(), 3u);
  EXPECT_EQ(recovered->entries[2], entry_of(3, 4));
}

// --- The commit index ---------------------------------------------------------------------------

StoredMember member_with_commit_index(std::uint64_t index) {
  StoredMember stored = member_of(state_of(4), {record_of(1, 1), record_of(2, 4)});
  stored.commit_index = encode_commit_index(kCluster, raft::Index(index));
  return stored;
}

TEST(Recovery, ReturnsTheStoredCommitIndex) {
  EXPECT_EQ(recover_log(member_with_commit_index(2))->commit_index, raft::Index(2));
}

// Early releases did not store the commit index.
TEST(Recovery, CommitIndexIsZeroIfMissingOrDamaged) {
  StoredMember stored = member_with_commit_index(2);
  for (const std::optional<Bytes>& lost :
       {std::optional<Bytes>(), std::optional(kDamage),
        std::optional(encode_commit_index(raft::ClusterId(78), raft::Index(2)))}) {
    stored.commit_index = lost;
    const auto recovered = recover_log(stored);
    ASSERT_TRUE(recovered) << recovered.error().message;
    EXPECT_EQ(recovered->commit_index, raft::Index());
  }
}

TEST(Recovery, RefusesLogThatLacksCommittedEntries) {
  EXPECT_TRUE(mentions(error_of(member_with_commit_index(4)), "entries 3 to 4 are missing"));
}

TEST(Recovery, LogWithoutMembersHasNoConfiguration) {
  const auto recovered = recover_log(member_of(state_of(4), {record_of(1, 1)}));
  ASSERT_TRUE(recovered);
  EXPECT_EQ(recovered->configuration(), nullptr);
}

TEST(Recovery, SalvageKnowsOfEntriesThatNeverArrived) {
  const auto salvaged = [](std::uint64_t incarnation, std::uint64_t access_index) {
    codec::StableState state = state_of(4);
    state.self.incarnation = raft::Incarnation(incarnation);
    StoredMember stored = member_of(state, {record_of(1, 1)});
    stored.features.access_index = raft::Index(access_index);
    stored.membership = codec::encode_membership(
        state.cluster_id, raft::founding_configuration({{.id = state.self.id}}));
    sim::VirtualFiles files;
    return salvage(stored, files).value();
  };
  EXPECT_EQ(salvaged(1, 1).gap, "");
  EXPECT_TRUE(salvaged(2, 0).gap.contains("not caught up"));
  EXPECT_TRUE(salvaged(0, 2).gap.contains("users and roles"));
  EXPECT_TRUE(salvaged(2, 2).damage.back().contains("not caught up"));
}

// Formats before 5 have no second copy of it.
TEST(Recovery, RefusesDamagedListOfMembers) {
  StoredMember stored = member_of(state_of(4));
  stored.membership = Bytes::copy_of("damaged");
  EXPECT_TRUE(mentions(error_of(stored), "the list of members is damaged"));
}

// --- With snapshots -----------------------------------------------------------------------------

// Saves a snapshot of a store with one key.
void save_snapshot(sim::VirtualFiles& files, raft::LogPosition position) {
  kv::Store store;
  store.raise_to_lowest_level();
  store.apply(kv::Put{"a", {}, kv::Always{}});
  const raft::Configuration members =
      raft::founding_configuration({{raft::ServerId("n1"), raft::Incarnation(0), "a:1", "a:2"}});
  SnapshotSave save(files,
                    {.cluster_id = kCluster,
                     .position = position,
                     .configuration_index = raft::Index(1),
                     .configuration = std::make_shared<const raft::Configuration>(members)},
                    store);
  for (auto step = save.step(); step && !*step; step = save.step()) {
  }
}

class RecoveryWithASnapshot : public ::testing::Test {
 protected:
  RecoveryWithASnapshot() { save_snapshot(files_, {raft::Index(10), raft::Term(3)}); }

  Result<RecoveredMember> recover(std::vector<StoredRecord> records, std::uint64_t term = 4) {
    return storage::recover(member_of(state_of(term), std::move(records)), files_);
  }

  sim::VirtualFiles files_;
};

TEST_F(RecoveryWithASnapshot, StartsFromSnapshotState) {
  const auto member = recover({record_of(11, 3)});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_EQ(member->raft.base, (raft::LogPosition{raft::Index(10), raft::Term(3)}));
  EXPECT_EQ(member->raft.entries.size(), 1u);
  EXPECT_EQ(member->raft.base_configuration->voters.size(), 1u);
  EXPECT_EQ(member->raft.base_configuration_index, raft::Index(1));
  ASSERT_EQ(member->raft.snapshots.size(), 1u);
  EXPECT_TRUE(member->store.find("a"));
  EXPECT_FALSE(member->records_obsolete);
}

TEST_F(RecoveryWithASnapshot, KeepsEntriesThatSnapshotCoversForFollowers) {
  const auto member =
      recover({record_of(8, 2), record_of(9, 3), record_of(10, 3), record_of(11, 4)});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_EQ(member->raft.base, (raft::LogPosition{raft::Index(8), raft::Term(2)}));
  EXPECT_EQ(member->raft.entries.size(), 3u);
}

// Returns a member whose entries from 11 on hold these commands.
StoredMember member_with(const std::vector<kv::Command>& commands, std::uint64_t committed) {
  std::vector<StoredRecord> records;
  for (const kv::Command& command : commands) {
    const raft::Entry entry{raft::Index(11 + records.size()), raft::Term(3),
                            raft::Command{kv::encode_command(command, Caller::server())}};
    records.push_back({entry.index, codec::encode_log_record(kCluster, entry)});
  }
  StoredMember stored = member_of(state_of(4), std::move(records));
  stored.commit_index = encode_commit_index(kCluster, raft::Index(committed));
  return stored;
}

kv::Command put_of(const char* key) {
  return kv::Put{key, {}, kv::Always{}};
}

TEST_F(RecoveryWithASnapshot, AppliesAndReleasesOnlyCommittedEntries) {
  const StoredMember stored = member_with({put_of("b"), put_of("c"), put_of("d")}, 12);
  const auto member = storage::recover(stored, files_, {.tail_bytes = 0});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_EQ(member->raft.released.value().last().index, raft::Index(12));
  EXPECT_EQ(member->raft.last_index(), raft::Index(13));
  EXPECT_TRUE(member->store.find("c"));
  EXPECT_FALSE(member->store.find("d"));
}

TEST_F(RecoveryWithASnapshot, LeavesVerdictAgainstStateToReplica) {
  const StoredMember stored =
      member_with({kv::CheckDigest{11}, kv::JudgeDigest{11, 1234}, put_of("b")}, 13);
  const auto member = storage::recover(stored, files_, {.tail_bytes = 0});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_EQ(member->raft.entries.size(), 2U);
  EXPECT_FALSE(member->store.find("b"));
}

TEST_F(RecoveryWithASnapshot, AppliesEntriesAfterVerdictOfNoMajority) {
  const StoredMember stored =
      member_with({kv::CheckDigest{11}, kv::JudgeDigest{11, std::nullopt}, put_of("b")}, 13);
  const auto member = storage::recover(stored, files_, {.tail_bytes = 0});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_TRUE(member->raft.entries.empty());
  EXPECT_TRUE(member->raft.no_majority);
}

TEST_F(RecoveryWithASnapshot, ForgetsVerdictOfNoMajorityAfterAgreement) {
  kv::Store store = storage::recover(member_with({}, 10), files_).value().store;
  store.apply(kv::CheckDigest{11});
  const std::uint64_t digest = std::get<kv::DigestNoted>(store.apply(kv::CheckDigest{13})).digest;
  const StoredMember stored = member_with({kv::CheckDigest{11}, kv::JudgeDigest{11, std::nullopt},
                                           kv::CheckDigest{13}, kv::JudgeDigest{13, digest}},
                                          14);
  const auto member = storage::recover(stored, files_, {.tail_bytes = 0});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_TRUE(member->raft.entries.empty());
  EXPECT_FALSE(member->raft.no_majority);
}

TEST_F(RecoveryWithASnapshot, RefusesIfLogWasGivenUpForNewerSnapshot) {
  StoredMember stored = member_of(state_of(4));
  stored.discarded_index = raft::Index(20);
  const auto member = storage::recover(stored, files_);
  ASSERT_FALSE(member);
  EXPECT_TRUE(mentions(member.error().message, "entries 11 to 20 are missing"));
}

TEST_F(RecoveryWithASnapshot, DropsLogThatEndsBeforeSnapshot) {
  const auto member = recover({record_of(8, 3), record_of(9, 3)});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_TRUE(member->records_obsolete);
  EXPECT_EQ(member->raft.base.index, raft::Index(10));
  EXPECT_TRUE(member->raft.entries.empty());
}

// The server installed a snapshot from the leader, and crashed before it truncated its log.
TEST_F(RecoveryWithASnapshot, DropsLogThatConflictsWithSnapshot) {
  const auto member = recover({record_of(9, 2), record_of(10, 2), record_of(11, 2)});
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_TRUE(member->records_obsolete);
  EXPECT_TRUE(member->raft.entries.empty());
}

TEST_F(RecoveryWithASnapshot, RefusesLogThatStartsAfterGap) {
  const auto member = recover({record_of(13, 3)});
  ASSERT_FALSE(member);
  EXPECT_TRUE(mentions(member.error().message, "entries 11 to 12 are missing"));
}

// The server received the snapshot in a term that it had not stored yet.
TEST_F(RecoveryWithASnapshot, AdoptsTermOfSnapshot) {
  const auto member = recover({}, 2);
  ASSERT_TRUE(member) << member.error().message;
  EXPECT_EQ(member->raft.hard_state, (raft::HardState{.term = raft::Term(3), .vote = {}}));
}

TEST(Recovery, RefusesLogWhoseStartNoSnapshotCovers) {
  const std::string error = error_of(member_of(state_of(4), {record_of(5, 1)}));
  EXPECT_TRUE(mentions(error, "the log begins with entry 5"));
}

// --- Without snapshots --------------------------------------------------------------------------

TEST(Recovery, UsesFileIfDatabaseCopyIsLost) {
  StoredMember stored = member_of(state_of(4, "n2"), {record_of(1, 4)});
  for (const std::optional<Bytes>& lost : {std::optional<Bytes>(), std::optional(kDamage)}) {
    stored.stable_state = lost;
    const auto recovered = recover_log(stored);
    ASSERT_TRUE(recovered) << recovered.error().message;
    EXPECT_EQ(recovered->hard_state, state_of(4, "n2").hard_state);
  }
}

// The damaged slot may be the one with the newest vote.
TEST(Recovery, RefusesDamageToDatabaseCopyAndOneSlotOfFile) {
  StoredMember stored = member_of(state_of(4, "n2"));
  stored.stable_state = kDamage;
  Buffer file = Buffer::zeroed(stored.hard_state_file->size());
  std::ranges::copy(stored.hard_state_file->view(), file.data());
  const HardStateWrite newer = write_hard_state_slot(kSecondHardStateSlot, state_of(5, "n3"));
  std::ranges::copy(newer.bytes.view(), file.data() + newer.offset);
  file.data()[newer.offset + 20] ^= std::byte(1);
  stored.hard_state_file = std::move(file).freeze();
  EXPECT_TRUE(mentions(error_of(stored), "the newest term and vote may be lost"));
}

TEST(Recovery, UsesDatabaseCopyIfFileIsLost) {
  StoredMember stored = member_of(state_of(4, "n2"), {record_of(1, 4)});
  for (const std::optional<Bytes>& lost : {std::optional<Bytes>(), std::optional(kDamage)}) {
    stored.hard_state_file = lost;
    const auto recovered = recover_log(stored);
    ASSERT_TRUE(recovered) << recovered.error().message;
    EXPECT_EQ(recovered->hard_state, state_of(4, "n2").hard_state);
  }
}

TEST(Recovery, RefusesWhenBothCopiesAreLost) {
  StoredMember stored = member_of(state_of(4));
  stored.stable_state = kDamage;
  stored.hard_state_file = kDamage;
  EXPECT_TRUE(mentions(error_of(stored), "both copies of the term and vote are lost"));
}

TEST(Recovery, RecoversFromCrashBetweenWritesOfCopies) {
  StoredMember stored = member_of(state_of(4, "n2"));
  for (const codec::StableState& behind : {state_of(3, "n3"), state_of(4), state_of(4, "n2", 2)}) {
    stored.hard_state_file = new_hard_state_file(behind);
    const auto recovered = recover_log(stored);
    ASSERT_TRUE(recovered) << recovered.error().message;
    EXPECT_EQ(stable_state_of(*recovered), state_of(4, "n2", 4));
  }
}

TEST(Recovery, RefusesDatabaseThatIsOlderThanFile) {
  StoredMember stored = member_of(state_of(4));
  for (const codec::StableState& ahead :
       {state_of(5), state_of(4, "n3"), state_of(4, "", 4), state_of(3, "n2", 4)}) {
    stored.hard_state_file = new_hard_state_file(ahead);
    EXPECT_TRUE(mentions(error_of(stored), "the end of the log is unknown"));
  }
}

TEST(Recovery, RefusesTwoVotesInOneTerm) {
  StoredMember stored = member_of(state_of(4, "n2"));
  stored.hard_state_file = new_hard_state_file(state_of(4, "n3"));
  EXPECT_TRUE(mentions(error_of(stored), "different votes of term 4"));
}

TEST(Recovery, RefusesCopiesOfDifferentMembers) {
  StoredMember stored = member_of(state_of(4));
  codec::StableState other = state_of(4);
  other.self.id = raft::ServerId("n9");
  stored.hard_state_file = new_hard_state_file(other);
  EXPECT_TRUE(mentions(error_of(stored), "different members"));
}

TEST(Recovery, ErrorNamesDamagedEntry) {
  StoredMember stored = member_of(state_of(4), {record_of(1, 1), {raft::Index(2), kDamage}});
  EXPECT_TRUE(mentions(error_of(stored), "entry 2 of the log is damaged"));
}

TEST(Recovery, DetectsMisplacedRecord) {
  StoredRecord misplaced = record_of(7, 1);
  misplaced.index = raft::Index(2);
  const StoredMember stored = member_of(state_of(4), {record_of(1, 1), misplaced});
  EXPECT_TRUE(mentions(error_of(stored), "entry 2 of the log is damaged"));
}

TEST(Recovery, ErrorNamesMissingEntry) {
  EXPECT_TRUE(mentions(error_of(member_of(state_of(4), {record_of(1, 1), record_of(3, 1)})),
                       "entry 2 of the log is missing"));
}

TEST(Recovery, RefusesDecreasingTerms) {
  const StoredMember stored = member_of(state_of(4), {record_of(1, 3), record_of(2, 2)});
  EXPECT_TRUE(mentions(error_of(stored), "entry 2 of the log has a term below"));
}

TEST(Recovery, RefusesEntryAboveStoredTerm) {
  const StoredMember stored = member_of(state_of(4), {record_of(1, 5)});
  EXPECT_TRUE(mentions(error_of(stored), "entry 1 of the log has term 5"));
}

TEST(Recovery, ErrorSaysWhatOperatorCanDo) {
  StoredMember stored = member_of(state_of(4), {{raft::Index(1), kDamage}});
  EXPECT_TRUE(mentions(error_of(stored), "--peers"));
}

}  // namespace
}  // namespace anchor::storage::recovery_test
