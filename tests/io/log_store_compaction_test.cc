#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <sys/resource.h>

#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "core/raft/types/configuration.h"
#include "core/storage/snapshot_save.h"
#include "io/storage/log_store.h"
#include "tests/core/storage/snapshots.h"
#include "tests/io/small_disk.h"
#include "tests/io/temporary_directory.h"

// Logs that begin after a snapshot.
namespace anchor::io::log_store_compaction_test {
namespace {

constexpr raft::ClusterId kCluster(77);
const raft::Peer kSelf{raft::ServerId("n1"), raft::Incarnation(0)};

raft::Entry entry_of(std::uint64_t index, std::uint64_t term) {
  return {raft::Index(index), raft::Term(term),
          raft::Command{Bytes::copy_of(std::to_string(index) + "@" + std::to_string(term))}};
}

std::vector<raft::Entry> entries_of(std::uint64_t first, std::uint64_t last, std::uint64_t term) {
  std::vector<raft::Entry> entries;
  for (std::uint64_t index = first; index <= last; ++index) {
    entries.push_back(entry_of(index, term));
  }
  return entries;
}

// A member's data directory with an open log store.
class Member {
 public:
  explicit Member(const std::optional<std::string>& path = {})
      : directory_(*DataDirectory::open(path.value_or(temporary_.path()))) {
    take(LogStore::create(directory_,
                          {.cluster_id = kCluster,
                           .self = kSelf,
                           .boot = raft::Boot(),
                           .hard_state = {.term = raft::Term(1), .vote = {}}},
                          {}));
  }

  const raft::Recovered& recovered() const { return opened_->recovered; }
  std::string path_of(std::string_view name) const { return directory_.path_of(name); }

  bool commit(raft::PersistBatch batch) {
    batch.id = raft::WriteId(++last_id_);
    return opened_->store->commit(std::span(&batch, 1)).has_value();
  }
  LogStore& store() { return *opened_->store; }
  void restart(const LogStoreOpening& opening = {}) {
    opened_.reset();
    auto opened = LogStore::open(directory_, opening);
    if (!opened) throw std::runtime_error(opened.error().message);
    take(**std::move(opened));
  }
  // Stops the member, deletes the snapshot, and returns the result of a start.
  Result<std::optional<OpenedLogStore>> start_without(raft::LogPosition snapshot) {
    opened_.reset();
    EXPECT_TRUE(std::filesystem::remove(path_of("snapshots/" + storage::snapshot_name(snapshot))));
    return LogStore::open(directory_);
  }
  // Leaves the files as a killed process does. Requires: no move to the database is in progress.
  void kill() {
    const TemporaryDirectory saved;
    std::filesystem::copy(directory_.path(), saved.path());
    opened_.reset();
    for (const auto& file : std::filesystem::directory_iterator(saved.path())) {
      std::filesystem::copy(file, directory_.path(),
                            std::filesystem::copy_options::overwrite_existing);
    }
  }
  std::vector<raft::Entry> read(std::uint64_t first, std::uint64_t last) const {
    return opened_->store->read_entries(raft::Index(first), raft::Index(last));
  }
  // Saves a snapshot as the snapshot worker does. Afterwards the log may be compacted up to it.
  void save_snapshot(raft::LogPosition position) {
    auto files = *SnapshotFiles::open(directory_.path());
    storage::SnapshotSave save(files,
                               {.cluster_id = kCluster,
                                .position = position,
                                .configuration_index = raft::Index(1),
                                .configuration = std::make_shared<const raft::Configuration>(
                                    raft::founding_configuration({{kSelf.id, {}, "a:1", "a:2"}}))},
                               storage::raised());
    for (auto saved = save.step(); !saved.value(); saved = save.step()) {
    }
  }

 private:
  void take(Result<OpenedLogStore> opened) {
    if (!opened) throw std::runtime_error(opened.error().message);
    opened_.emplace(*std::move(opened));
  }

