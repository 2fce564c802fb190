#include "core/raft/snapshot.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/replication.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// --- Tuning: how long the log is kept for a follower --------------------------------------------

// Election timeouts without an answer, or without progress, after which a follower seems lost.
constexpr int kLostTimeouts = 10;
// A transfer that has begun outlasts a silence of this length, since it may have taken hours.
constexpr Duration kLongPause = 60s;
static_assert(kLongPause >= kLostTimeouts * kLongestTimeout,
              "a begun transfer must be worth more patience, also on the slowest link");
// A slow disk, on which a follower reads the whole file back before it acknowledges the last part.
constexpr std::uint64_t kSlowReadBytesPerMillisecond = 32 << 10;

// --- Tuning: sending a snapshot -----------------------------------------------------------------

// A learner waits for a new snapshot only if more entries than this follow the newest one. Fewer
// are sent in about the time of a save.
constexpr std::uint64_t kShortLogBytes = 64 << 20;
// A slow save, which bounds that wait.
constexpr std::uint64_t kSlowSaveBytesPerMillisecond = 20 << 10;
// The window, in chunks. With two, one is on its way while the other is acknowledged.
constexpr std::uint64_t kFewestChunks = 2;
constexpr std::uint64_t kFirstChunks = 4;
static_assert(kFewestChunks <= kFirstChunks);
// Sending a file of this size again costs no more than asking how much of it has arrived.
constexpr std::uint64_t kTinyFileBytes = 4 << 10;
// A snapshot that is refused once may have been damaged in transit; twice, probably on this disk.
constexpr int kRefusalsOfDamagedFile = 2;

Duration round_trip_to(const State& state, const Progress& progress) {
  const Measurements::Link* link = state.measurements.link(progress.peer.id);
  return link == nullptr ? Duration() : link->round_trip.peak(state.now);
}

// Returns a time in which a chunk is usually acknowledged, with a margin.
Duration time_for_answer(const State& state, const Progress& progress) {
  return 4 * state.options.heartbeat_interval + 2 * round_trip_to(state, progress);
}

// Returns the time needed, at the maximum rate, to send one chunk of every snapshot in transfer.
Duration round_of_chunks(const State& state, const Leader& leader) {
  Duration round{};
  for (const auto& [id, progress] : leader.followers) {
    const auto* sending = std::get_if<SendSnapshot>(&progress.state);
    if (sending == nullptr) continue;
    round += state.options.time_to_send(
        std::min(sending->file.size_bytes, state.options.snapshot_chunk_bytes));
  }
  return round;
}

// Returns whether to stop retaining entries for a follower, because it is silent or stuck. Silent
// means no answer for ten election timeouts, or for one if the log is over half full. Stuck means
// that it was sent a snapshot and has made no progress for ten election timeouts, plus the time
// for its link and its disk. A transfer in progress gets time for two more chunks, since one may
// have been lost. While there is room, it also outlasts a long pause: it may have taken hours.
bool seems_lost(const State& state, const Leader& leader, const Progress& progress) {
  const auto* sending = std::get_if<SendSnapshot>(&progress.state);
  const bool ample = room_of_log(state) == LogRoom::kAmple;
  const bool has_begun = sending != nullptr && sending->acknowledged_bytes > 0;
  const bool outlasts_pause = has_begun && ample && !state.shortage.of_disk();
  if (outlasts_pause && !progress.answers(state.now))
    return !progress.heard_within(std::max(kLongPause, kLostTimeouts * progress.timeout),
                                  state.now);
  if (!progress.heard_within((ample ? kLostTimeouts : 1) * progress.timeout, state.now))
    return true;
  if (!progress.backlog.kept_log->sent_snapshot) return false;
  Duration patience = kLostTimeouts * progress.timeout + wait_for_data(state, progress);
  // Installing a snapshot takes about twice the syncs of a vote.
  if (const Fitness* fitness = state.measurements.fitness(progress.peer.id, state.now))
    patience += std::min(4 * DiskWrites::kSyncsOfVote * fitness->sync_time, kLongestDiskWait);
  if (sending != nullptr) {
    patience += 2 * round_of_chunks(state, leader);
    patience += std::chrono::milliseconds(sending->file.size_bytes / kSlowReadBytesPerMillisecond);
  }
  // The first answer after a pause acknowledges no chunk yet.
  const Instant since = outlasts_pause ? std::clamp(sending->returned, progress.backlog.progressed,
                                                    progress.backlog.progressed + kLongPause)
                                       : progress.backlog.progressed;
  return state.now - since >= patience;
}

