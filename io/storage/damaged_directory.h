#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/repair/repair.h"
#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"

namespace anchor::io {

// Holds a log and damaged snapshots until their replacement is durable, and is then deleted.
inline constexpr std::string_view kGivenUpFolder = "given-up-log";

// A member's directory that LogStore::open() has refused, while it is repaired
// (core/repair/repair.h). Any thread may use it, but only one at a time.
class DamagedDirectory {
 public:
  // Reads all that is left, and changes nothing. Returns an error if the member cannot be repaired,
  // or a file cannot be read. `expected_id` is as in storage::StoredMember. `given_up` names a
  // damaged last commit that may be dropped (repair::Damage::commit_name). Requires: the meta pages
  // of a failed commit were rewritten.
  static Result<std::unique_ptr<DamagedDirectory>> open(const std::string& path,
                                                        const raft::ServerId& expected_id,
                                                        Duration grace = repair::kTornCommitGrace,
                                                        std::string_view given_up = {});

  // Call before the repair takes its first answer.
  Result<void> allow_writes();
  repair::Repair& repair() { return *repair_; }
  // Answers another damaged member.
  repair::Answer answer(const repair::Question& question);
  // Carries out the outcome of the repair, and opens the member. Call once, when there is one that
  // is no refusal.
  Result<OpenedLogStore> finish(const DataDirectory& directory);

 private:
  explicit DamagedDirectory(const std::string& path)
      : path_(path), snapshots_(SnapshotFiles::for_reading(path)) {}

  Result<storage::StoredMember> read(const std::string& path);
  std::vector<raft::Entry> read_entries(raft::Index first, raft::Index last) const;

  const std::string path_;
  SnapshotFiles snapshots_;
  std::optional<Lmdb> database_;
  wal::Items write_ahead_;
  std::optional<repair::Repair> repair_;
};

// Moves aside the snapshots that the start has done without, so that the next start does not count
// their damage again.
void give_up_damaged_snapshots(const DataDirectory& directory, const OpenedLogStore& opened);

// Deletes the files that a repair has moved aside. Requires: the end of the log is known.
Result<void> remove_damaged_files(const std::string& directory);

}  // namespace anchor::io