  TemporaryDirectory temporary_;
  DataDirectory directory_;
  std::optional<OpenedLogStore> opened_;
  std::uint64_t last_id_ = 0;
};

raft::LogPosition position(std::uint64_t index, std::uint64_t term) {
  return {raft::Index(index), raft::Term(term)};
}

raft::HardState term_of(std::uint64_t term) {
  return {.term = raft::Term(term), .vote = {}};
}

TEST(LogStoreVanishing, RewritingWaitsUntilDatabaseCanBeWritten) {
  Member member;
  const raft::FeatureNote newest{kv::kFeatureLevel};
  ASSERT_TRUE(member.commit({.id = {}, .features = newest}));
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(1, 3, 1)}));
  std::filesystem::remove(member.path_of("raft.db"));
  std::filesystem::create_directories(member.path_of("raft.db.new/obstacle"));
  ASSERT_TRUE(member.commit({.id = {},
                             .compact_to = raft::Index(),
                             .entries = entries_of(1, 5, 1),
                             .features = newest,
                             .rewrites_log = true}));
  EXPECT_EQ(member.store().write_missing_files().error().kind, Error::Kind::kMissing);
  EXPECT_EQ(member.store().missing_file(), member.path_of("raft.db"));
  std::filesystem::remove_all(member.path_of("raft.db.new"));
  ASSERT_TRUE(member.store().write_missing_files());
  EXPECT_EQ(member.store().missing_file(), "");
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(6, 6, 1)}));
  member.restart();
  EXPECT_EQ(member.recovered().entries, entries_of(1, 6, 1));
}

// At the snapshot's index the old log has an entry of another term. If that entry stayed, the next
// start would discard all records, also those of entries that were acknowledged since.
TEST(LogStoreCompaction, RemovesWholeOldLogWhenSnapshotReplacesIt) {
  Member member;
  ASSERT_TRUE(
      member.commit({.id = {}, .hard_state = term_of(5), .entries = entries_of(1, 3000, 5)}));
  member.save_snapshot(position(2000, 6));
  ASSERT_TRUE(member.commit({.id = {},
                             .hard_state = term_of(6),
                             .truncate_from = raft::Index(2001),
                             .compact_to = raft::Index(2000),
                             .resets_log = true}));
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(2001, 2010, 6)}));
  member.restart();
  EXPECT_EQ(member.recovered().base, position(2000, 6));
  EXPECT_EQ(member.recovered().entries, entries_of(2001, 2010, 6));
}

TEST(LogStoreCompaction, LongLogIsRemovedInStepsWhenSnapshotReplacesIt) {
  Member member;
  ASSERT_TRUE(
      member.commit({.id = {}, .hard_state = term_of(5), .entries = entries_of(1, 3000, 5)}));
  member.save_snapshot(position(4000, 6));
  ASSERT_TRUE(member.commit({.id = {},
                             .hard_state = term_of(6),
                             .truncate_from = raft::Index(4001),
                             .compact_to = raft::Index(4000),
                             .resets_log = true,
                             .entries = entries_of(4001, 4010, 6)}));
  EXPECT_TRUE(member.read(1, 10).empty());
  EXPECT_EQ(member.read(2999, 4010), entries_of(2999, 3000, 5));
  member.kill();
  member.restart();
  EXPECT_EQ(member.recovered().base, position(4000, 6));
  EXPECT_EQ(member.recovered().entries, entries_of(4001, 4010, 6));
  ASSERT_TRUE(
      member.commit({.id = {}, .hard_state = term_of(7), .entries = entries_of(4011, 6000, 7)}));
  EXPECT_TRUE(member.read(3000, 3000).empty());
}

