#include "core/storage/log_replay.h"

#include <algorithm>
#include <iterator>
#include <memory>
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
  if (hashed_count_ == 0) await_hashes();
  if (hashed_count_ > 0) {
    decoded_.pop_front();
    --hashed_count_;
  }
  return true;
}

// Like apply_logged(), but a crash names the entry.
bool LogReplay::replay_oldest() {
  if (decoded_.empty()) decode_ahead();
  if (hashed_count_ == 0) {
    await_hashes();
    decode_ahead();
  }
  kv::note_entry(tail_.front().index.value());
  const bool applied = apply_logged(decoded_.front(), store_, recovered_);
  kv::end_entry_note();
  return applied;
}

void LogReplay::await_hashes() {
  if (hashing_) std::exchange(hashing_, nullptr)();
  hashed_count_ = decoded_.size();
}

// Decodes the next entries, and starts to hash their values. Decoding is no part of the job, since
// a crash in it must name its entry.
void LogReplay::decode_ahead() {
  // A job must be worth a thread, and two must fit into the tail.
  constexpr std::uint64_t kJobBytes = 2 << 20;
  constexpr std::size_t kJobEntries = 4096;
  auto hasher = std::make_unique<kv::ValueHasher>();
  std::uint64_t bytes = 0;
  for (const raft::Entry& entry :
       tail_ | std::views::drop(decoded_.size()) | std::views::take(kJobEntries)) {
    if (bytes >= kJobBytes || (options_.stop.before && entry.index >= *options_.stop.before)) break;
    bytes += raft::entry_bytes(entry);
    std::optional<kv::Command>& command = decoded_.emplace_back();
    kv::note_entry(entry.index.value());
    if (const auto* logged = std::get_if<raft::Command>(&entry.payload))
      command = kv::command_to_apply(logged->payload, entry.term.value());
    if (command) kv::hash_plain_values(command->body, *hasher);
  }
  hashing_ = options_.start_job([hasher = std::move(hasher)] { hasher->finish(); });
}

void LogReplay::finish() {
  recovered_.entries.assign(std::move_iterator(tail_.begin()), std::move_iterator(tail_.end()));
}

}  // namespace anchor::storage
