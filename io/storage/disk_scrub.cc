#include "io/storage/disk_scrub.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "core/codec/frame.h"
#include "io/storage/log_database.h"

namespace anchor::io {
namespace {

using Part = raft::DiskDamage::Part;

bool is_intact_in_stable(std::string_view key, ByteView value) {
  if (key == db::kWriteAheadKey) return wal::decode_note(value).has_value();
  if (key == db::kContradictedKey) return true;
  if (key == db::kAccessControlKey) return value.size() == sizeof(db::NumberBytes);
  if (key == db::kFormatVersionKey) {
    return value.size() == sizeof(db::NumberBytes) &&
           db::from_big_endian(value) <= kv::kFeatureLevel;
  }
  constexpr std::array kFrames{db::kStateKey, db::kMembershipKey, db::kMemberRecordsKey,
                               db::kCommitIndexKey, db::kDiscardedKey};
  return std::ranges::count(kFrames, key) > 0 && codec::open_frame(Bytes::copy_of(value));
}

}  // namespace

DiskScrub::DiskScrub(const LogStore& store, const SnapshotFiles& files, Plan plan)
    : store_(store), files_(files.of_the_same_directory()), plan_(std::move(plan)) {
  database_.first_wanted_key = as_text(db::to_big_endian(plan_.first_entry.value()));
  database_.take = std::bind_front(&DiskScrub::take_value, this);
}

std::optional<DiskScrub::Finding> DiskScrub::step() {
  std::optional<Finding> finding = stage_ == Stage::kSmallFiles ? scan_small_files()
                                   : stage_ == Stage::kDatabase ? scan_database()
                                                                : scan_snapshot();
  // Without a free descriptor no file can be read, which says nothing about the disk.
  if (finding && !File::open("/", O_PATH)) return std::nullopt;
  return finding;
}

std::optional<DiskScrub::Finding> DiskScrub::scan_small_files() {
  stage_ = Stage::kDatabase;
  std::string damage = store_.check_small_files();
  if (damage.empty()) return std::nullopt;
  return Finding{{Part::kSmallFiles}, std::move(damage)};
}

std::optional<DiskScrub::Finding> DiskScrub::scan_database() {
  constexpr int kAttempts = 3;
  std::string damage;
  for (int attempt = 0; attempt < kAttempts && (attempt == 0 || !damage.empty()); ++attempt) {
    in_values_.reset();
    damage = store_.scan_database(database_);
  }
  if (!damage.empty()) in_values_ = {{Part::kDatabase}, std::move(damage)};
  const bool is_replaced = in_values_ && in_values_->damage.part == Part::kDatabase;
  const bool is_beyond = database_.next_key > as_text(db::to_big_endian(plan_.last_entry.value()));
  if (is_replaced || is_beyond || database_.next_key.empty()) stage_ = Stage::kSnapshots;
  return in_values_;
}

void DiskScrub::take_value(std::string_view bucket, ByteView key, ByteView value) {
  if (in_values_ && in_values_->damage.part == Part::kDatabase) return;
  if (bucket == db::kStable && is_intact_in_stable(as_text(key), value)) return;
  if (bucket != db::kLogs || key.size() != sizeof(db::NumberBytes)) {
    in_values_ = {{Part::kDatabase}, "raft.db has a damaged value or key"};
    return;
  }
  const raft::Index index(db::from_big_endian(key));
  if (codec::decode_log_record(plan_.cluster_id, index, Bytes::copy_of(value))) return;
  in_values_ = {{Part::kRecord, index},
                "entry " + std::to_string(index.value()) + " in raft.db is damaged"};
}

std::optional<DiskScrub::Finding> DiskScrub::scan_snapshot() {
  const raft::LogPosition position = plan_.snapshots.back();
  if (!snapshot_) snapshot_.emplace(files_, plan_.cluster_id, position);
  const std::uint64_t before = snapshot_->read_bytes();
  const auto scanned = snapshot_->step();
  snapshot_bytes_ += snapshot_->read_bytes() - before;
  if (scanned && !*scanned) return std::nullopt;
  snapshot_.reset();
  plan_.snapshots.pop_back();
  const raft::DiskDamage damage{Part::kSnapshot, position.index};
  if (!scanned)
    return Finding{damage, scanned.error().message, scanned.error().kind == Error::Kind::kMissing};
  const auto* damaged = std::get_if<storage::DamagedSnapshot>(&**scanned);
  if (damaged == nullptr) return std::nullopt;
  return Finding{damage, "the snapshot " + damaged->name + " is damaged: " + damaged->reason};
}

}  // namespace anchor::io