Instant question_due(const State& state, const Progress& progress, const SendSnapshot& sending) {
  return std::max(progress.backlog.progressed, sending.asked) + time_for_answer(state, progress);
}

bool window_open(const SendSnapshot& sending) {
  return sending.sent_bytes < sending.file.size_bytes &&
         sending.sent_bytes - sending.acknowledged_bytes < sending.window_bytes;
}

void set_window(const State& state, SendSnapshot& sending, std::uint64_t bytes) {
  const Options& options = state.options;
  sending.window_bytes = std::min(std::max(bytes, kFewestChunks * options.snapshot_chunk_bytes),
                                  options.snapshot_window_bytes);
}

// The window is what the link carries in two round trips and a bit. So it doubles while it is the
// limit, and other messages do not wait long behind it.
void fit_window(const State& state, const Progress& progress, SendSnapshot& sending) {
  const Duration period = time_for_answer(state, progress);
  const Duration elapsed = state.now - sending.measured_from;
  const std::uint64_t bytes =
      sending.acknowledged_bytes - std::min(sending.acknowledged_bytes, sending.measured_bytes);
  if (elapsed < period) {
    // After a resumption, the follower acknowledges more than was sent.
    const std::uint64_t carried = std::min(bytes, 2 * sending.window_bytes);
    return set_window(state, sending, std::max(carried, sending.window_bytes));
  }
  const std::uint64_t percent = static_cast<std::uint64_t>(100 * period / elapsed);
  set_window(state, sending,
             std::clamp(bytes / 100 * percent, sending.window_bytes / 2, 2 * sending.window_bytes));
  sending.measured_from = state.now;
  sending.measured_bytes = sending.acknowledged_bytes;
}

// Returns whether this follower has waited longest for a chunk. Followers with a full window are
// skipped, so one that acknowledges nothing does not delay the others.
bool has_turn(const Leader& leader, const Progress& progress) {
  return std::ranges::none_of(leader.followers, [&](const auto& follower) {
    const Progress& other = follower.second;
    const auto* sending = std::get_if<SendSnapshot>(&other.state);
    return sending != nullptr && window_open(*sending) &&
           other.backlog.chunk_sent < progress.backlog.chunk_sent;
  });
}

void send_part(State& state, const Progress& progress, const SnapshotFile& file,
               std::uint64_t offset, std::uint64_t bytes) {
  Message message{.from = state.self,
                  .from_boot = state.boot,
                  .to = progress.peer,
                  .term = state.term(),
                  .body = InstallSnapshot{.file = file, .offset = offset}};
  state.output.snapshot_chunks.push_back({std::move(message), bytes});
}

// Silence does not mean that anything was lost: the link may be slow, or the follower paused. So
// only the last byte is sent again. The answer to it shows whether a part is missing.
void ask_for_progress(State& state, const Progress& progress, SendSnapshot& sending) {
  sending.asked = state.now;
  sending.went_back = false;
  if (std::exchange(sending.has_nothing, false))
    sending.sent_bytes = sending.acknowledged_bytes = 0;
  if (sending.file.size_bytes <= std::min(kTinyFileBytes, state.options.snapshot_chunk_bytes))
    sending.sent_bytes = sending.acknowledged_bytes;
  if (sending.sent_bytes > sending.acknowledged_bytes && progress.answers(state.now))
    send_part(state, progress, sending.file, sending.sent_bytes - 1, 1);
}

