#include "sim/world/disk.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/random.h"
#include "core/storage/recovery.h"
#include "sim/world/round_trip_check.h"

namespace anchor::sim {
namespace {

bool may_change_stable_state(const raft::PersistBatch& batch) {
  return batch.hard_state || batch.features || batch.contradicted.has_value() || batch.members;
}

bool needs_database(const raft::PersistBatch& batch) {
  return may_change_stable_state(batch) || batch.truncate_from || batch.compact_to ||
         batch.resets_log || batch.rewrites_log || batch.renews_small_files || batch.shrink;
}

// Requires: `bytes` is not empty.
Bytes with_flipped_bit(const Bytes& bytes, std::uint64_t place) {
  const std::uint64_t bit = mix64(place) % (8 * bytes.size());
  std::string text(bytes.text());
  text[bit / 8] = static_cast<char>(text[bit / 8] ^ 1 << bit % 8);
  return Bytes::copy_of(text);
}

}  // namespace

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
  renew_second_copy();
}

Disk::Disk(codec::StableState stable, const raft::Configuration& members)
    : Disk(std::move(stable), std::vector<raft::Entry>()) {
  image_.membership = codec::encode_membership(image_.stable.cluster_id, members);
}

void Disk::begin() {
  ANCHOR_ASSERT(idle_with_work());
  writing_.swap(waiting_);
}

// As in io::LogStore: a commit to the write-ahead file is one sync, and one to LMDB two. The latter
// first ends the former's commits with a barrier. The second copy of the hard state is one more.
DiskEffort Disk::effort(bool syncs_slowly) const {
  constexpr std::uint64_t kHalfFileBytes = 2 << 20;
  constexpr std::uint64_t kLargeCommitBytes = 64 << 10;
  constexpr std::uint64_t kLargeEntryBytes = 2 << 10;
  std::uint64_t bytes = 0;
  std::uint64_t entries = 0;
  for (const raft::PersistBatch& batch : writing_) {
    entries += batch.entries.size();
    for (const raft::Entry& entry : batch.entries) bytes += raft::entry_bytes(entry);
  }
  const bool large =
      bytes >= kHalfFileBytes ||
      (!syncs_slowly && bytes >= std::max(kLargeCommitBytes, entries * kLargeEntryBytes));
  if (!large && std::ranges::none_of(writing_, needs_database)) return {1, bytes};
  const bool barrier = before_last_commit_.has_value();
  const bool copy = std::ranges::any_of(writing_, may_change_stable_state);
  return {2 + std::uint64_t{barrier} + std::uint64_t{copy}, bytes};
}

raft::WriteId Disk::complete(const std::function<void(const raft::PersistBatch&)>& before) {
  ANCHOR_ASSERT(busy());
  note_commit();
  for (const raft::PersistBatch& batch : writing_) {
    if (before) before(batch);
    write(batch);
  }
  if (std::ranges::any_of(writing_, may_change_stable_state)) store_second_copy();
  if (std::ranges::any_of(writing_, &raft::PersistBatch::renews_small_files)) renew_second_copy();
  const raft::WriteId newest = writing_.back().id;
  writing_.clear();
  return newest;
}

std::vector<SnapshotDisk::Done> Disk::step_snapshots() {
  auto done = snapshots_.step();
  image_.snapshot = snapshots_.newest();
  const auto replaces = [&](const SnapshotDisk::Done& each) {
    const auto* saved = std::get_if<SnapshotSaved>(&each);
    return image_.snapshot.index > decayed_index_ ||
           (saved != nullptr && saved->file.position.index == decayed_index_);
  };
  if (decay_ && decay_->part == Decay::Part::kSnapshot && std::ranges::any_of(done, replaces))
    decay_.reset();
  return done;
}

void Disk::vanish(Vanishing what) {
  files_ = Files::kUnwritable;
  decay_ = {what == Vanishing::kSnapshots ? Decay::Part::kSnapshot : Decay::Part::kDatabase,
            Decay::Harm::kDeleted};
  decayed_index_ = what == Vanishing::kLog ? raft::Index() : image_.snapshot.index;
  if (what != Vanishing::kLog) snapshots_.vanish();
}

void Disk::write_log_again() {
  files_ = Files::kWritable;
  decay_.reset();
  if (decayed_index_ > raft::Index()) decay_ = {Decay::Part::kSnapshot, Decay::Harm::kDeleted};
}

Disk Disk::durable_copy() const {
  return {image_, snapshots_.durable_copy()};
}

