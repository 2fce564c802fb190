#include "core/raft/log_reads.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/snapshot.h"

namespace anchor::raft {
namespace {

// No quorum needs a learner, so it should not take the disk and the processors from the clients.
// While they write, it gets entries at a quarter of the rate of snapshots, whose bytes cost less.
// It still catches up, because it gets at least four times as much as they write. It is not paced
// while writes are delayed, perhaps by the log that is kept for it, and never so much that it seems
// lost.
bool read_must_wait(const State& state, const Progress& progress) {
  if (!state.configuration().is_learner(progress.peer.id)) return false;
  if (room_of_log(state) != LogRoom::kAmple) return false;
  const Log& log = state.log;
  const DiskReads::Request& read = progress.disk_reads.last;
  const std::uint64_t written =
      log.bytes_between(std::max(read.log_end, log.base().index), log.last().index);
  const Options& options = state.options;
  // A full message in each election timeout, also if large entries leave each one half empty.
  Duration longest = options.election_timeout;
  if (read.bytes < options.append_bytes)
    longest = Duration(longest.count() * read.bytes / options.append_bytes);
  const Duration pause = std::min(options.time_to_send(4 * read.bytes), longest);
  return written > 0 && 4 * written < read.bytes && state.now - read.requested < pause;
}

}  // namespace

std::vector<Entry> next_entries(State& state, Progress& progress) {
  const Log& log = state.log;
  ANCHOR_ASSERT(progress.next > log.base().index && progress.next <= log.last().index);
  std::vector<Entry> read = std::exchange(progress.disk_reads.entries, {});
  if (progress.next > log.released_index()) {
    return log.from(progress.next, state.options.append_bytes);
  }
  // While the entries were read, a rejection or an acknowledgement may have moved `next`.
  if (!read.empty() && read.front().index == progress.next) return read;
  const bool answers = progress.answers(state.now);
  if (progress.disk_reads.pending || !answers || progress.next <= state.mending.unreadable())
    return {};
  if (read_must_wait(state, progress)) return {};
  const Index last =
      std::min(log.last_fitting(progress.next, state.options.append_bytes), log.released_index());
  progress.disk_reads.pending = progress.next;
  progress.disk_reads.last = {.requested = state.now,
                              .bytes = log.bytes_between(progress.next.previous(), last),
                              .log_end = log.last().index};
  state.output.log_reads.push_back(
      {.follower = progress.peer.id, .first = progress.next, .last = last});
  return {};
}

void entries_read(State& state, Role& role, const LogRead& read, std::vector<Entry> entries) {
  const auto foreign = std::ranges::find_if(
      entries, [&](const Entry& entry) { return !state.log.contains({entry.index, entry.term}); });
  entries.erase(foreign, entries.end());
  // The disk may have removed entries that were compacted after the request.
  const Index missing = read.first + entries.size();
  if (missing <= read.last &&
      missing > std::max(state.log.base().index, state.mending.unreadable())) {
    ANCHOR_ASSERT(missing <= state.commit_index);
    state.mending.give_up_entry(missing, state.snapshots);
    state.output.events.push_back(LogDamaged{state.term(), missing});
  }
  auto* leader = std::get_if<Leader>(&role);
  Progress* progress = leader == nullptr ? nullptr : leader->follower(read.follower);
  if (progress == nullptr || progress->disk_reads.pending != read.first) return;
  progress->disk_reads.pending.reset();
  progress->disk_reads.entries = std::move(entries);
}

}  // namespace anchor::raft
