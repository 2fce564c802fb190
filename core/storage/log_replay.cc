#include "core/storage/log_replay.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "core/kv/store/entry_note.h"

namespace anchor::storage {
namespace {

// Applies an entry, and notes its verdict. Returns false, and has changed nothing, if the verdict
// is that the state differs from the majority's.
bool apply_logged(const std::optional<kv::Command>& command, kv::Store& store,
                  raft::Recovered& recovered) {
  if (!command) return true;
  kv::note_command(*command, store.access());
  const kv::CommandResult result = store.apply(*command);
  // A replica frees the compacted history in its steps, and there are none yet.
  store.release_memory(SIZE_MAX);
  const auto* judged = std::get_if<kv::DigestJudged>(&result);
  if (judged == nullptr || judged->verdict == kv::DigestVerdict::kObsolete) return true;
  if (judged->verdict == kv::DigestVerdict::kDiffers) return false;
  recovered.no_majority = judged->verdict == kv::DigestVerdict::kNoMajority;
  return true;
}

}  // namespace

LogReplay::LogReplay(const Options& options, raft::Recovered& recovered, kv::Store& store)
    : options_(options),
      recovered_(recovered),
      store_(store),
      snapshot_index_(recovered.snapshot_index()) {
  last_to_apply_ = recovered.commit_index;
  // The snapshot that will replace a wrong state may be as old as this entry.
  const raft::Index distrusted = recovered.hard_state.distrusted;
  if (distrusted > snapshot_index_)
    last_to_apply_ = std::min(last_to_apply_, distrusted.previous());
  if (options.applies_all) last_to_apply_ = raft::Index(UINT64_MAX);
}

void LogReplay::add(raft::Entry entry) {
  tail_bytes_ += raft::entry_bytes(entry);
  tail_.push_back(std::move(entry));
  while (tail_bytes_ > options_.tail_bytes && release_oldest()) {
  }
}

bool LogReplay::release_oldest() {
  const raft::Entry& entry = tail_.front();
  if (entry.index > last_to_apply_) return false;
  const ReplayStop& stop = options_.stop;
  const bool stops = (stop.before && entry.index >= *stop.before) ||
                     (stop.revision && store_.revision() >= *stop.revision);
  if (entry.index > snapshot_index_ && stops && !stopped_at_) stopped_at_ = entry.index;
  if (entry.index > snapshot_index_ && !stops && !replay_oldest() && !options_.applies_all) {
    // The replica must apply this entry itself, to act on the verdict.
    last_to_apply_ = entry.index.previous();
    return false;
  }
  if (!recovered_.released) recovered_.released = recovered_.take_outline();
  recovered_.released->extend(entry);
  tail_bytes_ -= raft::entry_bytes(entry);
  tail_.pop_front();
  if (!decoded_.empty()) decoded_.pop_front();
  return true;
}

// Like apply_logged(), but a crash names the entry.
bool LogReplay::replay_oldest() {
  if (decoded_.empty()) decode_ahead();
  kv::note_entry(tail_.front().index.value());
  const bool applied = apply_logged(decoded_.front(), store_, recovered_);
  kv::end_entry_note();
  return applied;
}

// Hashing takes a third of a start's time if each value is hashed alone.
void LogReplay::decode_ahead() {
  kv::ValueHasher hasher;
  for (const raft::Entry& entry : tail_ | std::views::take(4 * kHashLanes)) {
    if (options_.stop.before && entry.index >= *options_.stop.before) break;
    std::optional<kv::Command>& command = decoded_.emplace_back();
    kv::note_entry(entry.index.value());
    if (const auto* logged = std::get_if<raft::Command>(&entry.payload))
      command = kv::command_to_apply(logged->payload, entry.term.value());
    if (command) kv::hash_plain_values(command->body, hasher);
  }
  hasher.finish();
}

void LogReplay::finish() {
  recovered_.entries.assign(std::move_iterator(tail_.begin()), std::move_iterator(tail_.end()));
}

}  // namespace anchor::storage
