#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/repair/damage.h"
#include "core/storage/recovery.h"
#include "io/storage/lmdb_check.h"
#include "io/storage/write_ahead_file.h"

// Reads a member's files, and leaves their contents unchanged. LogStore::count_start() makes the
// writes of a start.
namespace anchor::io {

// The newest entries, of this size, must stay in memory: LogStore::read_entries() does not look
// into the write-ahead file.
inline constexpr std::uint64_t kLogTailBytes = 2 * wal::kLargestFileBytes;

struct LogStoreOpening {
  raft::ServerId expected_id{};  // as in storage::StoredMember
  // Fails if the last commit is incomplete, so that other members can be asked about it first.
  bool doubts_torn_commit = false;
  // Written together with the count of this start.
  std::optional<repair::Mends> mends{};
};

// A member's state as a start has read it, with what that start must write.
struct LoadedMember {
  storage::RecoveredMember recovered;
  std::optional<WriteAheadFile::Move> write_ahead;
  raft::Index discarded_index;  // as in the database
  raft::Index skipped_index;    // later, if the write-ahead file has cut the log
  repair::Mends mends;
};

// Checks the structure of raft.db. Loading needs rewritten meta pages only after a failed commit.
Result<LmdbFileFound> check_database(const std::string& directory, LmdbMetaPages meta_pages);
// Requires: the directory has a member's database with a sound structure.
Result<LoadedMember> load_member(const std::string& directory, const LogStoreOpening& opening);
// Returns nullopt if the directory holds no member's state.
Result<std::optional<LoadedMember>> load_if_member(const std::string& directory,
                                                   const LmdbFileFound& database,
                                                   const LogStoreOpening& opening);

// Reads the files without building the state. Requires: no server runs in the directory, and
// `database_path` is its raft.db, or a copy, that check_lmdb_file() has accepted.
Result<storage::StoredMember> read_stored_member(const std::string& directory,
                                                 const std::string& database_path);

}  // namespace anchor::io
