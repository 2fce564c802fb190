#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <span>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/codec/record_codec.h"
#include "core/kv/store/store.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/step.h"
#include "core/storage/recovery.h"
#include "io/storage/data_directory.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/file.h"
#include "io/storage/hard_state_copy.h"
#include "io/storage/lmdb.h"
#include "io/storage/lmdb_check.h"
#include "io/storage/log_database.h"
#include "io/storage/member_loading.h"
#include "io/storage/removed_file.h"
#include "io/storage/smaller_copy.h"
#include "io/storage/write_ahead_file.h"

namespace anchor::io {

struct OpenedLogStore;

// A member's log and hard state on disk: the database raft.db, the file "hardstate" with a
// second copy of the hard state, and the write-ahead file raft.wal. Changes
// are durable when `commit` has returned and no file is missing. Any thread may call it, but only
// one at a time.
class LogStore {
 public:
  // Opens a member's state and counts this start, durably. Returns nullopt if the directory holds
  // no member's state. If the state is damaged or cannot be read, returns an error and leaves the
  // log and the hard state unchanged. Committed entries before the last kLogTailBytes are applied
  // to the state, and released. A format below kv::kLowestLevel is converted to that one.
  static Result<std::optional<OpenedLogStore>> open(const DataDirectory& directory,
                                                    const LogStoreOpening& opening = {});

  // The last part of open(). Requires: check_database() has rewritten the meta pages.
  static Result<OpenedLogStore> count_start(const DataDirectory& directory, LoadedMember loaded);

  // Makes the directory a member's, and opens it. After a crash it is a member's directory
  // completely, or not at all. Requires: it holds no member's state, `initial.boot` is zero, the
  // entries are contiguous from index 1 and none has a term above the initial one. The format
  // is the level of `features`, but at least kv::kLowestLevel.
  static Result<OpenedLogStore> create(const DataDirectory& directory,
                                       const codec::StableState& initial,
                                       std::span<const raft::Entry> entries,
                                       const raft::FeatureNote& features = {});
  // Does the same for a server that joins a cluster. It begins in term zero, and knows only the
  // members that it was told of. Requires: it is one of them.
  static Result<OpenedLogStore> create_joiner(const DataDirectory& directory,
                                              const codec::StableState& initial,
                                              const raft::Configuration& members,
                                              const raft::FeatureNote& features = {});

  // Moves the write-ahead file's items into the database and removes the file. After an error, the
  // next start does that instead. Requires: the directory is still locked.
  ~LogStore();
  LogStore(const LogStore&) = delete;
  LogStore& operator=(const LogStore&) = delete;

  // Writes the batches in order and atomically: after a crash, all are present or none. After an
  // error the contents of the disk are unknown, and the process must end.
  Result<void> commit(std::span<const raft::PersistBatch> batches);

  // Returns the path of a file that has vanished, or was not completely written again; else empty.
  std::string missing_file() const;
  const File& database_file() const { return database_file_; }
  // Writes such files again, from memory and from the database, which is still open. After an error
  // of the kind kMissing, call this again before the next commit. After any other, the process must
  // end. Requires: the directory is locked and at its path.
  Result<void> write_missing_files();

  // Returns the entries from `first` to `last`, up to the first that is missing or damaged. Another
  // thread may commit meanwhile.
  std::vector<raft::Entry> read_entries(raft::Index first, raft::Index last) const;

  const std::string& directory() const { return directory_; }
  // Returns the size of raft.db. Never waits for the disk.
  std::uint64_t database_bytes() const { return database_bytes_.load(std::memory_order_relaxed); }
  // With these, another thread prepares a smaller database while commits go on.
  Result<SmallerCopy> begin_copy() const;
  // Returns whether to call it again.
  Result<bool> continue_copy(SmallerCopy& copy) const;
  void abandon_copy(const SmallerCopy& copy) const;
  // The next batch with `shrink` puts the copy in place, and if it `purges`, also replaces the
  // write-ahead file. The result then has the old database if that is large; nullopt if the log was
  // cut meanwhile.
  struct Shrunk {
    std::optional<RemovedFile> old_database;
  };
  using ShrinkResult = Result<std::optional<Shrunk>>;
  std::future<ShrinkResult> offer_copy(SmallerCopy copy, bool purges);

