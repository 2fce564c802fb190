#include "sim/checks/clock_checks.h"

#include <algorithm>
#include <variant>

#include "core/raft/leader_lease.h"
#include "sim/world/violation.h"
#include "sim/world/witness.h"

namespace anchor::sim {
namespace {

const raft::Leader* leader_at(const Node& node) {
  return node.up() ? std::get_if<raft::Leader>(&node.replica->raft().role()) : nullptr;
}

// Returns whether the server may get votes in spite of promises: a leader told it to campaign, or
// it no longer campaigns.
bool needs_no_promise(const std::vector<Node>& nodes, const raft::ServerId& id) {
  const auto node = std::ranges::find(nodes, id, &Node::id);
  if (node == nodes.end() || !node->up()) return true;
  const auto* candidate = std::get_if<raft::Candidate>(&node->replica->raft().role());
  return candidate == nullptr || candidate->transfer;
}

void check_vote(const std::vector<Node>& nodes, const Node& voter, const raft::ServerId& candidate,
                raft::Term campaign, Instant now) {
  const raft::Incarnation incarnation = voter.replica->raft().state().self.incarnation;
  for (const Node& node : nodes) {
    const raft::Leader* leader = leader_at(node);
    if (leader == nullptr || node.id == candidate || leader->lease_given_up) continue;
    // A vote in a term that is already over elects no leader.
    if (node.replica->raft().term() >= campaign) continue;
    const raft::Progress* follower = leader->follower(voter.id);
    if (follower == nullptr || follower->peer.incarnation != incarnation) continue;
    check(follower->rounds.promised_until <= node.clock.at(now), "promise-broken", [&] {
      return voter.id.name() +
             (candidate == voter.id ? " campaigns" : " votes for " + candidate.name()) +
             ", although it has promised " + node.id.name() + " not to";
    });
  }
}

// Checks the vote that the message gives or asks for, if there is one.
void check_vote(const std::vector<Node>& nodes, const Node& voter, const raft::Message& message,
                Instant now) {
  if (const auto* reply = std::get_if<raft::VoteReply>(&message.body)) {
    if (!reply->granted || needs_no_promise(nodes, message.to.id)) return;
    check_vote(nodes, voter, message.to.id, reply->campaign_term, now);
  } else if (const auto* request = std::get_if<raft::RequestVote>(&message.body)) {
    if (!request->transfer) check_vote(nodes, voter, voter.id, request->campaign_term, now);
  }
}

// Checks that a follower still keeps a promise that a leader's lease relies on, even if the
// follower has restarted since.
void check_promise(const Node& leads, const raft::Progress& progress, const Node& follower,
                   Instant now) {
  if (!follower.up() || progress.rounds.promised_until <= leads.clock.at(now)) return;
  const raft::State& state = follower.replica->raft().state();
  const bool has_stepped = state.now != Instant();  // no promise holds before the first step
  if (state.self != progress.peer || !has_stepped) return;
  constexpr Duration kRounding{2};
  // The follower may take back whatever it does not know to have reported.
  const Instant binds_until = std::min(state.promise.until, state.promise.reported_until);
  check(leads.clock.when(progress.rounds.promised_until, now) <=
            follower.clock.when(binds_until, now) + kRounding,
        "promise-forgotten", [&] {
          return follower.id.name() + " made a longer promise to " + leads.id.name() +
                 " than it remembers";
        });
}

// Checks that the node has noted each promise that it sends, by its own clock.
void check_new_promise(const Node& node, const raft::Message& message) {
  const auto length = [](const auto& body) {
    if constexpr (requires { body.promise; }) return body.promise;
    return Duration();
  };
  const raft::State& state = node.replica->raft().state();
  const Duration promise = std::visit(length, message.body);
  check(promise == Duration() || state.promise.until >= state.now + promise, "promise-forgotten",
        [&] { return node.id.name() + " makes a promise that it has not noted"; });
}

void check_promises(const std::vector<Node>& nodes, const Node& stepped, Instant now) {
  for (const Node& node : nodes) {
    const raft::Leader* leader = leader_at(node);
    if (leader == nullptr) continue;
    if (raft::lease_end(node.replica->raft().state(), *leader) <= node.clock.at(now)) continue;
    for (const Node& other : nodes) {
      if (other.number == node.number) continue;
      if (node.number != stepped.number && other.number != stepped.number) continue;
      const raft::Progress* follower = leader->follower(other.id);
      if (follower != nullptr) check_promise(node, *follower, other, now);
    }
  }
}

void check_elected(const std::vector<Node>& nodes, const Node& elected, raft::Term term,
                   Instant now) {
  for (const Node& node : nodes) {
    const raft::Leader* leader = leader_at(node);
    if (leader == nullptr || node.number == elected.number) continue;
    const raft::Raft& raft = node.replica->raft();
    // A server that is elected late, in a term that is already over, commits nothing.
    if (raft.term() > term) continue;
    check(raft::lease_end(raft.state(), *leader) <= node.clock.at(now), "lease-outlived", [&] {
      return elected.id.name() + " is elected while " + node.id.name() + " still holds a lease";
    });
  }
}

void check_leases(const std::vector<Node>& nodes, const Node& stepped, const Output& output,
                  const ClusterChecker& cluster, bool clocks_sound, Instant now) {
  for_each_message(output, [&](const auto& message) { check_vote(nodes, stepped, message, now); });
  for (const raft::Event& event : output.events) {
    const auto* won = std::get_if<raft::BecameLeader>(&event);
    if (won != nullptr) check_elected(nodes, stepped, won->term, now);
  }
  // If clocks exceed their bound, this check would end the run before any harm is visible.
  if (clocks_sound) check_promises(nodes, stepped, now);
  const raft::Leader* leader = leader_at(stepped);
  const raft::State& state = stepped.replica->raft().state();
  if (leader == nullptr || state.commit_index == cluster.commit_index()) return;
  check(!raft::holds_lease(state, *leader), "lease-misses-commit", [&] {
    return stepped.id.name() + " holds a lease, but knows of commits up to " +
           std::to_string(state.commit_index.value()) + " only";
  });
}

void check_cluster_time(const std::vector<Node>& nodes, const Node& stepped, const Setup& setup,
                        Instant now) {
  const auto was_set = [](const Node& node) { return node.wall_clock_error.has_value(); };
  const WallClocks& clocks = stepped.replica->wall_clocks();
  const auto& reading = clocks.reading();
  if (std::ranges::none_of(nodes, was_set) || !reading || !reading->reached) return;
  const auto is_correct = [&](const raft::ServerId& id) {
    const auto node = std::ranges::find(nodes, id, &Node::id);
    return node != nodes.end() && !was_set(*node);
  };
  if (!raft::is_quorum(*clocks.configuration(), is_correct)) return;
  // Correct clocks differ by up to 11 s, and drift with the timers.
  const Duration allowed = 20s + now.time_since_epoch() / 1'000'000 * setup.background.drift_ppm;
  const Duration truth = unix_time_at(now) - stepped.clock.at(now).time_since_epoch();
  const bool is_right = std::chrono::abs(reading->offset - truth) <= allowed;
  check(*reading->reached - truth <= allowed && (is_right || !reading->agreed), "cluster-time",
        [&] { return stepped.id.name() + " takes a wrong clock for the majority's"; });
}

}  // namespace

void check_clocks(const std::vector<Node>& nodes, const Node& stepped, const Output& output,
                  const ClusterChecker& cluster, const Setup& setup, Instant now) {
  if (leases_promised(setup) && !setup.waits_for_harm)
    check_leases(nodes, stepped, output, cluster, clocks_sound(setup), now);
  for_each_message(output, [&](const auto& message) { check_new_promise(stepped, message); });
  if (!setup.clock_jumps) check_cluster_time(nodes, stepped, setup, now);
  const auto age = stepped.replica->data_age();
  if (!age || setup.waits_for_harm) return;
  check_age(cluster, stepped.replica->applied_index(), *age, setup.background.drift_ppm, now,
            stepped.id.name());
}

void check_age(const ClusterChecker& cluster, raft::Index applied, Duration age,
               std::uint32_t drift_ppm, Instant now, const std::string& what) {
  // One microsecond is for rounding, and one for commits in later steps of the same microsecond.
  const Duration longest = age * 1'000'000 / (1'000'000 - drift_ppm) + 2us;
  check(applied >= cluster.committed_by(now - longest), "stale-read-age", [&] {
    return what + " has data older than its reported age of " + std::to_string(age.count()) + " us";
  });
}

}  // namespace anchor::sim
