#pragma once

// The buckets and keys of raft.db (docs/reference/data-format.md). LogStore decides when they are
// written.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "core/codec/record_codec.h"
#include "core/storage/recovery.h"
#include "io/storage/data_directory.h"
#include "io/storage/file.h"
#include "io/storage/lmdb.h"
#include "io/storage/lmdb_overflow.h"
#include "io/storage/write_ahead_file.h"

namespace anchor::io::db {

inline constexpr std::string_view kNewDatabaseFile = "raft.db.new";
inline constexpr std::string_view kNewDatabaseLockFile = "raft.db.new-lock";

inline constexpr std::string_view kLogs = lmdb_format::kLogBucket;
inline constexpr std::string_view kStable = "stable";

inline constexpr std::string_view kFormatVersionKey = "formatVersion";
// Term, vote and identity are one value, although bbolt users may expect a key for each: they
// change together, one checksum covers them, and the second copy in "hardstate" has the same bytes.
inline constexpr std::string_view kStateKey = "state";
// Only for a member that joined: the members that it was told of.
inline constexpr std::string_view kMembershipKey = "membership";
// The member records (core/raft/upkeep/member_records.h).
inline constexpr std::string_view kMemberRecordsKey = "memberRecords";
inline constexpr std::string_view kCommitIndexKey = "commitIndex";
// Exists, with an empty value, after a leader's log has contradicted this one.
inline constexpr std::string_view kContradictedKey = "contradicted";
// raft::FeatureNote::access_index. Absent or zero while access control is off.
inline constexpr std::string_view kAccessControlKey = "accessControl";
// A wal::Note. Absent if the directory never had a write-ahead file.
inline constexpr std::string_view kWriteAheadKey = "writeAhead";

// From format 5 on: records up to this index are obsolete, and may have gaps. A record like that of
// kCommitIndexKey. Absent if the log was never cut.
inline constexpr std::string_view kDiscardedKey = "discardedIndex";

// Big-endian, so that the bytes sort like the numbers.
using NumberBytes = std::array<std::byte, 8>;
NumberBytes to_big_endian(std::uint64_t number);
// Requires: `bytes` has 8 bytes.
std::uint64_t from_big_endian(ByteView bytes);

Result<Lmdb> open_database(const std::filesystem::path& directory, std::string_view name,
                           Lmdb::Mode mode);
// Writes a complete database under a temporary name. `fill` adds all but the state.
Result<void> write_new_database(const std::filesystem::path& directory,
                                const codec::StableState& state, const Lmdb::Body& fill);
// Gives that database its final name, durably. Close the old one before the new one is opened.
Result<void> install_new_database(const std::filesystem::path& directory);
// Removes a database that was not completed.
Result<void> remove_new_database(const std::filesystem::path& directory);
// Copies the open file of a database, which may have been deleted, to the temporary name.
// Requires: no transaction writes meanwhile.
Result<void> write_whole_copy(const std::filesystem::path& directory, const File& database);

// Copies the records from `first` up to `last`, but stops after the one that reaches `max_bytes`.
Result<std::vector<storage::StoredRecord>> read_records(const Lmdb& database, raft::Index first,
                                                        raft::Index last, std::uint64_t max_bytes);
// Returns the entries from `first` on, up to the first that is missing or damaged.
std::vector<raft::Entry> decode_records(raft::ClusterId cluster_id, raft::Index first,
                                        std::span<const storage::StoredRecord> records);

// The result reads its records from `database` when they are wanted.
Result<storage::StoredMember> read_member(const std::filesystem::path& directory,
                                          const Lmdb& database);
enum class CutRecords : std::uint8_t { kRead, kSkip };
// Adds the contents of the write-ahead file to `stored`. Returns the move that retires the file;
// nullopt if the database needs none. The records that the file's cut has made obsolete still help
// if the newest snapshot is damaged.
Result<std::optional<WriteAheadFile::Move>> read_write_ahead(const std::filesystem::path& directory,
                                                             const Lmdb& database,
                                                             storage::StoredMember& stored,
                                                             CutRecords cut = CutRecords::kRead);

// Also writes the two keys that repeat its feature note. Requires: the note has at least
// kv::kLowestLevel.
Result<void> put_stable_state(const LmdbTransaction& transaction, const codec::StableState& state);
Result<void> put_contradicted(const LmdbTransaction& transaction, const raft::PersistBatch& batch);
Result<void> put_commit_index(const LmdbTransaction& transaction, raft::ClusterId cluster_id,
                              raft::Index index);
// Writes the newest member records of the batches, if there are any.
Result<void> put_member_records(const LmdbTransaction& transaction, raft::ClusterId cluster_id,
                                std::span<const raft::PersistBatch> batches);
Result<void> append_entries(const LmdbBucket& logs, raft::ClusterId cluster_id,
                            std::span<const raft::Entry> entries);
// Stores the changes of the write-ahead file, except for the compaction, together with its note.
Result<void> put_changes(const LmdbTransaction& transaction, const wal::Changes& changes,
                         const wal::Note& note);
// Stores the records, in place of any with the same index.
Result<void> replace_records(const LmdbBucket& logs, const std::map<raft::Index, Bytes>& records);
// Removes the entries from `from` on, the last one first.
Result<void> truncate(const LmdbBucket& logs, raft::Index from);

// The records at the beginning of raft.db that a snapshot has made obsolete. There may be gigabytes
// of them, and removing them together would delay every write and vote behind it. So transactions
// remove them in steps: more than they append, since the file would grow otherwise.
class ObsoleteRecords {
 public:
  // What a transaction has appended.
  struct Appended {
    std::size_t count = 0;
    std::uint64_t bytes = 0;
  };

  // `stored` is the value of kDiscardedKey.
  ObsoleteRecords(raft::ClusterId cluster_id, raft::Index stored)
      : cluster_id_(cluster_id), last_(stored), stored_(stored) {}

  // Records up to this index are obsolete.
  raft::Index last() const { return last_; }
  void add(raft::Index last) { last_ = std::max(last_, last); }
  // Gives up all records, for a snapshot at `index` that they do not lead to.
  Result<void> add_all(const LmdbTransaction& transaction, raft::Index index);

  // Notes which records are obsolete, and removes a part of them.
  Result<void> remove_some(const LmdbTransaction& transaction, Appended appended);

 private:
  raft::ClusterId cluster_id_;
  raft::Index last_;
  raft::Index stored_;
  raft::Index removed_;  // the records up to here are known to be gone
  Appended owed_{};      // since the last step of the removal
  std::uint64_t large_removed_ = 0;
};

}  // namespace anchor::io::db
