#include "core/raft/blockage.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "core/raft/types/configuration.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// A follower's path counts as blocked when it has answered only heartbeats for this much longer
// than its link explains. Its answers may also wait behind the requests that it forwards.
constexpr Duration kStuck = 10s;
// A leader waits this long before it gives way. A follower learns of a finding with its next ping,
// and the leader learns with its own next ping whether that follower still reaches a quorum.
constexpr Duration kTwoPings = 2600ms;
static_assert(BlockedPaths::kFresh + kTwoPings + kLongestTimeout < BlockedPaths::kLasts,
              "a fresh finding must last until the leader has decided");
// Election timeouts for which a blocked server does not campaign: time for the others to notice,
// and for a few elections.
constexpr int kBlockedCampaignTimeouts = 8;

// Returns whether blocked paths keep this server from a quorum of the voters that answer it.
template <typename Answers>
bool is_blocked_from_quorum(const State& state, const Answers& answers) {
  const auto is_open = [&](const ServerId& id) {
    return id == state.self.id || (!state.is_blocked(id) && answers(id));
  };
  return state.has_blocked_voter() && !is_quorum(state.configuration(), is_open);
}

// Returns whether the follower says that it has open paths to a quorum. A follower that answers no
// pings, but heartbeats, may have them too.
bool could_lead(const State& state, const Progress& progress) {
  if (!state.configuration().is_voter(progress.peer.id) || progress.health.being_repaired)
    return false;
  const auto is_reachable = [&](const ServerId& id) {
    return id != state.self.id || !state.is_blocked(progress.peer.id);
  };
  if (!is_quorum(state.configuration(), is_reachable)) return false;
  const Fitness* fitness = state.measurements.fitness(progress.peer.id, state.now);
  return fitness != nullptr ? fitness->distance < Fitness::kLongest : progress.answers(state.now);
}

}  // namespace

void note_growing_message(const State& state, Role& role, const ServerId& peer) {
  if (auto* follower = std::get_if<Follower>(&role)) {
    follower->receiving |= follower->leader && follower->leader->id == peer;
  } else if (auto* leader = std::get_if<Leader>(&role)) {
    if (Progress* progress = leader->follower(peer)) progress->timing.data_heard = state.now;
  }
}

std::optional<Instant> forwards_held_up_since(const State& state, const Leader& leader) {
  std::optional<Instant> since;
  for (const auto& [id, progress] : leader.followers) {
    const bool is_silent = progress.last_heard - progress.timing.data_heard > progress.timeout;
    if (progress.answers(state.now) && (is_silent || state.is_blocked(id)))
      since = std::min(since.value_or(state.now), progress.timing.data_heard);
  }
  return since;
}

void notice_stuck_followers(State& state, const Leader& leader) {
  for (const auto& [id, progress] : leader.followers) {
    const Duration allowed = std::max(kStuck, progress.timeout) + wait_for_data(state, progress);
    if (progress.answers(state.now) && progress.last_heard - progress.timing.data_heard >= allowed)
      state.blocked_paths.found(id, state.now);
  }
}

bool yields_to_blockage(State& state, Leader& leader) {
  const auto answers = [&](const ServerId& id) { return leader.follower(id)->answers(state.now); };
  if (!is_blocked_from_quorum(state, answers)) {
    leader.blocked_since.reset();
    return false;
  }
  if (!leader.blocked_since && state.has_blocked_voter(BlockedPaths::kFresh))
    leader.blocked_since = state.now;
  if (!leader.blocked_since || state.now < *leader.blocked_since + kTwoPings + state.timeout)
    return false;
  leader.blocked_since.reset();
  const auto is_better = [&](const auto& each) { return could_lead(state, each.second); };
  if (state.now < state.replacements.until || std::ranges::none_of(leader.followers, is_better))
    return false;
  state.replacements.begin(state.now);
  state.leader_news.blocked = true;
  return true;
}

bool blockage_delays_campaign(const State& state, const Follower& follower) {
  const Duration delay = kBlockedCampaignTimeouts * state.timeout + 2 * wait_for_votes(state);
  const auto answers = [&](const ServerId& id) { return !state.measurements.is_silent(id); };
  return state.now - follower.heard < delay && is_blocked_from_quorum(state, answers);
}

}  // namespace anchor::raft
