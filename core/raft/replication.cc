#include "core/raft/replication.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/election.h"
#include "core/raft/heartbeats.h"
#include "core/raft/leader_lease.h"
#include "core/raft/log_reads.h"
#include "core/raft/reads.h"
#include "core/raft/snapshot.h"
#include "core/raft/types/configuration.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// Returns whether the request has a new round. Each round is answered once, immediately, so that a
// slow disk delays neither reads nor the quorum check. That answer covers only durable entries.
bool take_new_round(Follower& follower, const AppendEntries& request) {
  return request.round > std::exchange(follower.round, std::max(follower.round, request.round));
}

Index durable_match(const State& state, const Follower& follower) {
  return std::min(follower.verified, state.log.durable_index());
}

void accept(State& state, const Follower& follower, Index match, const AppendEntries& request,
            WriteId after = {}) {
  AppendAccepted reply = acceptance(state, match);
  reply.round = request.round;
  reply.promise = record_promise(state, request.allows_short_promise);
  reply.sent = state.now;
  if (state.needs_snapshot()) reply.snapshot_wanted = state.needed_snapshot_index();
  state.send(*follower.leader, reply, after);
}

void reject(State& state, const Follower& follower, const AppendEntries& request) {
  const Duration promise = record_promise(state, request.allows_short_promise);
  state.send(*follower.leader,
             AppendRejected{.previous_index = request.previous.index,
                            .hint = state.log.possible_agreement(request.previous),
                            .round = request.round,
                            .promise = promise,
                            .sent = state.now});
}

// Appends the entries that the log lacks. An entry that conflicts (same index, other term) is
// removed first, with all that follow it. If there is no conflict, nothing is removed: a delayed
// request must not delete entries that a newer one appended (dissertation 3.5).
void append_new(State& state, const std::vector<Entry>& entries) {
  for (const Entry& entry : entries) {
    if (entry.index <= state.commit_index) continue;
    if (state.log.contains({entry.index, entry.term})) continue;
    if (entry.index <= state.log.last().index) state.log.truncate_from(entry.index);
    state.log.append(entry);
  }
}

}  // namespace

// --- The follower -------------------------------------------------------------------------------

AppendAccepted acceptance(const State& state, Index match) {
  std::optional<bool> end_unknown;
  if (state.start.log_end_unknown) end_unknown = state.hard_state.log_end_unknown;
  return {.match_index = match,
          .round = {},
          .short_of_disk = state.shortage.of_disk(),
          .short_of_memory = state.shortage.of_memory(),
          .log_end_unknown = end_unknown,
          .applies_late = state.shortage.of_time(),
          .awaits_commits = state.awaits_commits};
}

bool contradicts(const State& state, const Follower& follower, LogPosition position) {
  const Index settled =
      std::max({follower.verified, state.commit_index, state.log.founding_index()});
  return position.index >= state.log.base().index && position.index <= settled &&
         !state.log.contains(position);
}

bool refuse_contradiction(State& state, const Follower& follower, LogPosition position) {
  if (!contradicts(state, follower, position)) return false;
  if (state.trust.contradicted() || position.index > state.commit_index) return true;
  state.trust.mark_contradicted();
  state.output.events.push_back(HistoriesContradict{
      .term = state.term(),
      .leader = follower.leader->id,
      .own = {position.index, state.log.term_at(position.index).value_or(Term())},
      .other_term = position.term});
  return true;
}

void handle_append_entries(State& state, Follower& follower, const AppendEntries& request) {
  state.trust.led_by(*follower.leader);
  // Nothing more is appended: this log may be the only copy of acknowledged writes.
  if (state.trust.contradicted() || refuse_contradiction(state, follower, request.previous)) return;
  for (const Entry& entry : request.entries) {
    if (refuse_contradiction(state, follower, {entry.index, entry.term})) return;
  }
  if (auto fresh = freshness(state, request)) {
    follower.fresh = fresh;
    follower.reached = std::max(follower.reached, request.stamp->echo);
  }
  learn_log_end(state, follower, request);
  const bool prompt = take_new_round(follower, request);
  // Compacted entries are committed, so they match the log of every later leader.
  const bool agrees =
      request.previous.index < state.log.base().index || state.log.contains(request.previous);
  if (!agrees) return reject(state, follower, request);

  append_new(state, request.entries);
  const Index last_new = request.previous.index + request.entries.size();
  follower.verified = std::max({follower.verified, last_new, state.commit_index});
  learn_commit_index(state, follower, std::min(request.commit_index, follower.verified));

  // Until the logs agree, the leader's records may belong to a contradicting history.
  if (!request.member_records.empty())
    state.member_records.learn(state.configuration(), request.member_records);

  if (prompt) {
    accept(state, follower, durable_match(state, follower), request);
  }
  if (!request.entries.empty()) {
    const WriteId write = state.log.write_of(last_new, state.writes.next());
    if (prompt && write <= state.writes.durable()) return;  // already acknowledged above
    accept(state, follower, last_new, request, write);
  }
}

