#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/codec/record_codec.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"
#include "core/raft/types/step.h"
#include "core/raft/upkeep/mending.h"
#include "core/repair/damage.h"
#include "core/storage/hard_state_file.h"
#include "core/storage/recovery.h"
#include "core/storage/salvage.h"
#include "sim/world/decay.h"
#include "sim/world/snapshot_disk.h"

namespace anchor::sim {

// What a crash leaves: the records as bytes, and decoded values for the checkers. It does not show
// a Decay of the database or of a snapshot.
struct DiskImage {
  struct Record {
    raft::Term term;
    Bytes bytes;
  };
  codec::StableState stable;
  Bytes stable_bytes;
  // Set only if the server joined an existing cluster.
  std::optional<Bytes> membership;
  std::vector<raft::MemberRecord> member_records;
  bool contradicted = false;
  raft::FeatureNote features;
  // The second copy of the hard state, written after the transaction
  // (core/storage/hard_state_file.h).
  Bytes hard_state_file;
  storage::HardStateSlot next_slot;
  // The stored commit index, encoded and decoded.
  std::optional<Bytes> commit_index_bytes;
  raft::Index commit_index;
  // The records start after this index.
  raft::Index base;
  std::vector<Record> records;
  // The records up to this index are obsolete.
  raft::Index discarded;
  // The newest durable snapshot. It replaces all entries up to its position.
  raft::LogPosition snapshot;

  // Returns the index of the last record.
  raft::Index last_record() const { return base + records.size(); }
  raft::Index last() const { return std::max(last_record(), snapshot.index); }
  bool covers(raft::Index index) const { return index <= snapshot.index; }
  // Return the term or the entry of the record at `index`; nullopt if there is no such record.
  std::optional<raft::Term> term_at(raft::Index index) const;
  std::optional<raft::Entry> entry_at(raft::Index index) const;
  // Returns whether the records continue from the snapshot. If not, recovery discards them.
  bool continues_snapshot() const {
    return snapshot.index <= base || term_at(snapshot.index) == snapshot.term;
  }
  // Returns whether the disk has the entry, as a record or within the snapshot. A snapshot covers
  // committed entries only.
  bool holds(raft::LogPosition position) const {
    return covers(position.index) ||
           (continues_snapshot() && term_at(position.index) == position.term);
  }
};

// The part of an unfinished transaction that survives a crash.
enum class Surviving : std::uint8_t { kNothing, kDatabase, kEverything };

// A virtual disk with the store's guarantees. Batches are written in order; those that arrive
// during a transaction form the next one. After a crash a transaction is there completely or not at
// all. The second copy of the hard state is written after the transaction.
class Disk {
 public:
  // Creates the directory of a member that bootstrapped the cluster.
  Disk(codec::StableState stable, const std::vector<raft::Entry>& entries);
  // Creates the directory of a member that joined the cluster.
  Disk(codec::StableState stable, const raft::Configuration& members);

  const DiskImage& image() const { return image_; }

  void submit(raft::PersistBatch batch) { waiting_.push_back(std::move(batch)); }
  bool busy() const { return !writing_.empty(); }
  bool idle_with_work() const { return writing_.empty() && !waiting_.empty(); }

  // Starts a transaction with all waiting batches. Requires: idle_with_work().
  void begin();
  // Returns what a real server's disk would do for the transaction. Requires: busy().
  DiskEffort effort(bool syncs_slowly) const;
  // Makes the transaction durable and returns the ID of its newest batch. Calls `before` with each
  // batch, when the image contains the earlier ones. Requires: busy().
  raft::WriteId complete(const std::function<void(const raft::PersistBatch&)>& before = nullptr);

  SnapshotDisk& snapshots() { return snapshots_; }
  // Carries out the next operations on snapshots; see SnapshotDisk::step().
  std::vector<SnapshotDisk::Done> step_snapshots();

  // How far the running process is with files that have vanished.
  enum class Files : std::uint8_t { kPresent, kUnwritable, kWritable };
  Files files() const { return files_; }
  // Requires: these parts can rot.
  void vanish(Vanishing what);
  // Creates the folders, and copies the log from its open file.
  void write_log_again();
  void files_are_back() { files_ = Files::kPresent; }