void fill_gap(const State& state, SendSnapshot& sending, const SnapshotAccepted& reply) {
  if (!reply.gap.value_or(false) || std::exchange(sending.went_back, true)) return;
  sending.sent_bytes = sending.acknowledged_bytes;
  set_window(state, sending, sending.window_bytes / 2);
  // What was carried before the gap would widen the window again with the next answer.
  sending.measured_from = state.now;
  sending.measured_bytes = sending.acknowledged_bytes;
}

void send_chunk(State& state, Leader& leader, Progress& progress, SendSnapshot& sending) {
  const std::uint64_t left = sending.file.size_bytes - sending.sent_bytes;
  const std::uint64_t bytes = std::min(left, state.options.snapshot_chunk_bytes);
  send_part(state, progress, sending.file, sending.sent_bytes, bytes);
  sending.sent_bytes += bytes;
  progress.backlog.chunk_sent = state.now;
  leader.chunk_due = std::max(leader.chunk_due, state.now) + state.options.time_to_send(bytes);
}

// Returns the compaction point: up to Options::trailing_bytes before the newest snapshot's index,
// but not before an unreadable or purged entry that the snapshot covers.
Index compaction_point(const State& state) {
  const Index snapshot = state.snapshot_index();
  const Index point = std::max(state.log.reach_back(snapshot, state.options.trailing_bytes),
                               std::min(state.snapshots.purged(), snapshot));
  return state.mending.unreadable() <= snapshot ? std::max(point, state.mending.unreadable())
                                                : point;
}

bool is_sent(const Role& role, const SnapshotFile& file) {
  const auto* leader = std::get_if<Leader>(&role);
  return leader != nullptr && std::ranges::any_of(leader->followers, [&](const auto& follower) {
           const auto* sending = std::get_if<SendSnapshot>(&follower.second.state);
           return sending != nullptr && sending->file == file;
         });
}

// Decides whether to keep the log for this follower, before the log is cut. The leader retains
// entries for each responsive follower that is behind the newest snapshot and can still catch up
// from the log, while those entries fill at most a quarter of the log.
void keep_log(const State& state, Progress& progress) {
  const Index base = state.log.base().index;
  const bool ample =
      state.log.bytes_between(std::max(progress.match, base), state.log.last().index) <=
      state.options.log_bytes / 4 + state.snapshots.extra_log_bytes() / 2;
  if (auto& kept = progress.backlog.kept_log) {
    if (!ample && !kept->sent_snapshot) return kept.reset();
    kept->after = std::max(kept->after, progress.match);
    return;
  }
  const bool lacks = progress.match < state.snapshots.newest().position.index;
  const bool answers = progress.answers(state.now);
  // Until the follower has answered a new leader, `next` is the end of the leader's own log.
  if (!ample || !lacks || !answers || progress.next.previous() < base) return;
  progress.backlog.kept_log = KeptLog{std::max(progress.match, base)};
}

// Stops retaining entries for the follower, and aborts its snapshot transfer.
void release_log(State& state, Progress& progress) {
  progress.backlog.kept_log.reset();
  state.snapshots.request_compaction();
  if (std::holds_alternative<SendSnapshot>(progress.state)) progress.probe_from(progress.next);
}

// Tells the leader how far this server's log is committed and durable.
void acknowledge_committed(State& state, const Peer& leader) {
  state.send(leader, acceptance(state, std::min(state.commit_index, state.log.durable_index())));
}

// Returns whether this server needs a snapshot at `position`.
bool is_snapshot_needed(const State& state, Index position) {
  if (position > state.commit_index) return true;
  return state.needs_snapshot() && position >= state.needed_snapshot_index();
}

// Requests a new snapshot in place of one that seems to be damaged on this server's disk.
void distrust(State& state, const SnapshotFile& file) {
  state.snapshots.request_new();
  state.output.events.push_back(SnapshotDistrusted{state.term(), file.position});
}

}  // namespace

