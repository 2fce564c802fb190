#include "core/replica/upkeep/snapshot_schedule.h"

#include <algorithm>
#include <string>
#include <utility>

namespace anchor {
namespace {

// Returns whether the log has an entry that is not applied yet, and that may drop the history or
// change its limits.
bool changes_history_soon(const ReplicaState& replica) {
  const raft::Log& log = replica.raft.log();
  for (raft::Index index = replica.applied_index.next(); index <= log.last().index; ++index) {
    const auto* entry = std::get_if<raft::Command>(&log.at(index).payload);
    if (entry == nullptr) continue;
    const auto command = kv::decode_command(entry->payload);
    if (command && (std::holds_alternative<kv::ChangeSettings>(command->body) ||
                    std::holds_alternative<kv::DropHistory>(command->body)))
      return true;
  }
  return false;
}

// Drops the history through a revision. Below the level of kv::DropHistory, lowering the limit
// `usual` to `lowered` must have that effect.
//
// Waits for pending entries. They may already drop the history, or they may set an operator's new
// limit, which restoring the old limit would undo.
void drop_history(ReplicaState& replica, kv::Revision through, const kv::SettingValue& usual,
                  std::uint64_t lowered) {
  if (changes_history_soon(replica)) return;
  if (replica.store.settings().has(kv::Capability::kDropHistory)) {
    replica.propose(kv::DropHistory{through});
  } else if (replica.propose(kv::ChangeSettings{{{usual.name, lowered}}})) {
    replica.propose(kv::ChangeSettings{{usual}});
  }
}

bool has_long_log(const ReplicaState& replica) {
  return replica.options.long_log_bytes > replica.options.snapshot_bytes;
}

// Returns the space that entries take on the disk, where each large one gets whole pages.
std::uint64_t stored_bytes(std::uint64_t count, std::uint64_t bytes, std::uint64_t page_bytes) {
  const std::uint64_t each = bytes / std::max<std::uint64_t>(count, 1);
  return each < page_bytes / 2 ? bytes : count * (each / page_bytes + 1) * page_bytes;
}

// Returns whether dropping the history would relieve a shortage.
bool history_is_in_the_way(const ReplicaState& replica) {
  const std::uint64_t data_bytes = replica.store.stored_bytes();
  const std::uint64_t history_bytes = replica.store.snapshot_bytes() - data_bytes;
  if (history_bytes < replica.options.dropped_history_bytes) return false;
  if (replica.policy.admission().quorum_short_of_memory()) return true;
  // Each drop ends the watches that lag, so it must free a share of the memory worth having.
  if (replica.memory_room != MemoryRoom::kAmple && history_bytes >= data_bytes / 16) return true;
  // Dropping less would not be worth a snapshot (SnapshotSchedule::frees_space).
  return replica.policy.admission().quorum_short_of_disk() && history_bytes >= data_bytes / 4;
}

}  // namespace

SnapshotSchedule::SnapshotSchedule(const ReplicaState& replica)
    : bytes_since_snapshot_(replica.raft.log().bytes_between(replica.raft.state().snapshot_index(),
                                                             replica.applied_index)),
      entries_since_snapshot_(replica.applied_index - replica.raft.state().snapshot_index()),
      newest_bytes_(replica.store.snapshot_bytes()),
      largest_bytes_(bytes_since_snapshot_) {
  // The recovered state is newer than the snapshot.
  const auto& files = replica.raft.state().snapshots.all();
  if (entries_since_snapshot_ > 0) newest_bytes_ = files.empty() ? 0 : files.back().size_bytes;
}

void SnapshotSchedule::saved(Instant now) {
  saving_ = false;
  largest_bytes_ = newest_bytes_;
  save_time_ = now - save_begun_;
  resting_since_ = now;
}

void SnapshotSchedule::installed(const kv::Store& store) {
  largest_bytes_ = newest_bytes_ = store.snapshot_bytes();
  bytes_since_snapshot_ = entries_since_snapshot_ = 0;
}

// A leader delays writes at half of the limit. That leaves room for the entries that arrive while
// the snapshot is saved. The older snapshot goes first, so that the disk never holds three.
void SnapshotSchedule::set_limits(ReplicaState& replica) {
  // Without snapshots the log cannot be cut, and the raise or a verdict must find room in it.
  if (replica.awaits_raise() || replica.raft.state().trust.no_majority())
    return replica.raft.set_extra_log_bytes(UINT64_MAX / 4);
  if (!has_long_log(replica)) return replica.raft.set_extra_log_bytes(0);
  largest_bytes_ = std::max(largest_bytes_, replica.store.snapshot_bytes());
  replica.raft.set_extra_log_bytes(std::min(largest_bytes_, replica.options.long_log_bytes) / 2 *
                                   7);
  replica.raft.keep_one_snapshot(saving_ && newest_bytes_ > replica.options.snapshot_bytes);
}

bool SnapshotSchedule::log_is_long_enough(const ReplicaState& replica) const {
  const ReplicaOptions& options = replica.options;
  if (bytes_since_snapshot_ < options.snapshot_bytes) return false;
  if (!has_long_log(replica) || is_cheap(replica)) return true;
  // The time that a start needs for each of these, beside their bytes, as a number of bytes.
  constexpr std::uint64_t kEntryCost = 1024;
  constexpr std::uint64_t kChangeCost = 1024;
  constexpr std::uint64_t kKeyCost = 256;
  // The log's cost as a percentage of the snapshot's. It varies, so that servers take turns.
  constexpr std::uint64_t kLeastPercent = 110;
  constexpr std::uint64_t kMostPercent = 130;
  const kv::Store& store = replica.store;
  const std::uint64_t bytes = store.snapshot_bytes();
  if (bytes_since_snapshot_ >= std::min(options.long_log_bytes, bytes * kMostPercent / 100)) {
    return true;
  }
  if (stored_bytes(entries_since_snapshot_, bytes_since_snapshot_, options.log_page_bytes) >=
      bytes / 2 * 3)
    return true;
  const std::uint64_t random = mix64(options.seed ^ replica.raft.state().snapshot_index().value());
  const std::uint64_t percent = kLeastPercent + random % (kMostPercent - kLeastPercent);
  const std::uint64_t loading =
      bytes + kChangeCost * store.history().size() + kKeyCost * store.tree().size();
  return bytes_since_snapshot_ + kEntryCost * entries_since_snapshot_ >= loading * percent / 100;
}

// At the full rate of writes, the log reaches its usual size sooner, so no more bytes are written.
bool SnapshotSchedule::is_cheap(const ReplicaState& replica) const {
  constexpr Duration kLeastRest = 30s;
  const std::uint64_t bytes = replica.store.snapshot_bytes();
  // The first save measures the time. If it came late, the log's file would keep that size.
  const Duration save_time = save_time_.value_or(Duration());
  const Duration rested = replica.now - *resting_since_;
  // The wait grows with the log, so it ends only if that grows by less than a quarter in each rest.
  const auto quarters = static_cast<std::int64_t>(4 * bytes_since_snapshot_ / (bytes + 1));
  // Right after a compaction, the snapshot is smallest, and the save holds no history that
  // is about to be dropped. So if clients compact, the save waits for that during another quarter.
  const bool awaits_compaction =
      compaction_ != kv::Revision() && compaction_ == replica.store.compaction();
  return quarters > (awaits_compaction ? 1 : 0) &&
         rested >= std::max(kLeastRest, 10 * quarters * save_time);
}

// No format that this version writes holds a state below kv::kLowestLevel.
std::optional<SnapshotSave> SnapshotSchedule::take_due(ReplicaState& replica) {
  if (!resting_since_) resting_since_ = replica.now;
  if (!replica.serves() || replica.awaits_raise()) return std::nullopt;
  if (std::exchange(retries_, false)) return state_to_save(replica);
  // Before the first entry is applied, there is no configuration to save.
  if (saving_ || replica.applied_index == raft::Index()) return std::nullopt;
  const bool requested = std::exchange(requested_, false);
  const bool wanted = replica.raft.take_snapshot_wanted() || requested || frees_space(replica) ||
                      has_shrunk(replica);
  const bool is_due = wanted || log_is_long_enough(replica);
  compaction_ = replica.store.compaction();
  if (!is_due) return std::nullopt;
  saving_ = true;
  return state_to_save(replica);
}

SnapshotSave SnapshotSchedule::state_to_save(const ReplicaState& replica) {
  bytes_since_snapshot_ = entries_since_snapshot_ = 0;
  newest_bytes_ = replica.store.snapshot_bytes();
  save_begun_ = replica.now;
  const raft::Log& log = replica.raft.log();
  return {.position = {replica.applied_index, *log.term_at(replica.applied_index)},
          .configuration = log.configuration_at(replica.applied_index),
          .store = replica.store};
}

// Returns whether a new snapshot would free space on a disk that is nearly full: the log could be
// cut, or the newest snapshot is much larger than the state is now.
bool SnapshotSchedule::frees_space(const ReplicaState& replica) const {
  const raft::State& state = replica.raft.state();
  if (!state.shortage.of_disk()) return false;
  if (bytes_since_snapshot_ > state.options.trailing_bytes) return true;
  return !state.snapshots.empty() && replica.applied_index > state.snapshot_index() &&
         replica.store.snapshot_bytes() < newest_bytes_ / 8 * 7;
}

// Returns whether compression has made the state much smaller than the newest snapshot. Without
// clients' writes, the log might never become long enough for another.
bool SnapshotSchedule::has_shrunk(const ReplicaState& replica) const {
  const std::uint64_t bytes = replica.store.snapshot_bytes();
  return newest_bytes_ > 2 * bytes && newest_bytes_ - bytes > replica.options.snapshot_bytes / 4 &&
         replica.store.plain_snapshot_bytes() > 2 * bytes;
}

// The only other change that a server proposes sets the first settings, while the history is empty.
void HistoryCompaction::applying(const kv::Command& command, const kv::Store& store) {
  const auto* change = std::get_if<kv::ChangeSettings>(&command.body);
  if (change == nullptr) return;
  forget_if_changed(store);
  if (!command.caller.is_server() || change->values.size() != 1 || store.history().size() == 0)
    return;
  const auto& [name, value] = change->values.front();
  for (const kv::Setting& setting : kv::kSettings) {
    const std::uint64_t usual = store.settings().*setting.value;
    if (setting.name == name && name.starts_with("history_") && value < usual)
      lowered_ = Lowered{&setting, usual, value};
  }
}

void HistoryCompaction::forget_if_changed(const kv::Store& store) {
  if (lowered_ && store.settings().*lowered_->setting->value != lowered_->value) lowered_.reset();
}

void HistoryCompaction::advance(ReplicaState& replica) {
  const bool trims = std::exchange(trims_, false);
  forget_if_changed(replica.store);
  if (!replica.raft.is_leader() || !replica.serves()) return;
  if (lowered_) {
    if (changes_history_soon(replica)) return;
    replica.propose(kv::ChangeSettings{{{std::string(lowered_->setting->name), lowered_->usual}}});
    return;
  }
  const kv::Store& store = replica.store;
  if (history_is_in_the_way(replica)) {
    drop_history(replica, store.revision(), {"history_bytes", store.settings().history_bytes}, 0);
  } else if (trims && store.history().compacted() < store.compaction()) {
    drop_history(replica, store.compaction(),
                 {"history_revisions", store.settings().history_revisions},
                 store.revision() - store.compaction());
  }
}

}  // namespace anchor
