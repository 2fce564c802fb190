#include <errno.h>
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "io/storage/damaged_directory.h"
#include "io/storage/log_store.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

// Fails each write and sync of the log store's commits in turn, then restarts from the files that
// this leaves.

namespace anchor::io::lmdb_failed_write_test {
namespace {

struct Fault {
  enum class Written { kNothing, kHalf, kAll };

  int at = 0;  // of the writes and syncs, counted from 0
  Written written = Written::kNothing;
  int error = EIO;
  bool others_fail = false;  // later writes and syncs fail too, and write nothing
};

// The fault to inject into the writes of this process, and the number of writes and syncs since it
// was set. Change the fault only while no other thread writes.
std::optional<Fault> fault;
std::atomic<int> seen = 0;
// The number of syncs and synchronous writes.
std::atomic<int> syncs = 0;
// Imitates a file system that accepts O_DIRECT, but not the alignment.
bool refuses_direct_writes = false;

// Counts a write or sync. Returns how it fails; nullopt if it succeeds.
std::optional<Fault::Written> next_failure() {
  if (!fault) return std::nullopt;
  const int number = seen++;
  if (number == fault->at) return fault->written;
  if (number > fault->at && fault->others_fail) return Fault::Written::kNothing;
  return std::nullopt;
}

// Writes as the fault says. `write` gets the number of bytes that it must write.
template <typename Write>
ssize_t write_with_faults(std::size_t size, const Write& write) {
  const auto failure = next_failure();
  if (!failure) return write(size);
  if (*failure == Fault::Written::kHalf && size > 1) return write(size / 2);
  if (*failure == Fault::Written::kAll) write(size);
  errno = fault->error;
  return -1;
}

ssize_t write_to(int file, const void* data, std::size_t size, off_t offset) {
  const int flags = ::fcntl(file, F_GETFL);
  if (refuses_direct_writes && (flags & O_DIRECT) != 0) {
    errno = EINVAL;
    return -1;
  }
  if ((flags & O_DSYNC) != 0) ++syncs;
  return ::syscall(SYS_pwrite64, file, data, size, offset);
}

}  // namespace
}  // namespace anchor::io::lmdb_failed_write_test

// LMDB and io/storage/file.cc call these instead of the C library's.
extern "C" {

ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  using namespace anchor::io::lmdb_failed_write_test;
  return write_with_faults(size,
                           [&](std::size_t some) { return write_to(file, data, some, offset); });
}

ssize_t writev(int file, const iovec* parts, int count) {
  using namespace anchor::io::lmdb_failed_write_test;
  std::size_t size = 0;
  for (int i = 0; i < count; ++i) size += parts[i].iov_len;
  return write_with_faults(size, [&](std::size_t some) -> ssize_t {
    if (some == size) return ::syscall(SYS_writev, file, parts, count);
    return ::syscall(SYS_write, file, parts[0].iov_base, std::min(some, parts[0].iov_len));
  });
}

int fdatasync(int file) {
  using namespace anchor::io::lmdb_failed_write_test;
  if (next_failure()) {
    errno = fault->error;
    return -1;
  }
  ++syncs;
  return static_cast<int>(::syscall(SYS_fdatasync, file));
}
}

namespace anchor::io::lmdb_failed_write_test {
namespace {

const raft::Peer kSelf{raft::ServerId("n1"), raft::Incarnation(0)};

raft::Entry entry_of(std::uint64_t index, std::uint64_t term, std::size_t size) {
  return {raft::Index(index), raft::Term(term),
          raft::Command{Bytes::copy_of(std::string(size, 'x'))}};
}

// Returns batches that append entries, change the hard state and truncate the log.
std::vector<raft::PersistBatch> batches() {
  return {{.id = raft::WriteId(1), .entries = {entry_of(1, 1, 10), entry_of(2, 1, 9000)}},
          {.id = raft::WriteId(2),
           .hard_state = raft::HardState{raft::Term(2), kSelf},
           .entries = {entry_of(3, 2, 100), entry_of(4, 2, 3000), entry_of(5, 2, 1)}},
          {.id = raft::WriteId(3), .truncate_from = raft::Index(4), .entries = {entry_of(4, 2, 7)}},
          {.id = raft::WriteId(4),
           .hard_state = raft::HardState{raft::Term(3), {}},
           .entries = {entry_of(5, 3, 20000)}}};
}

// Returns batches that convert the write-ahead file, fill one of its halves and truncate the log.
std::vector<raft::PersistBatch> converting_batches() {
  constexpr std::size_t kLarge = wal::kLargestFileBytes / 4;
  return {
      {.id = {}, .entries = {entry_of(1, 1, 10)}, .features = raft::FeatureNote{kv::kFeatureLevel}},
      {.id = {}, .entries = {entry_of(2, 1, kLarge), entry_of(3, 1, 10)}},
      {.id = {}, .commit_index = raft::Index(3), .entries = {entry_of(4, 1, kLarge)}},
      {.id = {}, .entries = {entry_of(5, 1, 9000)}},
      {.id = {},
       .hard_state = raft::HardState{raft::Term(2), kSelf},
       .truncate_from = raft::Index(4),
       .entries = {entry_of(4, 2, 7)}},
      {.id = {}, .entries = {entry_of(5, 2, 100)}}};
}

struct State {
  raft::HardState hard_state{raft::Term(1), {}};
  std::vector<raft::Entry> entries;