// --- The leader ---------------------------------------------------------------------------------

bool wants_snapshot(State& state, const Progress& progress) {
  const Index wanted = progress.health.snapshot_wanted;
  if (wanted == Index() || wanted > state.commit_index) return false;
  if (state.snapshot_index() >= wanted) return true;
  state.snapshots.request_new();
  return false;
}

// A quorum may need a voter, so that one gets what there is.
bool awaits_fresh_snapshot(State& state, Progress& progress) {
  if (!state.configuration().is_learner(progress.peer.id) || state.shortage.of_disk()) return false;
  if (progress.backlog.fresh_snapshot_due) {
    return state.snapshot_index() == progress.backlog.stale_snapshot &&
           state.now < *progress.backlog.fresh_snapshot_due;
  }
  const std::uint64_t file_bytes = state.snapshots.newest().size_bytes;
  const std::uint64_t log_bytes =
      state.log.bytes_between(state.snapshot_index(), state.commit_index);
  if (log_bytes <= std::max(kShortLogBytes, file_bytes / 2)) return false;
  progress.backlog.stale_snapshot = state.snapshot_index();
  progress.backlog.fresh_snapshot_due =
      state.now +
      std::chrono::milliseconds((file_bytes + log_bytes) / kSlowSaveBytesPerMillisecond);
  state.snapshots.request_new();
  return true;
}

void begin_snapshot(State& state, Progress& progress) {
  ANCHOR_ASSERT(!state.snapshots.empty());
  ANCHOR_ASSERT(progress.next <= state.log.base().index || progress.awaits_snapshot());
  const SnapshotFile& file = state.snapshots.newest();
  SendSnapshot sending{.file = file, .asked = state.now, .measured_from = state.now};
  set_window(state, sending, kFirstChunks * state.options.snapshot_chunk_bytes);
  progress.state = sending;
  progress.backlog.kept_log = KeptLog{.after = file.position.index, .sent_snapshot = true};
  state.snapshots.request_compaction();
  progress.backlog.progressed = state.now;
  state.output.events.push_back(SnapshotSent{state.term(), file.position, progress.peer.id, false});
}

void send_snapshot(State& state, Leader& leader, Progress& progress) {
  auto& sending = std::get<SendSnapshot>(progress.state);
  if (state.now >= question_due(state, progress, sending))
    ask_for_progress(state, progress, sending);
  while (window_open(sending) && leader.chunk_due <= state.now && has_turn(leader, progress)) {
    send_chunk(state, leader, progress, sending);
  }
}

void end_snapshot(State& state, Progress& progress) {
  ANCHOR_ASSERT(std::holds_alternative<SendSnapshot>(progress.state));
  const auto& sending = std::get<SendSnapshot>(progress.state);
  state.output.events.push_back(
      SnapshotSent{state.term(), sending.file.position, progress.peer.id, true});
  state.snapshots.request_compaction();  // the file is no longer kept for this follower
  progress.backlog.kept_log->after = progress.match;
  progress.backlog.fresh_snapshot_due.reset();
  // Entries that were sent before the snapshot may be lost.
  progress.next = progress.match.next();
  progress.state = Replicate{};
}

void release_acknowledged_log(State& state, Progress& progress) {
  auto& kept = progress.backlog.kept_log;
  if (!kept || std::holds_alternative<SendSnapshot>(progress.state)) return;
  // A new member may have a long log to go, and the next snapshot may be saved meanwhile.
  const Member* member = state.configuration().find(progress.peer.id);
  const bool joins =
      member != nullptr && member->awaits_promotion && progress.match < state.log.released_index();
  if (!joins && progress.match >= state.snapshots.newest().position.index) {
    kept.reset();
    state.snapshots.request_compaction();
  } else if (log_is_nearly_scarce(state)) {
    // Writes are about to be delayed, and the next snapshot may not come soon. So compact whenever
    // the follower has acknowledged another eighth of the log.
    const std::uint64_t entries = state.log.last().index - state.log.base().index;
    const bool much = progress.match > kept->after && 8 * (progress.match - kept->after) >= entries;
    if (much) state.snapshots.request_compaction();
  }
}