// --- The leader ---------------------------------------------------------------------------------

LogPosition append_as_leader(State& state, Leader& leader, decltype(Entry::payload) payload) {
  Entry entry{
      .index = state.log.last().index.next(), .term = state.term(), .payload = std::move(payload)};
  leader.uncommitted_bytes += entry_bytes(entry);
  state.log.append(std::move(entry));
  return state.log.last();
}

void handle_append_accepted(State& state, Progress& progress, const AppendAccepted& reply) {
  ANCHOR_ASSERT(reply.match_index <= state.log.last().index);
  if (reply.match_index > progress.match) progress.backlog.progressed = state.now;
  progress.match = std::max(progress.match, reply.match_index);
  progress.next = std::max(progress.next, progress.match.next());
  progress.health.snapshot_wanted = reply.snapshot_wanted;
  progress.health.short_of_disk = reply.short_of_disk;
  progress.health.short_of_memory = reply.short_of_memory;
  progress.health.applies_late = reply.applies_late;
  progress.health.awaits_commits = reply.awaits_commits;
  // A follower that does not say so counts as repaired when it has caught up.
  progress.health.being_repaired = reply.log_end_unknown.value_or(
      progress.health.being_repaired && progress.match < state.commit_index);
  if (auto* replicating = std::get_if<Replicate>(&progress.state)) {
    if (const auto sent = replicating->acknowledged(progress.match)) {
      progress.timing.acknowledging.add(state.now - *sent, state.now);
      progress.timing.acknowledged_sent = *sent;
    }
  } else if (!std::holds_alternative<SendSnapshot>(progress.state)) {
    progress.state = Replicate{};
  } else if (progress.match >= state.log.base().index && reply.snapshot_wanted == Index()) {
    end_snapshot(state, progress);
  }
  release_acknowledged_log(state, progress);
}

void handle_append_rejected(const State& state, Progress& progress, const AppendRejected& reply) {
  // Ignore a stale rejection: the logs are known to match at the rejected index, or the leader is
  // already probing an earlier index.
  if (reply.previous_index <= progress.match) return;
  if (std::holds_alternative<SendSnapshot>(progress.state)) return;
  if (!progress.replicating() && reply.previous_index >= progress.next) return;
  progress.probe_from(state.log.possible_agreement(reply.hint).index.next());
}

namespace {

std::optional<FreshnessStamp> stamp(const State& state, const Leader& leader,
                                    const Progress& progress) {
  const auto fresh = freshness(state, leader);
  if (!fresh || progress.rounds.echo == Instant()) return std::nullopt;
  return FreshnessStamp{progress.boot, progress.rounds.echo, state.now - fresh->as_of};
}

void send_append(State& state, Leader& leader, Progress& progress, std::vector<Entry> entries) {
  // If the follower needs compacted entries, this is a heartbeat, and the log's base is `previous`.
  const Index previous = std::max(progress.next.previous(), state.log.base().index);
  progress.told.commit_index = state.commit_index;
  Rounds& rounds = progress.rounds;
  const Round before = std::exchange(rounds.asked, leader.round_for(progress));
  if (rounds.appended >= before) rounds.awaited = rounds.asked;
  std::vector<MemberRecord> records;
  if (progress.told.member_records < state.member_records.revision()) {
    progress.told.member_records = state.member_records.revision();
    records = state.member_records.all();
  }
  if (!entries.empty()) progress.next = progress.next + entries.size();
  state.send(progress.peer,
             AppendEntries{.previous = {previous, *state.log.term_at(previous)},
                           .commit_index = state.commit_index,
                           .round = rounds.asked,
                           .entries = std::move(entries),
                           .stamp = stamp(state, leader, progress),
                           .member_records = std::move(records),
                           .timeout = timeout_to_tell(state, progress),
                           .allows_short_promise = allows_short_promise(state, leader)});
}

// Sends a follower the entries that it lacks, within its window, or parts of a snapshot. Returns
// whether entries were sent.
bool send_entries(State& state, Leader& leader, Progress& progress) {
  const Index last = state.log.last().index;
  bool sent = false;
  release_log_if_unresponsive(state, leader, progress);
  if (std::holds_alternative<SendSnapshot>(progress.state)) {
    if (state.trusts_state()) send_snapshot(state, leader, progress);
    return false;
  }
  const bool lacks = progress.next.previous() < state.log.base().index;
  // While this server's state may be wrong, it sends no snapshots. A follower that wants one then
  // gets entries, if the log still has them.
  if (lacks || (state.trusts_state() && wants_snapshot(state, progress))) {
    // A follower that may have failed is sent no snapshot either.
    if (!progress.answers(state.now) || !state.trusts_state()) return false;
    if (lacks && awaits_fresh_snapshot(state, progress)) return false;
    begin_snapshot(state, progress);
    send_snapshot(state, leader, progress);
    return false;
  }
  if (auto* probe = std::get_if<Probe>(&progress.state)) {
    if (probe->waiting || progress.next > last) return false;
    std::vector<Entry> entries = next_entries(state, progress);
    if (entries.empty()) return false;
    probe->waiting = true;
    const Index next = progress.next;
    probe->bytes = state.log.bytes_between(next.previous(), entries.back().index);
    send_append(state, leader, progress, std::move(entries));
    progress.next = next;
    return true;
  }
  auto& replicating = std::get<Replicate>(progress.state);
  while (progress.next <= last && replicating.window_open(state.options)) {
    std::vector<Entry> entries = next_entries(state, progress);
    if (entries.empty()) break;
    const std::uint64_t bytes =
        state.log.bytes_between(progress.next.previous(), entries.back().index);
    send_append(state, leader, progress, std::move(entries));
    replicating.sent(progress.next.previous(), bytes, state.now);
    sent = true;
  }
  return sent;
}

// Returns whether to tell the follower of a commit without waiting for the timer. While entries are
// uncommitted, writes overlap, and the next entries or the next commit tell it soon enough.
//
// A notice is an AppendEntries like any other, so its time has no part in safety: the follower
// commits only what it knows to match (learn_commit_index).
bool awaits_notice(const State& state, const Progress& progress) {
  return progress.health.awaits_commits && progress.replicating() &&
         state.commit_index == state.log.last().index;
}

}  // namespace