  void apply(const raft::PersistBatch& batch) {
    if (batch.hard_state) hard_state = *batch.hard_state;
    if (batch.truncate_from) entries.resize(batch.truncate_from->value() - 1);
    entries.insert(entries.end(), batch.entries.begin(), batch.entries.end());
  }
  friend bool operator==(const State&, const State&) = default;
};

Result<OpenedLogStore> create_in(const DataDirectory& directory) {
  return LogStore::create(directory,
                          {.cluster_id = raft::ClusterId(77),
                           .self = kSelf,
                           .boot = raft::Boot(),
                           .hard_state = {.term = raft::Term(1), .vote = {}}},
                          {});
}

class FailedWrite : public testing::Test {
 protected:
  void SetUp() override {
    const auto created = create_in(directory_);
    ASSERT_TRUE(created) << created.error().message;
  }
  void TearDown() override {
    fault.reset();
    refuses_direct_writes = false;
  }

  // Opens the member from its files, as a start of the server does.
  Result<OpenedLogStore> open() const {
    Result<std::optional<OpenedLogStore>> opened = LogStore::open(directory_);
    if (!opened) return std::unexpected(opened.error());
    if (!*opened) return failure("the directory has no member");
    return **std::move(opened);
  }

  // Commits the batches until the fault `tried` makes one fail. Returns whether the fault occurred.
  bool meets(const Fault& tried, const std::vector<raft::PersistBatch>& all) {
    Result<OpenedLogStore> opened = open();
    EXPECT_TRUE(opened) << opened.error().message;
    if (!opened) return false;
    fault = tried;
    seen = 0;
    before_ = after_ = State();
    for (const raft::PersistBatch& batch : all) {
      before_ = after_;
      after_.apply(batch);
      if (!opened->store->commit(std::span(&batch, 1))) break;
      before_ = after_;
    }
    opened->store.reset();
    const bool met = seen > tried.at;
    fault.reset();
    return met;
  }

  // Expects the failed commit to be complete or absent, and the same state after a second start.
  void expect_nothing_lost() const {
    std::optional<State> first;
    for (int start = 0; start < 2; ++start) {
      const Result<OpenedLogStore> opened = open();
      ASSERT_TRUE(opened) << opened.error().message;
      const State found{opened->recovered.hard_state, opened->recovered.entries};
      EXPECT_TRUE(found == before_ || found == after_);
      EXPECT_TRUE(!first || found == *first);
      first = found;
    }
  }

  void save_files() const { std::filesystem::copy(directory_.path(), temporary_.path_of("saved")); }
  void restore_files() const {
    std::filesystem::remove(directory_.path_of("raft.wal"));
    for (const auto& file : std::filesystem::directory_iterator(temporary_.path_of("saved"))) {
      std::filesystem::copy(file, directory_.path(),
                            std::filesystem::copy_options::overwrite_existing);
    }
  }

  // Lets each write and sync of the batches fail in turn. Returns how many there are.
  int fail_each_write(Fault tried, const std::vector<raft::PersistBatch>& all) {
    for (; !HasFailure(); ++tried.at) {
      restore_files();
      tried.error = tried.at % 2 == 0 ? EIO : ENOSPC;
      if (!meets(tried, all)) break;
      SCOPED_TRACE("write " + std::to_string(tried.at) + ", kind " +
                   std::to_string(static_cast<int>(tried.written)) +
                   (tried.others_fail ? ", and those that follow" : ""));
      expect_nothing_lost();
    }
    return tried.at;
  }

  // Commits 100 entries one by one, and saves the files as a kill leaves them. Returns the number
  // of syncs for the entries.
  int commit_entries() {
    const OpenedLogStore opened = open().value();
    syncs = 0;
    for (std::uint64_t index = 1; index <= 100; ++index) {
      const raft::PersistBatch batch{
          .id = {}, .commit_index = raft::Index(index - 1), .entries = {entry_of(index, 1, 9)}};
      EXPECT_TRUE(opened.store->commit(std::span(&batch, 1)));
      after_.apply(batch);
    }
    before_ = after_;
    save_files();
    return syncs;
  }

