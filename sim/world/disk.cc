#include "sim/world/disk.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/storage/recovery.h"

namespace anchor::sim {

std::optional<raft::Term> DiskImage::term_at(raft::Index index) const {
  if (index <= base || index > last_record()) return std::nullopt;
  return records[index - base - 1].term;
}

std::optional<raft::Entry> DiskImage::entry_at(raft::Index index) const {
  if (!term_at(index)) return std::nullopt;
  return codec::decode_log_record(stable.cluster_id, index, records[index - base - 1].bytes)
      .value();
}

Disk::Disk(codec::StableState stable, const std::vector<raft::Entry>& entries)
    : snapshots_(stable.cluster_id) {
  image_.stable = std::move(stable);
  write({.id = {}, .entries = entries});
  store_stable();
  image_.hard_state_file = storage::new_hard_state_file(image_.stable);
  image_.next_slot = storage::kSecondHardStateSlot;
}

Disk::Disk(codec::StableState stable, const raft::Configuration& members)
    : Disk(std::move(stable), std::vector<raft::Entry>()) {
  image_.membership = codec::encode_membership(image_.stable.cluster_id, members);
}

void Disk::begin() {
  ANCHOR_ASSERT(idle_with_work());
  writing_.swap(waiting_);
}

raft::WriteId Disk::complete(const std::function<void(const raft::PersistBatch&)>& before) {
  ANCHOR_ASSERT(busy());
  for (const raft::PersistBatch& batch : writing_) {
    if (before) before(batch);
    write(batch);
  }
  const auto changes = [](const raft::PersistBatch& batch) { return batch.hard_state.has_value(); };
  if (std::ranges::any_of(writing_, changes)) store_second_copy();
  const raft::WriteId newest = writing_.back().id;
  writing_.clear();
  return newest;
}

std::vector<SnapshotDisk::Done> Disk::step_snapshots() {
  auto done = snapshots_.step();
  image_.snapshot = snapshots_.newest();
  return done;
}

Disk Disk::durable_copy() const {
  return {image_, snapshots_.durable_copy()};
}

void Disk::crash(Surviving surviving, bool power_lost, const VirtualFiles::Choose& choose) {
  if (surviving == Surviving::kEverything && busy()) complete();
  if (surviving == Surviving::kDatabase) {
    for (const raft::PersistBatch& batch : writing_) write(batch);
  }
  writing_.clear();
  waiting_.clear();
  snapshots_.crash(power_lost, choose);
}

storage::RecoveredMember Disk::boot(std::uint64_t tail_bytes) {
  ANCHOR_ASSERT(!busy() && waiting_.empty());
  storage::StoredMember stored{.stable_state = image_.stable_bytes,
                               .hard_state_file = image_.hard_state_file,
                               .membership = image_.membership,
                               .member_records = codec::encode_member_records(
                                   image_.stable.cluster_id, image_.member_records),
                               .commit_index = image_.commit_index_bytes,
                               .contradicted = image_.contradicted,
                               .features = image_.features,
                               .discarded_index = image_.discarded};
  compact_to_ = image_.discarded;
  remove_obsolete(image_.records.size());
  std::vector<storage::StoredRecord> records;
  records.reserve(image_.records.size());
  for (const DiskImage::Record& record : image_.records) {
    records.push_back({image_.base + (records.size() + 1), record.bytes});
  }
  stored.records = storage::records_in_memory(std::move(records));
  auto recovered = storage::recover(stored, snapshots_.files(), {.tail_bytes = tail_bytes});
  ANCHOR_ASSERT(recovered.has_value(), recovered.error().message);
  const auto file = storage::read_hard_state_file(image_.hard_state_file);
  ANCHOR_ASSERT(file.has_value());
  image_.next_slot = file->next;
  if (recovered->records_obsolete || image_.records.empty()) {
    image_.records.clear();
    image_.base = recovered->raft.base.index;
  }
  if (!recovered->raft.snapshots.empty()) {
    snapshots_.found(recovered->raft.snapshots.back().position);
    image_.snapshot = snapshots_.newest();
  }
  image_.stable = storage::stable_state_of(recovered->raft);
  store_stable();
  store_second_copy();
  return std::move(*recovered);
}

void Disk::write(const raft::PersistBatch& batch) {
  if (batch.truncate_from && *batch.truncate_from <= image_.last_record()) {
    image_.records.resize(
        *batch.truncate_from > image_.base ? *batch.truncate_from - image_.base - 1 : 0);
  }
  if (batch.compact_to) compact_to_ = std::max(compact_to_, *batch.compact_to);
  if (batch.resets_log) {
    image_.records.clear();
    image_.base = compact_to_;
  }
  for (const raft::Entry& entry : batch.entries) {
    ANCHOR_ASSERT(entry.index == image_.last_record().next(), "a batch continues the log");
    image_.records.push_back(
        {entry.term, codec::encode_log_record(image_.stable.cluster_id, entry)});
  }
  remove_obsolete(1 + batch.entries.size());
  if (batch.member_records) image_.member_records = *batch.member_records;
  if (batch.contradicted) image_.contradicted = *batch.contradicted;
  if (batch.features) image_.features = *batch.features;
  if (kv::level_has(image_.features.level, kv::Capability::kLongLog))
    image_.discarded = compact_to_;
  if (batch.commit_index) {
    image_.commit_index = *batch.commit_index;
    image_.commit_index_bytes =
        storage::encode_commit_index(image_.stable.cluster_id, image_.commit_index);
  }
  if (batch.hard_state) {
    image_.stable.hard_state = *batch.hard_state;
    store_stable();
  }
}

// Removes obsolete records in steps, as the store does. The steps are small here.
void Disk::remove_obsolete(std::size_t most) {
  if (compact_to_ <= image_.base) return;
  const auto gone = std::min<std::size_t>({compact_to_ - image_.base, most, image_.records.size()});
  image_.records.erase(image_.records.begin(),
                       image_.records.begin() + static_cast<std::ptrdiff_t>(gone));
  image_.base = image_.base + gone;
}

void Disk::store_stable() {
  image_.stable_bytes = codec::encode_stable_state(image_.stable);
}

void Disk::store_second_copy() {
  const storage::HardStateWrite write =
      storage::write_hard_state_slot(image_.next_slot, image_.stable);
  Buffer file =
      Buffer::zeroed(std::max(image_.hard_state_file.size(), write.offset + write.bytes.size()));
  std::ranges::copy(image_.hard_state_file.view(), file.data());
  std::ranges::copy(write.bytes.view(), file.data() + write.offset);
  image_.hard_state_file = std::move(file).freeze();
  image_.next_slot = image_.next_slot.next();
}

}  // namespace anchor::sim
