#include "core/raft/reads.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/raft/leader_lease.h"
#include "core/raft/state.h"
#include "core/raft/types/configuration.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// An answer is late after twice its expected time and this margin, which covers the wake-up of a
// process and the resolution of timers.
constexpr Duration kLateMargin = 2ms;

void answer(State& state, const ReadRequest& request, Index read_index, bool by_lease) {
  if (!request.requester) {
    state.confirmed_reads.push_back({request.context, read_index, by_lease});
    return;
  }
  state.send(request.requester->peer, ReadIndexReply{.context = request.context,
                                                     .requester_boot = request.requester->boot,
                                                     .read_index = read_index,
                                                     .by_lease = by_lease});
}

// Returns how long the follower will probably need to answer a round.
Duration expected_delay(const State& state, const Leader& leader, const Progress& progress) {
  const Rounds& rounds = progress.rounds;
  if (rounds.answered >= rounds.asked) return progress.timing.last_round_trip;
  const auto asked = round_began(leader, std::max(rounds.awaited, rounds.answered.next()));
  return std::max(progress.timing.last_round_trip, asked ? state.now - *asked : kLongestTimeout);
}

// Chooses followers for the newest round: leaves out the slowest, as long as the rest is a quorum.
// Returns the longest delay to expect from the chosen.
Duration choose_quorum(const State& state, Leader& leader) {
  struct Ranked {
    Duration delay;
    Progress* progress;
  };
  std::vector<Ranked> undecided;
  undecided.reserve(leader.followers.size());
  for (auto& [id, progress] : leader.followers) {
    const Duration delay = expected_delay(state, leader, progress);
    undecided.insert(std::ranges::upper_bound(undecided, delay, {}, &Ranked::delay),
                     {delay, &progress});
  }
  const auto is_left = [&](const ServerId& id) {
    if (id == state.self.id) return true;
    const Progress* progress = leader.follower(id);
    return progress->rounds.chosen == leader.round ||
           std::ranges::contains(undecided, progress, &Ranked::progress);
  };
  Duration longest{};
  while (!undecided.empty()) {
    const Ranked slowest = undecided.back();
    undecided.pop_back();
    if (is_quorum(state.configuration(), is_left)) continue;
    slowest.progress->rounds.chosen = leader.round;
    longest = std::max(longest, slowest.delay);
  }
  return longest;
}

}  // namespace

void add_read_request(Reads& reads, ReadRequest request) {
  for (ReadRequest& waiting : reads.waiting) {
    if (waiting.requester != request.requester || waiting.lease != request.lease) continue;
    waiting.context = std::max(waiting.context, request.context);
    return;
  }
  reads.waiting.push_back(std::move(request));
}

std::optional<Index> read_index_without_round(const State& state, const Leader& leader,
                                              const ReadRequester& requester) {
  if (state.commit_index < leader.first_index) return std::nullopt;
  const Progress* progress = leader.follower(requester.peer.id);
  if (progress == nullptr || progress->peer != requester.peer || requester.boot < progress->boot)
    return std::nullopt;
  const auto is_in_term = [&](const ServerId& id) {
    return id == state.self.id || id == requester.peer.id;
  };
  if (!is_quorum(state.configuration(), is_in_term)) return std::nullopt;
  return state.commit_index;
}

void answer_without_round(State& state, Leader& leader) {
  std::erase_if(leader.reads.waiting, [&](const ReadRequest& request) {
    if (!request.requester) return false;
    const auto index = read_index_without_round(state, leader, *request.requester);
    if (index) answer(state, request, *index, false);
    return index.has_value();
  });
}

void answer_by_lease(State& state, Leader& leader) {
  if (std::ranges::none_of(leader.reads.waiting, &ReadRequest::lease)) return;
  want_lease(state, leader);
  if (!holds_lease(state, leader)) return;
  std::erase_if(leader.reads.waiting, [&](const ReadRequest& request) {
    if (request.lease) answer(state, request, state.commit_index, true);
    return request.lease;
  });
}

void ask_for_reads(State& state, Leader& leader, bool retry) {
  Reads& reads = leader.reads;
  if (reads.waiting.empty() || state.commit_index < leader.first_index) return;
  if (!reads.asked.empty() && !retry) return;
  begin_round(state, leader, retry);
  if (!retry) reads.late_at = state.now + 2 * choose_quorum(state, leader) + kLateMargin;
  reads.asked.push_back({leader.round, state.commit_index, std::exchange(reads.waiting, {})});
}

std::optional<Instant> read_round_late_at(const Leader& leader) {
  const Reads& reads = leader.reads;
  if (reads.asked.empty() || reads.asked.back().round <= leader.common_round) return std::nullopt;
  return reads.late_at;
}

void ask_all_if_late(State& state, Leader& leader) {
  if (read_round_late_at(leader).value_or(Instant::max()) <= state.now) begin_round(state, leader);
}

void answer_confirmed_reads(State& state, Leader& leader) {
  Reads& reads = leader.reads;
  if (reads.asked.empty()) return;
  const Round confirmed = quorum_value(state.configuration(), [&](const ServerId& id) {
    return id == state.self.id ? leader.round : leader.followers.at(id).rounds.answered;
  });
  while (!reads.asked.empty() && reads.asked.front().round <= confirmed) {
    const Reads::Asked& asked = reads.asked.front();
    for (const ReadRequest& request : asked.requests)
      answer(state, request, asked.read_index, false);
    reads.asked.pop_front();
  }
}

std::optional<Freshness> freshness(const State& state, const Leader& leader) {
  if (state.commit_index < leader.first_index) return std::nullopt;
  const auto led_at = quorum_value(state.configuration(), [&](const ServerId& id) {
    return id == state.self.id ? state.now : leader.followers.at(id).rounds.led_at;
  });
  if (led_at == Instant()) return std::nullopt;
  return Freshness{state.commit_index, led_at};
}

std::optional<Freshness> freshness(const State& state, const AppendEntries& request) {
  if (!request.stamp || request.stamp->boot != state.boot) return std::nullopt;
  return Freshness{request.commit_index, request.stamp->echo - request.stamp->age};
}

}  // namespace anchor::raft