// An aborted transfer can resume where it stopped, if no newer snapshot is taken before the
// follower responds again.
void release_log_if_unresponsive(State& state, const Leader& leader, Progress& progress) {
  if (progress.backlog.kept_log && seems_lost(state, leader, progress))
    release_log(state, progress);
}

void handle_snapshot_accepted(State& state, Progress& progress, const SnapshotAccepted& reply) {
  auto* sending = std::get_if<SendSnapshot>(&progress.state);
  if (sending == nullptr || reply.position != sending->file.position) return;
  const std::uint64_t received = std::min(reply.received_bytes, sending->file.size_bytes);
  if (received == sending->acknowledged_bytes) return fill_gap(state, *sending, reply);
  if (received < sending->acknowledged_bytes && received != 0) return;
  if (received == 0) {
    // Either the follower found the file damaged and is starting over, or this reply is stale.
    // Restart from zero only if no progress is reported before the next question is due.
    if (std::exchange(sending->has_nothing, true)) return;
    const bool whole = sending->acknowledged_bytes == sending->file.size_bytes;
    if (whole && ++sending->refused == kRefusalsOfDamagedFile) distrust(state, sending->file);
    return;
  }
  progress.backlog.progressed = state.now;
  sending->has_nothing = false;
  sending->acknowledged_bytes = received;
  sending->sent_bytes = std::max(sending->sent_bytes, received);
  sending->went_back = false;
  fit_window(state, progress, *sending);
}

std::optional<Instant> snapshot_deadline(const State& state, const Leader& leader) {
  std::optional<Instant> due;
  if (!state.trusts_state()) return due;
  for (const auto& [id, progress] : leader.followers) {
    const auto* sending = std::get_if<SendSnapshot>(&progress.state);
    if (sending == nullptr) continue;
    const Instant next = window_open(*sending) ? std::max(leader.chunk_due, state.now)
                                               : question_due(state, progress, *sending);
    due = std::min(due.value_or(next), next);
  }
  return due;
}

LogRoom room_of_log(const State& state) {
  if (state.log.bytes() <= state.log_limit() / 2) return LogRoom::kAmple;
  return state.log.bytes() <= state.log_limit() ? LogRoom::kScarce : LogRoom::kNone;
}

bool log_is_nearly_scarce(const State& state) {
  return state.log.bytes() > state.log_limit() / 16 * 7;
}

// --- The follower -------------------------------------------------------------------------------

void handle_install_snapshot(State& state, const Follower& follower,
                             const InstallSnapshot& request) {
  if (state.trust.contradicted() || refuse_contradiction(state, follower, request.file.position))
    return;
  if (!is_snapshot_needed(state, request.file.position.index)) {
    // The snapshot has nothing new for this server, and may be older than its state.
    return acknowledge_committed(state, *follower.leader);
  }
  state.snapshots.receive(request.file);
  state.output.snapshot_parts.push_back(request);
}

void snapshot_written(State& state, const Role& role, const SnapshotFile& file,
                      std::uint64_t received_bytes, std::uint64_t offset) {
  const auto* follower = std::get_if<Follower>(&role);
  if (state.snapshots.receiving() != file || follower == nullptr || !follower->leader) return;
  state.send(*follower->leader, SnapshotAccepted{.position = file.position,
                                                 .received_bytes = received_bytes,
                                                 .gap = offset > received_bytes});
}