// After such a start the log is empty, and would look like that of a server that has just joined.
TEST(LogStoreCompaction, NoticesLossOfSnapshotThatReplacedLogAtStart) {
  struct Case {
    const char* name;
    std::uint64_t records;
    LogStoreOpening opening;
  };
  const std::vector<Case> cases{
      {"a repair", 7, {.mends = repair::Mends{.discarded = raft::Index(7)}}},
      {"a log that ends before the snapshot", 5, {}},
      {"no log", 0, {}}};
  for (std::uint64_t level = kv::kLowestLevel; level <= kv::kFeatureLevel; ++level) {
    for (const Case& each : cases) {
      Member member;
      ASSERT_TRUE(member.commit({.id = {},
                                 .entries = entries_of(1, each.records, 1),
                                 .features = raft::FeatureNote{level}}));
      member.save_snapshot(position(3, 1));
      member.save_snapshot(position(7, 1));
      member.restart(each.opening);
      const auto opened = member.start_without(position(7, 1));
      ASSERT_FALSE(opened) << each.name << ", level " << level;
      EXPECT_TRUE(opened.error().message.contains("entries 4 to 7 are missing"))
          << opened.error().message;
    }
  }
}

TEST(LogStoreCompaction, StartsWithoutSnapshotThatLogCovers) {
  Member member;
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(1, 7, 1)}));
  member.save_snapshot(position(7, 1));
  member.restart();
  const auto opened = member.start_without(position(7, 1));
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(opened->value().recovered.entries, entries_of(1, 7, 1));
}

// Batches of every size, so that some go to the write-ahead file and some past it.
TEST(LogStoreCompaction, ReadsEveryEntryBeforeTail) {
  Member member;
  const raft::Command large{Bytes::copy_of(std::string(20'000, 'v'))};
  const std::uint64_t tail = (kLogTailBytes / large.payload.size()) + 1;
  std::vector<raft::Entry> all;
  for (std::uint64_t batch = 0; all.size() < 2 * tail; ++batch) {
    auto entries = entries_of(all.size() + 1, all.size() + 1 + (batch % 6), 1);
    for (raft::Entry& entry : entries) entry.payload = large;
    all.insert(all.end(), entries.begin(), entries.end());
    ASSERT_TRUE(member.commit({.id = {}, .commit_index = all.back().index, .entries = entries}));
    if (all.size() <= tail) continue;
    const std::uint64_t index = all.size() - tail;
    ASSERT_EQ(member.read(index, index), std::vector{all[index - 1]});
  }
  member.restart();
  EXPECT_EQ(member.recovered().last_index(), all.back().index);
  EXPECT_LE(member.recovered().entries.size(), tail);
  EXPECT_TRUE(member.read(1, all.size()) == all);
}

// Otherwise the file would grow without limit.
TEST(LogStoreCompaction, RemovesObsoleteRecordsFasterThanNewOnesArrive) {
  Member member;
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(1, 5000, 1)}));
  member.save_snapshot(position(5000, 1));
  ASSERT_TRUE(member.commit(
      {.id = {}, .compact_to = raft::Index(5000), .entries = entries_of(5001, 7000, 1)}));
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(7001, 9000, 1)}));
  member.restart();
  EXPECT_EQ(member.recovered().base, position(5000, 1));
  EXPECT_EQ(member.recovered().entries, entries_of(5001, 9000, 1));
  EXPECT_TRUE(member.read(4999, 4999).empty());
}

// The state that the log must hold. It may also hold older entries.
struct Model {
  std::uint64_t term = 1;
  raft::LogPosition base{};
  std::vector<raft::Entry> entries;

  std::uint64_t last() const { return base.index.value() + entries.size(); }
};

