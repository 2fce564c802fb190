#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/codec/record_codec.h"
#include "core/kv/store/store.h"
#include "core/raft/types/step.h"
#include "core/storage/log_replay.h"
#include "core/storage/snapshot_directory.h"
#include "core/storage/snapshot_files.h"

namespace anchor::storage {

struct StoredRecord {
  raft::Index index;
  Bytes bytes;
};

// Receives a record. An error ends the reading.
using TakeRecord = std::function<Result<void>(const StoredRecord&)>;
// Reads the records of a log, which may be larger than the memory, one at a time and in the order
// in which they are stored. Returns the first error. May be called repeatedly.
using ReadRecords = std::function<Result<void>(const TakeRecord&)>;

inline ReadRecords records_in_memory(std::vector<StoredRecord> records) {
  return [records = std::move(records)](const TakeRecord& take) -> Result<void> {
    for (const StoredRecord& record : records) {
      TRY(take(record));
    }
    return {};
  };
}

// No incomplete commit (StoredMember::last_commit_torn) had more bytes of entries.
inline constexpr std::uint64_t kTornBytesMost = 4 << 20;

// Stands for the last entry of a commit whose header is damaged.
inline constexpr raft::LogPosition kUnknownCommitEnd{raft::Index(UINT64_MAX),
                                                     raft::Term(UINT64_MAX)};
inline constexpr const char* kLastCommitDamaged = "the last commit in raft.wal is damaged";

// The contents of a member's directory, as read from disk.
struct StoredMember {
  std::optional<Bytes> stable_state;     // from the database
  std::optional<Bytes> hard_state_file;  // the complete file
  // From the database: the members, as this server was told when it joined.
  std::optional<Bytes> membership{};
  std::optional<Bytes> member_records{};
  // From the database. Nullopt if an older release wrote the directory, or nothing was committed
  // yet.
  std::optional<Bytes> commit_index{};
  bool contradicted = false;  // raft::Recovered::contradicted
  raft::FeatureNote features{};
  // Records up to this index were given up for a snapshot. Some may still be stored, but `records`
  // skips them.
  raft::Index discarded_index{};
  // In the database's order, then the write-ahead file's.
  ReadRecords records = records_in_memory({});
  // Says why commits of the write-ahead file may be lost; else empty.
  std::string write_ahead_damage{};
  // That damage has left gaps, but the last record is there.
  bool only_gaps = false;
  // The last commit of the write-ahead file is incomplete: a crash has torn it, or it is damaged.
  bool last_commit_torn = false;
  // Set if that commit was written whole, so that it may have been acknowledged
  // (kv::Capability::kStampedSectors). This is its last entry; zero if it had none.
  std::optional<raft::LogPosition> damaged_commit{};
  // Says why the database cannot be read, so that nothing here comes from it; else empty.
  std::string database_damage{};
  // The server that is being started. It decides between files of different members.
  raft::ServerId expected_id{};
};

// The result of comparing the two copies of the hard state.
struct NewestState {
  codec::StableState state;
  // Says why the database lacks what this member has stored; else empty.
  std::string database_damage{};
  // Says what is wrong with one copy, which the other one replaces; else empty.
  std::string copy_damage{};
};
// Returns an error if a term or a vote that was sent may be lost, or the copies contradict each
// other.
Result<NewestState> newest_state(const StoredMember& stored);

struct RecoveredMember {
  raft::Recovered raft{};
  // The state after the newest snapshot and the released entries.
  kv::Store store{};
  // The newest snapshot replaces the log, which is empty or does not continue it. All records up to
  // it must be given up, and later ones removed, before another is written.
  bool records_obsolete = false;
  std::vector<DamagedSnapshot> damaged_snapshots{};
  std::string copy_damage{};                // as in NewestState
  std::optional<raft::Index> stopped_at{};  // as in LogReplay
};

// Restores the member for its next boot. An error says what is damaged or missing and what the
// operator can do: a member that may have lost entries or a vote must not continue, unless it can
// be repaired (core/repair/damage.h). The returned commit index covers the snapshot. The caller
// must store it together with the boot, because an empty log would not show that snapshot's loss.
Result<RecoveredMember> recover(const StoredMember& stored, SnapshotFiles& snapshots,
                                const LogReplay::Options& replay = {});

// Encode and decode StoredMember::commit_index.
Bytes encode_commit_index(raft::ClusterId cluster_id, raft::Index index);
Result<raft::Index> decode_commit_index(raft::ClusterId cluster_id, const Bytes& record);

// Returns an error that says `what` happened to this member's state and what the operator can do.
std::unexpected<Error> refusal(const std::string& what, Error::Kind kind = Error::Kind::kDamaged);
// Returns the error's message without the advice that refusal() adds.
std::string cause_of(const Error& error);

// Returns the state that both copies must hold before the member sends anything in its new boot.
codec::StableState stable_state_of(const raft::Recovered& recovered);

}  // namespace anchor::storage