bool install_snapshot(State& state, Role& role, const SnapshotFile& file,
                      Log::Configured configuration) {
  state.snapshots.received(file);
  const LogPosition position = file.position;
  // A leader has all committed entries, though it may not know yet that they are committed.
  if (!is_snapshot_needed(state, position.index) || std::holds_alternative<Leader>(role))
    return false;
  if (state.trust.contradicted()) return false;
  auto* follower = std::get_if<Follower>(&role);
  // A candidate follows no leader, but the snapshot must not contradict its committed entries.
  if (contradicts(state, follower == nullptr ? Follower() : *follower, position)) return false;
  state.snapshots.add(file);
  const SharedConfiguration before = state.log.configuration();
  if (!state.log.contains(position)) {
    state.log.restart_after(position, std::move(configuration));
  }
  state.commit_index = std::max(state.commit_index, position.index);
  state.output.events.push_back(SnapshotInstalled{state.term(), position});
  if (auto* candidate = std::get_if<Candidate>(&role)) {
    // Discard the votes of removed servers. A new one with the same name has a vote of its own.
    std::erase_if(candidate->granted, [&](const ServerId& id) {
      if (id == state.self.id) return false;
      const Member* voter = before->find(id);
      return voter == nullptr || !state.configuration().has(voter->peer());
    });
  }
  if (follower == nullptr) return true;
  follower->verified = std::max(follower->verified, position.index);
  if (follower->leader) acknowledge_committed(state, *follower->leader);
  return true;
}

// --- Every server -------------------------------------------------------------------------------

void snapshot_saved(State& state, Role& role, const SnapshotFile& file) {
  // Restart transfers of a damaged snapshot, even if the new snapshot has the same position.
  if (auto* leader = std::get_if<Leader>(&role)) {
    for (auto& [id, progress] : leader->followers) {
      const auto* sending = std::get_if<SendSnapshot>(&progress.state);
      if (sending != nullptr && sending->refused >= kRefusalsOfDamagedFile)
        progress.probe_from(progress.next);
    }
  }
  state.snapshots.add(file);
  state.snapshots.take_request();  // this snapshot fulfils it
  // A save that began before the damage was found may be too old to mend it.
  if (state.mending.rewrite_due() && !state.mending.can_rewrite(state.log, state.snapshots))
    state.snapshots.request_new();
  state.output.events.push_back(SnapshotTaken{state.term(), file});
}

Index compactable(const State& state, const Role& role) {
  if (state.snapshots.empty()) return state.log.base().index;
  Index to = compaction_point(state);
  const auto* leader = std::get_if<Leader>(&role);
  if (leader == nullptr) return to;
  for (const auto& [id, progress] : leader->followers) {
    if (progress.backlog.kept_log) to = std::min(to, progress.backlog.kept_log->after);
  }
  return to;
}

void cut_log(State& state, Role& role, Index to) {
  if (to <= state.log.base().index) return;
  ANCHOR_ASSERT(to <= state.snapshot_index());
  if (auto* leader = std::get_if<Leader>(&role)) {
    for (auto& [id, progress] : leader->followers) {
      if (progress.backlog.kept_log && progress.backlog.kept_log->after < to)
        release_log(state, progress);
    }
  }
  state.log.compact(to);
  state.output.events.push_back(LogCompacted{state.term(), to});
}

void compact(State& state, Role& role) {
  if (!state.snapshots.compaction_due()) return;
  const bool replaceable = state.mending.unreadable() <= state.snapshot_index();
  if (!replaceable) state.snapshots.request_new();
  if (state.snapshots.purged() > state.snapshot_index()) state.snapshots.request_new();
  if (auto* leader = std::get_if<Leader>(&role); leader != nullptr && !state.snapshots.empty()) {
    for (auto& [id, progress] : leader->followers) {
      keep_log(state, progress);
      const bool useless = progress.backlog.kept_log &&
                           progress.backlog.kept_log->after < state.mending.unreadable();
      if (useless && replaceable) release_log(state, progress);
    }
  }
  state.snapshots.begin_compaction();
  if (state.snapshots.empty()) return;
  cut_log(state, role, compactable(state, role));
  state.output.snapshots_kept = state.snapshots.remove_old(
      state.shortage.of_disk(), [&](const SnapshotFile& file) { return is_sent(role, file); });
}

}  // namespace anchor::raft
