#include "core/replica/upkeep/compression_upkeep.h"

#include <algorithm>
#include <utility>

namespace anchor {
namespace {

// The first values of a cluster are not typical, so training is repeated, ever more rarely.
constexpr std::uint64_t kTrainingBackOff = 4;
constexpr std::uint64_t kLongestTrainingInterval = std::uint64_t{4} << 30;

const kv::Compression::Held* unused_dictionary(const kv::Store& store) {
  for (const kv::Compression::Held& held : store.compression().held()) {
    if (store.compression().is_unused(held, store.history().compacted())) return &held;
  }
  return nullptr;
}

// A write that was in flight during a pass may have brought such values.
bool has_values_of_retired(const kv::Compression& compression) {
  return std::ranges::any_of(compression.held(), [&](const kv::Compression::Held& held) {
    return held.items > 0 && compression.is_retired(held.dictionary->number());
  });
}

// Every member must hold the expanded values, not only a quorum.
bool all_have_memory(const ReplicaState& replica) {
  const auto* leader = std::get_if<raft::Leader>(&replica.raft.role());
  if (leader == nullptr || replica.memory_room != MemoryRoom::kAmple ||
      replica.policy.admission().quorum_short_of_memory() ||
      replica.store.stored_bytes() > replica.smallest_memory.holds_bytes)
    return false;
  return std::ranges::none_of(leader->followers, [&](const auto& each) {
    return each.second.health.short_of_memory && each.second.answers(replica.now);
  });
}

kv::Expansion allowed_expansion(const ReplicaState& replica) {
  if (!all_have_memory(replica)) return kv::Expansion::kNone;
  const kv::Store& store = replica.store;
  const bool waits = store.settings().compresses() && store.compression().in_the_way() != nullptr;
  return waits ? kv::Expansion::kLeast : kv::Expansion::kAsNeeded;
}

// A value that was deleted during the job must not enter the log again, perhaps after a purge.
kv::Command without_outdated_values(kv::Command command, const kv::Store& store) {
  if (auto* pass = std::get_if<kv::Recompress>(&command.body)) {
    std::erase_if(pass->values, [&](const kv::Recompress::Value& each) {
      const kv::ItemRef item = store.find(each.key);
      return !item || item->mod_revision() != each.mod_revision;
    });
  }
  return command;
}

// The store would refuse a dictionary that was trained before all were retired. Its strings must
// not enter the log either.
bool is_retired_dictionary(const kv::Command& command, const kv::Store& store) {
  const auto* add = std::get_if<kv::AddDictionary>(&command.body);
  return add != nullptr && store.compression().is_retired(add->number);
}

}  // namespace

void CompressionUpkeep::begin(const ReplicaState& replica) {
  leading_ = Leading{.awaited = replica.raft.log().last().index};
}

// Each change of the rules begins a pass, and so does each term: the last leader may not have
// finished its own.
void CompressionUpkeep::follow_rules(const ReplicaState& replica) {
  Leading& leading = *leading_;
  const kv::Store& store = replica.store;
  const kv::Compression& compression = store.compression();
  const bool first = leading.training_interval == 0;
  if (!first && leading.rules == compression.rules()) return;
  leading.rules = compression.rules();
  leading.rules_changed = replica.now;
  leading.pass_from.reset();
  if (compression.current()) leading.pass_from.emplace();
  if (!compression.current()) {
    leading.training_interval = replica.options.training_bytes;
    leading.training_due = 0;
  } else if (first) {
    leading.training_interval = std::max(replica.options.training_bytes, store.size_bytes());
    leading.training_due = store.history().appended_bytes() + leading.training_interval;
  }
}

bool CompressionUpkeep::repeats_pass(const ReplicaState& replica) const {
  const kv::Compression& compression = replica.store.compression();
  if (!has_values_of_retired(compression)) return false;
  const kv::Expansion expansion = allowed_expansion(replica);
  return expansion == kv::Expansion::kAsNeeded ||
         (expansion == kv::Expansion::kLeast && leading_->passed_digest != compression.digest());
}

std::optional<CompressionUpkeep::Due> CompressionUpkeep::due(const ReplicaState& replica) const {
  const kv::Store& store = replica.store;
  if (!leading_ || running_ || replica.applied_index < leading_->awaited ||
      !replica.accepts_writes()) {
    return std::nullopt;
  }
  const kv::Compression& compression = store.compression();
  const Instant at = leading_->pause_ends;
  const bool trains = store.settings().compresses() && compression.has_room() &&
                      store.history().appended_bytes() >= leading_->training_due &&
                      store.size_bytes() >= replica.options.training_bytes;
  const bool passes = leading_->pass_from || repeats_pass(replica);
  if ((trains || passes) && !replica.policy.admission().quorum_short_of_disk() &&
      !replica.writes_delayed_until()) {
    if (trains) return Due{Task::kTrain, at};
    // The old forms of the values must leave the memory as fast as the new ones arrive.
    if (!store.history().is_renewing()) return Due{Task::kRecompress, at};
  }
  if (unused_dictionary(store) == nullptr) return std::nullopt;
  return Due{Task::kDrop, std::max(at, leading_->rules_changed + replica.options.dictionary_grace)};
}

std::optional<Instant> CompressionUpkeep::deadline(const ReplicaState& replica) const {
  const std::optional<Due> next = due(replica);
  return next ? std::optional(std::max(next->at, replica.now)) : std::nullopt;
}

void CompressionUpkeep::advance(ReplicaState& replica) {
  if (!leading_ || running_ || replica.applied_index < leading_->awaited) return;
  follow_rules(replica);
  const std::optional<Due> next = due(replica);
  if (!next || next->at > replica.now) return;
  const kv::Store& store = replica.store;
  if (next->task == Task::kDrop) {
    propose(replica, kv::DropDictionary{unused_dictionary(store)->dictionary->number()});
    return;
  }
  running_ = next->task;
  leading_->awaits_job = true;
  job_ = CompressionJob{store};
  if (next->task == Task::kRecompress) {
    job_->recompress_from = leading_->pass_from.value_or("");
    job_->expansion = allowed_expansion(replica);
    if (!leading_->pass_from) leading_->passed_digest = store.compression().digest();
    if (job_->expansion == kv::Expansion::kNone) leading_->passed_digest.reset();
    return;
  }
  std::uint64_t& interval = leading_->training_interval;
  interval = std::min(kTrainingBackOff * interval, kLongestTrainingInterval);
  leading_->training_due = store.history().appended_bytes() + interval;
}

void CompressionUpkeep::job_done(ReplicaState& replica, const CompressionJobDone& done) {
  const std::optional<Task> task = std::exchange(running_, std::nullopt);
  if (!leading_ || !std::exchange(leading_->awaits_job, false)) return;
  leading_->pause_ends = replica.now + replica.options.compression_pause;
  const bool proposed = !done.command || is_retired_dictionary(*done.command, replica.store) ||
                        propose(replica, without_outdated_values(*done.command, replica.store));
  if (task == Task::kRecompress && proposed) leading_->pass_from = done.next;
  if (task == Task::kTrain && !proposed) leading_->training_due = 0;
}

bool CompressionUpkeep::propose(ReplicaState& replica, const kv::Command& command) {
  leading_->pause_ends = replica.now + replica.options.compression_pause;
  if (!replica.raft.is_leader() || !replica.accepts_writes() || !replica.propose(command))
    return false;
  leading_->awaited = replica.raft.log().last().index;
  return true;
}

}  // namespace anchor