void Disk::crash(Surviving surviving, bool power_lost, const VirtualFiles::Choose& choose) {
  if (std::exchange(files_, Files::kPresent) == Files::kUnwritable) writing_.clear();
  if (surviving == Surviving::kEverything && busy()) complete();
  if (surviving == Surviving::kDatabase && busy()) {
    note_commit();
    for (const raft::PersistBatch& batch : writing_) write(batch);
  }
  writing_.clear();
  waiting_.clear();
  snapshots_.crash(power_lost, choose);
}

// --- Damage -------------------------------------------------------------------------------------

// Compactions count as writes to the database, because this disk begins to remove records at once.
void Disk::note_commit() {
  before_last_commit_.reset();
  if (std::ranges::any_of(writing_, needs_database)) return;
  before_last_commit_ = {image_.last_record(), image_.commit_index, image_.commit_index_bytes};
  if (std::ranges::any_of(writing_,
                          [](const auto& each) { return each.member_records.has_value(); }))
    before_last_commit_->member_records = image_.member_records;
}

std::optional<raft::Index> Disk::doubted_end() const {
  if (!decay_ || !decay_->is_of_commit()) return std::nullopt;
  return decay_->part == Decay::Part::kLastCommit ? before_last_commit_->last_record
                                                  : image_.last_record();
}

std::optional<raft::LogPosition> Disk::damaged_commit() const {
  if (!decay_ || decay_->part != Decay::Part::kLastCommit ||
      decay_->harm != Decay::Harm::kFlipped ||
      !kv::level_has(image_.features.level, kv::Capability::kStampedSectors))
    return std::nullopt;
  const raft::Index last = image_.last_record();
  if (last == before_last_commit_->last_record) return raft::LogPosition();
  return raft::LogPosition{last, image_.term_at(last).value_or(raft::Term())};
}

bool Disk::awaits_commit() const {
  const std::optional<raft::LogPosition> end = damaged_commit();
  return end && end->index > raft::Index() && end->term == image_.stable.hard_state.term;
}

raft::Index Disk::hole() const {
  const bool is_of_log = decay_ && (decay_->part == Decay::Part::kRecord || decay_->is_of_commit());
  return is_of_log ? decayed_index_ : raft::Index();
}

bool Disk::can_rot(const Decay& decay) const {
  const raft::Index end = doubted_end().value_or(image_.last_record());
  const bool has_record = decay.part == Decay::Part::kRecord &&
                          decay.place + std::max(image_.base, compact_to_).value() < end.value();
  if (doubted_end())
    return has_record && decay.harm == Decay::Harm::kFlipped && hole() == raft::Index();
  if (damage() || files_ != Files::kPresent) return false;
  if (decay.is_of_commit()) return decay.part == Decay::Part::kTornCommit || before_last_commit_;
  const bool swaps = decay.harm == Decay::Harm::kSwapped;
  if (decay.part == Decay::Part::kRecord) return !swaps && has_record;
  // A snapshot that the log does not reach yet is like a last write: its loss is not noticed.
  return decay.part != Decay::Part::kSnapshot ||
         (!swaps && image_.snapshot.index > raft::Index() && !snapshots_.busy() &&
          image_.continues_snapshot() && image_.snapshot.index <= image_.last_record());
}

void Disk::rot(const Decay& decay, const DiskImage& other) {
  if (const auto end = doubted_end()) {
    decayed_index_ = raft::Index(end->value() - decay.place);
    return;
  }
  decay_ = decay;
  if (decay.is_of_commit()) decayed_index_ = {};
  foreign_state_ = other.stable_bytes;
  if (decay.part == Decay::Part::kRecord) {
    decayed_index_ = raft::Index(image_.last_record().value() - decay.place);
  } else if (decay.part == Decay::Part::kSnapshot) {
    decayed_index_ = image_.snapshot.index;
    snapshots_.rot(decay);
  } else if (decay.part == Decay::Part::kHardState) {
    Bytes& file = image_.hard_state_file;
    // The header, or the start of a slot: most other bytes are padding.
    const std::size_t at = decay.place % 3 * (file.size() / 3);
    std::string text(file.text());
    text.replace(at, 16, with_flipped_bit(file.slice(at, 16), decay.place).text());
    const std::array harmed{Bytes::copy_of(text), file.slice(0, decay.place % file.size()), Bytes(),
                            other.hard_state_file};
    file = harmed.at(static_cast<std::size_t>(decay.harm));
  }
}