  // These two read from the disk while another thread may commit. They return what is damaged, or
  // an empty text, which they also do for a missing file. The first delays commits.
  std::string check_small_files() const;
  std::string scan_database(LmdbScan& scan) const;

 private:
  struct OfferedCopy {
    SmallerCopy copy;
    bool purges = false;
    std::promise<ShrinkResult> result{};
  };

  LogStore(std::string directory, Lmdb database, File database_file, HardStateCopy copy,
           db::ObsoleteRecords obsolete, const raft::Recovered& recovered);

  Result<void> update(const Lmdb::Body& body);
  Result<void> write_log(std::span<const raft::PersistBatch> batches);
  Result<void> tend_files(std::span<const raft::PersistBatch> batches);
  Result<void> write(std::span<const raft::PersistBatch> batches);
  Result<void> write_ahead_or_not(std::span<const raft::PersistBatch> batches, bool ahead);
  Result<void> write_to_database(std::span<const raft::PersistBatch> batches,
                                 const std::optional<WriteAheadFile::Move>& move);
  Result<void> write_batch(const LmdbTransaction& transaction, const raft::PersistBatch& batch);
  Result<void> put_commit_index(const LmdbTransaction& transaction,
                                std::span<const raft::PersistBatch> batches) const;
  Result<void> shrink(bool cuts);
  Result<void> shrink_to(OfferedCopy offered);
  Result<void> rewrite(std::span<const raft::PersistBatch> batches);
  Result<void> use_new_database();
  Result<void> renew_small_files();

  Result<void> put_move(const LmdbTransaction& transaction, const WriteAheadFile::Move& move);
  Result<void> store_move(const WriteAheadFile::Move& move);
  Result<void> fit_write_ahead_file();
  Result<void> empty_write_ahead_file();
  Result<void> retire_write_ahead_file();
  Result<void> break_on_error(Result<void> result);

  std::string database_path() const;
  FilePlace database_place() const;
  // Returns whether the database is open, and raft.db is still its file.
  bool has_database() const;
  void note_places();
  std::string find_missing() const;
  Result<void> renew_files();

  std::string directory_;
  const raft::ClusterId cluster_id_;
  mutable std::mutex commit_mutex_;  // held by commit()
  // Shared by read_entries(). Exclusive while `database_` is replaced or its map moves.
  mutable std::shared_mutex map_mutex_;
  Lmdb database_;
  File database_file_;  // keeps the contents readable if the file is deleted
  HardStateCopy copy_;
  codec::StableState stable_;  // as stored in both copies
  raft::Index last_index_;
  db::ObsoleteRecords obsolete_;
  // Of the committed batches. `obsolete_` and the database learn them from the write-ahead file.
  std::atomic<raft::Index> cut_;
  std::atomic<raft::Index> committed_;
  std::atomic<std::uint64_t> database_bytes_ = database_.used_bytes();
  std::optional<OfferedCopy> offered_;
  bool syncs_slowly_ = false;  // then a second sync costs more than writing entries twice
  std::optional<Error> broken_;
  std::vector<FilePlace> places_;  // of the open files
  // Work on the files was skipped or interrupted, because one of them had vanished.
  bool interrupted_ = false;
  std::vector<raft::PersistBatch> postponed_;  // a commit that needs a new database
  // Null on a nearly full disk. Its thread uses `database_` and `obsolete_`,
  // so drain it before using them.
  std::unique_ptr<WriteAheadFile> write_ahead_;
};

struct OpenedLogStore {
  std::unique_ptr<LogStore> store;
  raft::Recovered recovered;
  // The state after the newest snapshot and the released entries.
  kv::Store state;
  SnapshotFiles snapshots;
  std::vector<storage::DamagedSnapshot> damaged_snapshots;
  // Damage that the start has mended from this server's other files; empty if there was none.
  std::string mended{};
  // Snapshots that the last process left unfinished. Freeing gigabytes would delay the start.
  std::vector<RemovedFile> unfinished{};
};

}  // namespace anchor::io