// Returns a batch that Raft could write next. Updates the model, and saves the snapshot that the
// batch requires.
raft::PersistBatch any_batch(Member& member, Model& model) {
  raft::PersistBatch batch;
  const auto kind = *rc::gen::inRange(0, 6);
  if (kind == 0 && !model.entries.empty()) {
    const auto kept = *rc::gen::inRange<std::size_t>(0, model.entries.size());
    model.entries.resize(kept);
    batch.truncate_from = raft::Index(model.last() + 1);
    batch.hard_state = term_of(++model.term);
  } else if (kind == 1 && !model.entries.empty()) {
    const auto gone = *rc::gen::inRange<std::size_t>(1, model.entries.size() + 1);
    model.base = {model.entries[gone - 1].index, model.entries[gone - 1].term};
    model.entries.erase(model.entries.begin(),
                        model.entries.begin() + static_cast<std::ptrdiff_t>(gone));
    batch.compact_to = model.base.index;
    member.save_snapshot(model.base);
  } else if (kind == 2) {
    batch.hard_state = term_of(++model.term);
    const std::uint64_t first = model.base.index.value() + 1;
    model.base = position(*rc::gen::inRange(first, model.last() + 20), model.term);
    model.entries.clear();
    batch.truncate_from = model.base.index.next();
    batch.compact_to = model.base.index;
    batch.resets_log = true;
    member.save_snapshot(model.base);
  }
  const auto more = *rc::gen::element<std::uint64_t>(0, 1, 10, 700);
  batch.entries = entries_of(model.last() + 1, model.last() + more, model.term);
  model.entries.insert(model.entries.end(), batch.entries.begin(), batch.entries.end());
  return batch;
}

TEST(LogStoreCompaction, MatchesModelAfterRandomBatchesAndRestarts) {
  EXPECT_TRUE(rc::check([] {
    Member member;
    Model model;
    if (*rc::gen::arbitrary<bool>())
      RC_ASSERT(member.commit({.id = {}, .features = raft::FeatureNote{kv::kFeatureLevel}}));
    for (int commits = *rc::gen::inRange(1, 12); commits > 0; --commits) {
      RC_ASSERT(member.commit(any_batch(member, model)));
      if (commits != 1 && *rc::gen::inRange(0, 3) != 0) continue;
      if (*rc::gen::arbitrary<bool>()) member.kill();
      member.restart();
      const raft::Recovered& recovered = member.recovered();
      // Some obsolete entries may still be there.
      RC_ASSERT(recovered.base.index <= model.base.index);
      const std::size_t more = model.base.index - recovered.base.index;
      RC_ASSERT(recovered.entries.size() == more + model.entries.size());
      RC_ASSERT(std::equal(model.entries.begin(), model.entries.end(),
                           recovered.entries.begin() + static_cast<std::ptrdiff_t>(more)));
    }
  }));
}