std::optional<raft::DiskDamage> Disk::damage() const {
  using Part = raft::DiskDamage::Part;
  constexpr std::array kParts{Part::kRecord, Part::kSnapshot, Part::kSmallFiles, Part::kDatabase};
  if (!decay_ || (decay_->part == Decay::Part::kRecord && decayed_index_ <= compact_to_))
    return std::nullopt;
  if (decay_->is_of_commit()) return raft::DiskDamage{Part::kSmallFiles};
  return raft::DiskDamage{kParts.at(static_cast<std::size_t>(decay_->part)), decayed_index_};
}

std::vector<raft::Entry> Disk::read_entries(raft::Index first, raft::Index last) const {
  std::vector<raft::Entry> entries;
  for (raft::Index index = first; index <= last; ++index) {
    std::optional<raft::Entry> entry = image_.entry_at(index);
    if (!entry || index == hole()) break;
    entries.push_back(*std::move(entry));
  }
  return entries;
}

// --- Starting -----------------------------------------------------------------------------------

storage::StoredMember Disk::stored() const {
  storage::StoredMember stored{.stable_state = image_.stable_bytes,
                               .hard_state_file = image_.hard_state_file,
                               .membership = image_.membership,
                               .member_records = codec::encode_member_records(
                                   image_.stable.cluster_id, image_.member_records),
                               .commit_index = image_.commit_index_bytes,
                               .contradicted = image_.contradicted,
                               .features = image_.features,
                               .discarded_index = image_.discarded,
                               .expected_id = image_.stable.self.id};
  check_round_trip(image_.member_records,
                   codec::decode_member_records(image_.stable.cluster_id, *stored.member_records),
                   "the records of the members");
  stored.last_commit_torn = doubted_end().has_value();
  stored.damaged_commit = damaged_commit();
  if (decay_ && decay_->part == Decay::Part::kLastCommit) {
    stored.commit_index = before_last_commit_->commit_index_bytes;
    if (const auto& records = before_last_commit_->member_records)
      stored.member_records = codec::encode_member_records(image_.stable.cluster_id, *records);
  }
  if (!decay_ || decay_->part != Decay::Part::kDatabase) {
    add_records(stored);
  } else if (decay_->harm == Decay::Harm::kSwapped) {
    stored.stable_state = foreign_state_;
  } else {
    stored.database_damage = "the database is damaged";
  }
  return stored;
}

Result<storage::Salvaged> Disk::salvage() {
  storage::StoredMember found = stored();
  ANCHOR_ASSERT(repair::add_fetched(found, snapshots_.files()).has_value());
  return storage::salvage(std::move(found), snapshots_.files());
}

void Disk::add_records(storage::StoredMember& stored) const {
  std::vector<storage::StoredRecord> records;
  records.reserve(image_.records.size());
  const raft::Index last = doubted_end().value_or(image_.last_record());
  for (raft::Index index = std::max(image_.base, image_.discarded).next(); index <= last; ++index) {
    const Bytes& bytes = image_.records[index - image_.base - 1].bytes;
    if (index != hole()) {
      records.push_back({index, bytes});
    } else if (decay_->harm == Decay::Harm::kFlipped || decay_->is_of_commit()) {
      records.push_back({index, with_flipped_bit(bytes, index.value())});
    } else {
      stored.write_ahead_damage = "the write-ahead file is damaged";
      stored.only_gaps = decay_->harm == Decay::Harm::kDeleted && index < image_.last_record();
      if (!stored.only_gaps) break;
    }
  }
  stored.records = storage::records_in_memory(std::move(records));
}

Result<storage::RecoveredMember> Disk::load(std::uint64_t tail_bytes,
                                            const std::optional<repair::Mends>& mends) {
  ANCHOR_ASSERT(!busy() && waiting_.empty());
  compact_to_ = image_.discarded;
  remove_obsolete(image_.records.size());
  storage::StoredMember found = stored();
  if (mends) repair::add_mends(found, *mends);
  if (repair::doubts_last_commit(found))
    return failure("the last commit is incomplete", Error::Kind::kTornCommit);
  auto recovered = storage::recover(found, snapshots_.files(), {.tail_bytes = tail_bytes});
  ANCHOR_ASSERT(recovered || (decay_ && !mends), recovered.error().message);
  return recovered;
}