  TemporaryDirectory temporary_;
  DataDirectory directory_ = *DataDirectory::open(temporary_.path_of("member"));
  State before_;
  State after_;
};

TEST_F(FailedWrite, LosesNothingDuringCommit) {
  using enum Fault::Written;
  save_files();
  for (const auto written : {kNothing, kHalf, kAll}) {
    for (const bool others_fail : {false, true}) {
      // Each of the four commits writes pages, syncs them and writes a meta page.
      EXPECT_GE(fail_each_write({.written = written, .others_fail = others_fail}, batches()),
                4 * 3);
    }
  }
}

TEST_F(FailedWrite, LosesNothingDuringMigrationMoveAndStop) {
  using enum Fault::Written;
  save_files();
  for (const Fault& tried : {Fault{.written = kNothing, .others_fail = true},
                             Fault{.written = kHalf, .others_fail = true}, Fault{.written = kAll}})
    EXPECT_GE(fail_each_write(tried, converting_batches()), 25);
}

TEST_F(FailedWrite, LosesNothingDuringReplay) {
  commit_entries();
  bool failed = true;
  for (int at = 0; failed; ++at) {
    restore_files();
    fault = Fault{.at = at, .others_fail = true};
    seen = 0;
    failed = !open();
    fault.reset();
    ASSERT_NO_FATAL_FAILURE(expect_nothing_lost()) << at;
  }
}

using SyncsPerCommit = FailedWrite;

TEST_F(SyncsPerCommit, One) {
  EXPECT_EQ(commit_entries(), 100);
}

TEST_F(SyncsPerCommit, OneWithoutDirectWrites) {
  refuses_direct_writes = true;
  EXPECT_EQ(commit_entries(), 100);
  restore_files();
  expect_nothing_lost();
}

// A start writes too: it increases the boot number in the database.
TEST_F(FailedWrite, LosesNothingDuringStart) {
  bool failed = true;
  for (int at = 0; failed; ++at) {
    fault = Fault{.at = at, .written = Fault::Written::kAll, .others_fail = true};
    seen = 0;
    failed = !open();
    fault.reset();
    const auto opened = open();
    ASSERT_TRUE(opened) << "write " << at << ": " << opened.error().message;
  }
}

// Returns the directory of the first release with this format.
DataDirectory unpack_sample(const TemporaryDirectory& into, std::uint64_t format) {
  const std::string archive =
      source_path("tests/data_formats/" + std::to_string(format) + ".tar.gz");
  const std::string unpack = "tar --extract --gzip --no-same-owner --file '" + archive +
                             "' --directory '" + into.path() + "' data";
  EXPECT_EQ(std::system(unpack.c_str()), 0);
  return DataDirectory::open(into.path_of("data")).value();
}

// Expects that a start finds the same data as `old`, in the lowest format that is written.
void expect_converted(const DataDirectory& directory, const storage::RecoveredMember& old) {
  const auto opened = LogStore::open(directory);
  ASSERT_TRUE(opened) << opened.error().message;
  const raft::Recovered& found = opened->value().recovered;
  EXPECT_EQ(found.features, (raft::FeatureNote{kv::kLowestLevel, old.raft.features.access_index}));
  EXPECT_EQ(found.hard_state, old.raft.hard_state);
  EXPECT_EQ(found.last_index(), old.raft.last_index());
  EXPECT_EQ(opened->value().state.digest(), old.store.digest());
  const codec::DatabaseNotes notes = HardStateCopy::read(directory.path()).value().state.notes;
  EXPECT_EQ(notes, (codec::DatabaseNotes{found.features, false, old.raft.configuration()}));
}

TEST_F(FailedWrite, LosesNothingDuringConversionOfOlderFormat) {
  for (std::uint64_t format = 1; format < kv::kLowestLevel; ++format) {
    bool failed = true;
    for (int at = 0; failed; ++at) {
      SCOPED_TRACE(testing::Message() << "format " << format << ", write " << at);
      const TemporaryDirectory temporary;
      const DataDirectory directory = unpack_sample(temporary, format);
      const LoadedMember old = load_member(directory.path(), {}).value();
      ASSERT_EQ(old.recovered.raft.features.level, format);
      fault = Fault{.at = at, .written = Fault::Written::kAll, .others_fail = true};
      seen = 0;
      failed = !LogStore::open(directory);
      fault.reset();
      ASSERT_NO_FATAL_FAILURE(expect_converted(directory, old.recovered));
    }
  }
}

// Before format 5, only the database knows the members and the note on access control.
TEST(OlderFormat, NotesOutliveDatabaseOnlyAfterConversion) {
  for (const bool converts : {false, true}) {
    const TemporaryDirectory temporary;
    const DataDirectory directory = unpack_sample(temporary, 4);
    ASSERT_TRUE(!converts || LogStore::open(directory));
    std::filesystem::remove(directory.path_of("raft.db"));
    const auto damaged = DamagedDirectory::open(directory.path(), {}).value();
    EXPECT_EQ(damaged->repair().damage().state.notes.kept(), converts);
  }
}

// Afterwards the directory has a complete member or none, and then one can be created.
TEST_F(FailedWrite, LeavesUsableDirectoryDuringCreation) {
  bool failed = true;
  for (int at = 0; failed; ++at) {
    const auto directory = *DataDirectory::open(temporary_.path_of(std::to_string(at)));
    fault = Fault{.at = at, .written = Fault::Written::kHalf, .others_fail = true};
    seen = 0;
    failed = !create_in(directory);
    fault.reset();
    const auto opened = LogStore::open(directory);
    ASSERT_TRUE(opened) << "write " << at << ": " << opened.error().message;
    EXPECT_TRUE(*opened || create_in(directory)) << at;
  }
}

}  // namespace
}  // namespace anchor::io::lmdb_failed_write_test