TEST(LogStoreCompaction, ShrinksFileAndKeepsItsContents) {
  Member member;
  const auto file_bytes = [&] { return std::filesystem::file_size(member.path_of("raft.db")); };
  ASSERT_TRUE(member.commit({.id = {},
                             .hard_state = term_of(5),
                             .commit_index = raft::Index(29'950),
                             .entries = entries_of(1, 30'000, 5),
                             .contradicted = true,
                             .shrink = true}));
  const auto before = file_bytes();
  member.save_snapshot(position(29'900, 5));
  ASSERT_TRUE(member.commit({.id = {}, .compact_to = raft::Index(29'900), .shrink = true}));
  EXPECT_LT(file_bytes(), before / 10);
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(30'001, 30'010, 5)}));

  std::ofstream(member.path_of("raft.db.new")) << "a copy that a crash has interrupted";
  member.restart();
  EXPECT_FALSE(std::filesystem::exists(member.path_of("raft.db.new")));
  EXPECT_EQ(member.recovered().entries, entries_of(29'901, 30'010, 5));
  EXPECT_EQ(member.recovered().hard_state, term_of(5));
  EXPECT_EQ(member.recovered().commit_index, raft::Index(29'950));
  EXPECT_TRUE(member.recovered().contradicted);
}

TEST(LogStoreWriteAhead, KeepsCommitIndexAndMemberRecords) {
  Member member;
  std::vector<raft::MemberRecord> records(1);
  records[0].peer = kSelf;
  ASSERT_TRUE(member.commit({.id = {},
                             .commit_index = raft::Index(2),
                             .entries = entries_of(1, 3, 1),
                             .member_records = records}));
  // The first start reads them from the write-ahead file, and the second from the database.
  for (int start = 0; start < 2; ++start) {
    member.kill();
    member.restart();
    EXPECT_EQ(member.recovered().commit_index, raft::Index(2));
    EXPECT_EQ(member.recovered().member_records, records);
  }
}

TEST(LogStoreWriteAhead, MovesRemoveObsoleteRecords) {
  Member member;
  for (std::uint64_t last = 0; last < 60'000; last += 2000) {
    ASSERT_TRUE(member.commit({.id = {},
                               .compact_to = raft::Index(last),
                               .entries = entries_of(last + 1, last + 2000, 1)}));
  }
  member.save_snapshot(position(58'000, 1));
  member.restart();
  EXPECT_EQ(member.recovered().entries, entries_of(58'001, 60'000, 1));
  EXPECT_TRUE(member.read(57'999, 57'999).empty());
}

TEST(LogStoreWriteAhead, FileFollowsFreeSpace) {
  const TemporaryDirectory temporary;
  SmallDisk disk(temporary.path_of("disk"), "1m");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  Member member(temporary.path_of("disk"));
  const std::string path = member.path_of("raft.wal");
  std::uint64_t last = 0;
  for (const auto& [size, kib] :
       {std::pair("1g", 4096U), {"24m", 256U}, {"1m", 0U}, {"1g", 4096U}}) {
    ASSERT_TRUE(disk.resize(size));
    for (const bool shrink : {true, false}) {
      ASSERT_TRUE(member.commit({.id = {}, .entries = {entry_of(++last, 1)}, .shrink = shrink}));
    }
    EXPECT_EQ(std::filesystem::exists(path) ? std::filesystem::file_size(path) : 0, kib << 10);
  }
  member.kill();
  member.restart();
  EXPECT_EQ(member.recovered().entries, entries_of(1, last, 1));
}

TEST(LogStoreWriteAhead, DamagedLastCommitIsRefusedFromLevel8On) {
  for (const std::uint64_t level : {7, 8}) {
    Member member;
    ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(1, 2, 1)}));
    ASSERT_TRUE(member.commit({.id = {}, .features = raft::FeatureNote{level}}));
    ASSERT_TRUE(member.commit({.id = {}, .entries = {entry_of(3, 1)}}));
    member.kill();
    const std::string path = member.path_of("raft.wal");
    const std::size_t at = read_file(path).value()->text().find("3@1");
    std::fstream(path).seekp(static_cast<std::streamoff>(at)).put('2');
    if (level == 8) {
      EXPECT_THROW(member.restart(), std::runtime_error);
      std::fstream(path).seekp(static_cast<std::streamoff>(at)).put('3');
    }
    member.restart();
    EXPECT_EQ(member.recovered().entries, entries_of(1, level == 8 ? 3 : 2, 1));
  }
}

// A log of which the first 20,000 entries are cut, and the next 5,000 committed.
void fill_and_cut(Member& member, std::uint64_t level) {
  ASSERT_TRUE(member.commit({.id = {},
                             .commit_index = raft::Index(25'000),
                             .entries = entries_of(1, 26'000, 1),
                             .features = raft::FeatureNote{level}}));
  member.save_snapshot(position(20'000, 1));
  ASSERT_TRUE(member.commit({.id = {}, .compact_to = raft::Index(20'000)}));
}

TEST(LogStoreWriteAhead, StartSkipsRecordsThatItsCutHasMadeObsolete) {
  Member member;
  fill_and_cut(member, kv::kFeatureLevel);
  for (int start = 0; start < 2; ++start) {
    member.kill();
    member.restart();
    EXPECT_EQ(member.recovered().base, position(20'000, 1));
    EXPECT_EQ(member.recovered().last_index(), raft::Index(26'000));
  }
}

TEST(LogStoreCopy, HasAllThatWasCommittedMeanwhile) {
  for (std::uint64_t level = kv::kLowestLevel; level <= kv::kFeatureLevel; ++level) {
    Member member;
    fill_and_cut(member, level);
    const std::uint64_t before = member.store().database_bytes();
    SmallerCopy copy = member.store().begin_copy().value();
    EXPECT_FALSE(member.store().continue_copy(copy).value());
    ASSERT_TRUE(
        member.commit({.id = {}, .hard_state = term_of(2), .truncate_from = raft::Index(25'001)}));
    ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(25'001, 25'010, 2)}));
    auto result = member.store().offer_copy(std::move(copy), level % 2 == 0);
    ASSERT_TRUE(member.commit({.id = {}, .shrink = true}));
    EXPECT_TRUE(result.get().value());
    EXPECT_LT(member.store().database_bytes(), before / 3);
    ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(25'011, 25'020, 2)}));
    member.kill();
    member.restart();
    EXPECT_EQ(member.recovered().hard_state, term_of(2));
    EXPECT_EQ(member.read(20'001, 25'000), entries_of(20'001, 25'000, 1));
    EXPECT_EQ(member.read(25'001, 26'000), entries_of(25'001, 25'020, 2));
  }
}

bool commit_without_descriptors(Member& member, raft::PersistBatch batch) {
  rlimit usual{};
  EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const bool committed = member.commit(std::move(batch));
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &usual), 0);
  return committed;
}

TEST(LogStoreCopy, IsDroppedIfNoDescriptorIsFree) {
  Member member;
  fill_and_cut(member, kv::kFeatureLevel);
  auto result = member.store().offer_copy(member.store().begin_copy().value(), false);
  ASSERT_TRUE(commit_without_descriptors(member, {.id = {}, .shrink = true}));
  EXPECT_EQ(result.get().error().kind, Error::Kind::kLimit);
  EXPECT_EQ(member.store().missing_file(), "");
  EXPECT_FALSE(std::filesystem::exists(member.path_of("raft.db.new")));
  ASSERT_TRUE(member.commit({.id = {}, .entries = entries_of(26'001, 26'010, 1)}));
  member.restart();
  EXPECT_EQ(member.read(20'001, 26'010), entries_of(20'001, 26'010, 1));
}

TEST(LogStoreCompaction, RenewsFilesWhenDescriptorsAreFreeAgain) {
  Member member;
  fill_and_cut(member, kv::kFeatureLevel);
  ASSERT_TRUE(commit_without_descriptors(
      member, {.id = {}, .entries = entries_of(26'001, 26'010, 1), .renews_small_files = true}));
  EXPECT_NE(member.store().missing_file(), "");
  ASSERT_TRUE(member.store().write_missing_files());
  EXPECT_EQ(member.store().missing_file(), "");
  member.kill();
  member.restart();
  EXPECT_EQ(member.read(20'001, 26'010), entries_of(20'001, 26'010, 1));
}

TEST(LogStoreCopy, IsDroppedIfLogWasCutMeanwhile) {
  Member member;
  fill_and_cut(member, kv::kFeatureLevel);
  auto result = member.store().offer_copy(member.store().begin_copy().value(), false);
  member.save_snapshot(position(21'000, 1));
  ASSERT_TRUE(member.commit({.id = {}, .compact_to = raft::Index(21'000)}));
  ASSERT_TRUE(member.commit({.id = {}, .shrink = true}));
  EXPECT_FALSE(result.get().value());
  EXPECT_FALSE(std::filesystem::exists(member.path_of("raft.db.new")));
}

}  // namespace
}  // namespace anchor::io::log_store_compaction_test