void Disk::count_start(const storage::RecoveredMember& recovered,
                       const std::optional<repair::Mends>& mends) {
  if (decay_ && decay_->part == Decay::Part::kLastCommit) drop_last_commit();
  decay_.reset();
  before_last_commit_.reset();
  if (mends) write({.id = {}, .compact_to = mends->discarded});
  remove_obsolete(image_.records.size());
  if (mends) append_fetched(*mends);
  if (recovered.raft.commit_index > raft::Index()) store_commit_index(recovered.raft.commit_index);
  if (recovered.records_obsolete)
    write({.id = {}, .compact_to = recovered.raft.base.index, .resets_log = true});
  const std::vector<raft::SnapshotFile>& files = recovered.raft.snapshots;
  image_.snapshot = files.empty() ? raft::LogPosition() : files.back().position;
  if (image_.last() >= dropped_) dropped_ = {};
  snapshots_.found(image_.snapshot);
  image_.stable = storage::stable_state_of(recovered.raft);
  store_stable();
  const auto slot = storage::next_slot_for(image_.hard_state_file, image_.stable);
  image_.next_slot = slot.value_or(storage::kSecondHardStateSlot);
  slot ? store_second_copy() : renew_second_copy();
  ANCHOR_ASSERT(repair::remove_fetched(snapshots_.files()).has_value());
}

void Disk::drop_last_commit() {
  const Newest& before = *before_last_commit_;
  dropped_ = std::max(dropped_, image_.last_record());
  image_.records.resize(before.last_record - image_.base);
  image_.commit_index = before.commit_index;
  image_.commit_index_bytes = before.commit_index_bytes;
  if (before.member_records) image_.member_records = *before.member_records;
}

void Disk::append_fetched(const repair::Mends& mends) {
  // If the first record was lost, the hole may also have covered entries that were compacted.
  while (!image_.records.empty() && image_.base > mends.discarded &&
         mends.records.contains(image_.base)) {
    const Bytes& bytes = mends.records.at(image_.base);
    const auto entry = codec::decode_log_record(image_.stable.cluster_id, image_.base, bytes);
    image_.records.insert(image_.records.begin(), {entry.value().term, bytes});
    image_.base = image_.base.previous();
  }
  for (const auto& [index, bytes] : mends.records) {
    if (index <= std::max(image_.last_record(), mends.discarded)) continue;
    if (image_.records.empty()) image_.base = index.previous();
    write({.id = {},
           .entries = {codec::decode_log_record(image_.stable.cluster_id, index, bytes).value()}});
  }
}

void Disk::give_up_log(const codec::StableState& state) {
  image_ = {};
  image_.stable = state;
  image_.membership = codec::encode_membership(state.cluster_id, *state.notes.members);
  image_.features = state.notes.features;
  compact_to_ = dropped_ = {};
  decay_.reset();
  store_stable();
  renew_second_copy();
}

// --- Writing ------------------------------------------------------------------------------------

void Disk::write(const raft::PersistBatch& batch) {
  if (batch.truncate_from && *batch.truncate_from <= image_.last_record()) {
    image_.records.resize(
        *batch.truncate_from > image_.base ? *batch.truncate_from - image_.base - 1 : 0);
  }
  if (batch.compact_to) compact_to_ = std::max(compact_to_, *batch.compact_to);
  if (decay_) {
    const bool removes = batch.truncate_from.value_or(decayed_index_.next()) <= decayed_index_;
    const bool of_record = decay_->part == Decay::Part::kRecord;
    if ((of_record && (removes || batch.resets_log || batch.rewrites_log)) ||
        (decay_->part == Decay::Part::kDatabase && batch.rewrites_log)) {
      decay_.reset();
    }
  }
  if (batch.resets_log || batch.rewrites_log) {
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
  image_.discarded = compact_to_;
  if (batch.commit_index) store_commit_index(*batch.commit_index);
  if (may_change_stable_state(batch)) {
    image_.stable.update(batch);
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

void Disk::store_commit_index(raft::Index index) {
  image_.commit_index = index;
  image_.commit_index_bytes = storage::encode_commit_index(image_.stable.cluster_id, index);
}

void Disk::store_stable() {
  image_.stable_bytes = codec::encode_stable_state(image_.stable);
  codec::StableState expected = image_.stable;
  expected.hard_state.may_be_copy &= expected.notes.kept();  // it is one of the notes
  check_round_trip(expected, codec::decode_stable_state(image_.stable_bytes), "a hard state");
}

void Disk::renew_second_copy() {
  image_.hard_state_file = storage::new_hard_state_file(image_.stable);
  image_.next_slot = storage::kSecondHardStateSlot;
  if (decay_ && decay_->part == Decay::Part::kHardState) decay_.reset();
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