void replicate(State& state, Leader& leader) {
  const bool notice = leader.commit_notice_due && *leader.commit_notice_due <= state.now;
  if (notice) leader.commit_notice_due.reset();
  for (auto& [id, progress] : leader.followers) {
    const bool unasked = progress.rounds.asked < leader.round_for(progress);
    if (unasked) send_heartbeat_if_late(state, leader, progress);
    if (send_entries(state, leader, progress)) continue;
    const bool untold = progress.told.commit_index < state.commit_index &&
                        (notice || awaits_notice(state, progress));
    if (unasked || untold) send_append(state, leader, progress, {});
  }
  const auto told = [&](const auto& follower) {
    return follower.second.told.commit_index == state.commit_index;
  };
  if (std::ranges::all_of(leader.followers, told)) leader.commit_notice_due.reset();
}

Instant quorum_heard(const State& state, const Leader& leader) {
  return quorum_value(state.configuration(), [&](const ServerId& id) {
    return id == state.self.id ? state.now : leader.followers.at(id).last_heard;
  });
}

Instant quorum_lost(const State& state, const Leader& leader) {
  const auto is_down = [&](const auto& follower) {
    return !follower.second.heard_within(kLongestTimeout, state.now) &&
           state.configuration().is_voter(follower.first);
  };
  const bool is_patient =
      state.options.ping_interval != Duration() && std::ranges::any_of(leader.followers, is_down);
  return quorum_value(state.configuration(), [&](const ServerId& id) {
    if (id == state.self.id) return Instant::max();
    const Progress& progress = leader.followers.at(id);
    const Duration wait = progress.timeout + (progress.boot == Boot() ? leader.grace : Duration()) +
                          (is_patient ? kResending : Duration());
    return progress.last_heard + wait;
  });
}

Instant leader_deadline(const State& state, const Leader& leader) {
  Instant due = std::min(leader.heartbeat_due, quorum_lost(state, leader));
  if (leader.commit_notice_due) due = std::min(due, *leader.commit_notice_due);
  if (const auto late = read_round_late_at(leader)) due = std::min(due, *late);
  if (leader.transfer) due = std::min(due, leader.transfer->deadline);
  if (leader.hold) due = std::min(due, leader.hold->deadline);
  if (const auto chunk = snapshot_deadline(state, leader)) due = std::min(due, *chunk);
  return due;
}

// --- Commitment ---------------------------------------------------------------------------------

void advance_commit_index(State& state, Leader& leader) {
  const Index replicated = quorum_value(state.configuration(), [&](const ServerId& id) {
    // The leader's own entries count only once they are durable.
    if (id == state.self.id) return state.log.durable_index();
    return leader.followers.at(id).match;
  });
  // Only entries of the leader's own term commit by counting (dissertation 3.6.2).
  if (replicated <= state.commit_index || state.log.term_at(replicated) != state.term()) return;
  leader.uncommitted_bytes -= state.log.bytes_between(state.commit_index, replicated);
  state.commit(replicated);
  if (!leader.commit_notice_due) {
    leader.commit_notice_due = state.now + state.options.heartbeat_interval / 10;
  }
}

void learn_commit_index(State& state, const Follower& follower, Index leader_commit) {
  ANCHOR_ASSERT(follower.leader.has_value());
  state.commit(std::min(leader_commit, follower.verified));
}

}  // namespace anchor::raft