  // Returns a copy of the durable data, as when a running machine is cloned.
  Disk durable_copy() const;
  // Ends the process. If power is lost, unsynced data of the snapshot files may be lost too.
  void crash(Surviving surviving, bool power_lost, const VirtualFiles::Choose& choose);

  // Damages the disk. `other` is the disk with which a file is swapped. Requires: can_rot().
  void rot(const Decay& decay, const DiskImage& other);
  // Returns whether the part exists, and the disk has no other damage. An incomplete commit may be
  // joined by a flipped bit in an earlier record.
  bool can_rot(const Decay& decay) const;
  // Returns what a scrub would find, and a start would have to repair; nullopt if there is nothing.
  std::optional<raft::DiskDamage> damage() const;
  // Returns whether the damage is to a record and all later ones.
  bool loses_end() const {
    return decay_ &&
           (decay_->harm == Decay::Harm::kCut ||
            (decay_->harm == Decay::Harm::kDeleted && decayed_index_ == image_.last_record()));
  }
  // Returns the last record before an incomplete commit; nullopt if there is no such commit.
  std::optional<raft::Index> doubted_end() const;
  // Returns storage::StoredMember::damaged_commit.
  std::optional<raft::LogPosition> damaged_commit() const;
  // Returns whether that commit may have helped to commit an entry, so that no time limit applies.
  bool awaits_commit() const;
  // Returns the damaged record; zero if there is none.
  raft::Index hole() const;
  // Returns the entries from `first` to `last`, up to the first that is missing or damaged.
  std::vector<raft::Entry> read_entries(raft::Index first, raft::Index last) const;

  // Recovers with the store's code. After an error, the disk needs a repair.
  Result<storage::RecoveredMember> load(std::uint64_t tail_bytes,
                                        const std::optional<repair::Mends>& mends = {});
  // Starts a new boot, which is durable on return. Takes the result of load(), and its mends.
  void count_start(const storage::RecoveredMember& recovered,
                   const std::optional<repair::Mends>& mends = {});
  Result<repair::Damage> examine() { return repair::examine(stored(), snapshots_.files()); }
  Result<storage::Salvaged> salvage();
  // Whether the last start had --force-new-cluster.
  bool was_forced() const { return was_forced_; }
  void set_forced(bool forced) { was_forced_ = forced; }
  // Stands for the file commit-unconfirmed, with which a start doubts the end of its log again.
  bool is_unconfirmed() const { return is_unconfirmed_; }
  void set_unconfirmed(bool unconfirmed) { is_unconfirmed_ = unconfirmed; }
  // Returns the last entry of damaged commits that starts have gone without, until a start has a
  // log as long; else zero.
  raft::Index dropped() const { return dropped_; }
  // Replaces the database by an empty one (repair::Shortened).
  void give_up_log(const codec::StableState& state);

 private:
  // The part of an image that a commit to the write-ahead file can change.
  struct Newest {
    raft::Index last_record;
    raft::Index commit_index;
    std::optional<Bytes> commit_index_bytes;
    std::optional<std::vector<raft::MemberRecord>> member_records{};  // if it does change them
  };

  Disk(DiskImage image, SnapshotDisk snapshots)
      : image_(std::move(image)), snapshots_(std::move(snapshots)) {}

  storage::StoredMember stored() const;
  void add_records(storage::StoredMember& stored) const;
  void note_commit();
  void drop_last_commit();
  void append_fetched(const repair::Mends& mends);
  void write(const raft::PersistBatch& batch);
  void renew_second_copy();
  void remove_obsolete(std::size_t most);
  void store_commit_index(raft::Index index);
  void store_stable();
  void store_second_copy();

  DiskImage image_;
  // The damage, and the index of its record or snapshot.
  std::optional<Decay> decay_;
  raft::Index decayed_index_;
  // Nullopt unless the last commit went to the write-ahead file.
  std::optional<Newest> before_last_commit_;
  raft::Index dropped_;
  bool was_forced_ = false;
  bool is_unconfirmed_ = false;
  Bytes foreign_state_;  // of a swapped database
  // Obsolete records up to this index are being removed.
  raft::Index compact_to_;
  Files files_ = Files::kPresent;
  SnapshotDisk snapshots_;
  std::vector<raft::PersistBatch> waiting_;
  std::vector<raft::PersistBatch> writing_;
};

}  // namespace anchor::sim
