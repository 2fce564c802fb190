#include "sim/checks/timer_checks.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/base/text.h"
#include "core/raft/waits.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// As the manual states them.
constexpr Duration kPromisedTimeout = 5s;
constexpr Duration kWhileVoterIsDown = 200ms;
constexpr Duration kLongestVoteWait = 20s;
constexpr std::uint64_t kPromisedDoublings = 3;
constexpr int kMissedHeartbeats = 2;

Duration bounded(const raft::State& state, Duration timeout) {
  return std::max(state.options.election_timeout, std::min(timeout, kPromisedTimeout));
}

bool wakes_by(const Node& node, Instant time) {
  return node.replica->deadline().value_or(Instant::max()) <= time;
}

// Returns the timeout that a leader's message asks for; nullopt if leaders do not send such ones.
std::optional<Duration> timeout_in(const raft::Message& message, Duration before) {
  if (const auto* append = std::get_if<raft::AppendEntries>(&message.body)) return append->timeout;
  if (const auto* beat = std::get_if<raft::Heartbeat>(&message.body)) return beat->timeout;
  if (std::holds_alternative<raft::InstallSnapshot>(message.body)) return before;
  return std::nullopt;
}

bool is_answer_to_leader(const raft::MessageBody& body) {
  return std::holds_alternative<raft::AppendAccepted>(body) ||
         std::holds_alternative<raft::AppendRejected>(body) ||
         std::holds_alternative<raft::HeartbeatReply>(body) ||
         std::holds_alternative<raft::SnapshotAccepted>(body);
}

}  // namespace

void TimerChecks::booted(const Node& node, const codec::StableState& /*stored*/) {
  const raft::Term term = node.replica->raft().term();
  if (!node.is_copy) timers_[node.number] = {.elections = {.led = term, .term = term}};
}

void TimerChecks::stepping(const Node& node, const std::vector<Input>& /*inputs*/) {
  timeout_before_ = node.replica->raft().state().timeout;
}

void TimerChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                          const Output& output) {
  if (node.is_copy) return;
  const raft::Raft& raft = node.replica->raft();
  check_timely(
      raft.state().timeout == bounded(raft.state(), raft.state().timeout), "campaigns-in-time",
      [&] { return node.id.name() + " has a timeout of " + duration_text(raft.state().timeout); });
  follow_connections(node, inputs);
  check_votes(node, inputs, output);
  hear_leader(node, inputs, output);
  check_campaign(node, output);
  check_candidate(node, inputs, output);
  std::optional<Leading>& leading = timers_[node.number].leading;
  if (leading && leading->term != raft.term()) leading.reset();
  if (!leading && raft.is_leader())
    leading = {.term = raft.term(), .members_changed = raft.state().now};
  if (!leading) return;
  hear_followers(node, inputs, *leading);
  if (has_event<raft::ConfigurationAppended>(output)) leading->members_changed = raft.state().now;
  check_snapshot_rate(node, output, *leading);
  if (raft.is_leader()) {
    note_appends(node, output, *leading);
    return check_heartbeats(node, *leading);
  }
  check_stepping_down(node, *leading);
  leading.reset();
}

// --- Followers ----------------------------------------------------------------------------------

void TimerChecks::follow_connections(const Node& node, const std::vector<Input>& inputs) {
  Timers& timers = timers_[node.number];
  if (timers.following)
    std::erase_if(timers.refusals, [&](Instant at) { return at < timers.following->heard; });
  for (const Input& input : inputs) {
    if (const auto* opened = std::get_if<PeerConnected>(&input)) {
      timers.connected[opened->start.peer] = opened->start;
    } else if (const auto* ended = std::get_if<PeerDisconnected>(&input)) {
      std::erase_if(timers.connected,
                    [&](const auto& each) { return each.second == ended->start; });
    } else if (const auto* refused = std::get_if<PeerRefused>(&input)) {
      const auto& leader = node.replica->raft().state().promise.leader;
      if (leader && leader->id == refused->peer && !timers.connected.contains(*leader))
        timers.refusals.push_back(node.replica->raft().state().now);
    }
  }
}

Duration TimerChecks::loyalty_of(const Node& node) const {
  const raft::Options& options = node.replica->raft().state().options;
  const Timers& timers = timers_[node.number];
  const auto refused = std::ranges::lower_bound(timers.refusals, timers.following->heard);
  if (refused == timers.refusals.end()) return options.election_timeout;
  const Duration to_reconnect = *refused - timers.following->heard + options.heartbeat_interval;
  return std::min(std::max(kMissedHeartbeats * options.heartbeat_interval, to_reconnect),
                  options.election_timeout);
}

void TimerChecks::check_votes(const Node& node, const std::vector<Input>& inputs,
                              const Output& output) const {
  const raft::State& state = node.replica->raft().state();
  const std::optional<Following>& following = timers_[node.number].following;
  if (!following || state.now - following->heard >= loyalty_of(node)) return;
  // After such an input, the voter may have had another leader when it voted.
  const auto may_replace_leader = [](const Input& input) {
    const auto* received = std::get_if<PeerMessage>(&input);
    if (received == nullptr) return false;
    const auto* request = std::get_if<raft::RequestVote>(&received->message.body);
    return request != nullptr ? request->transfer : timeout_in(received->message, {}).has_value();
  };
  if (std::ranges::any_of(inputs, may_replace_leader)) return;
  for_each_message(output, [&](const raft::Message& message) {
    const auto* vote = std::get_if<raft::VoteReply>(&message.body);
    check_timely(vote == nullptr || !vote->granted || state.promise.leader == message.to,
                 "keeps-to-its-leader", [&] {
                   return node.id.name() + " supports " + message.to.id.name() + " only " +
                          duration_text(state.now - following->heard) +
                          " after it heard its leader";
                 });
  });
}

void TimerChecks::hear_leader(const Node& node, const std::vector<Input>& inputs,
                              const Output& output) {
  const raft::State& state = node.replica->raft().state();
  const auto* follower = std::get_if<raft::Follower>(&node.replica->raft().role());
  if (follower == nullptr || !follower->leader) return;
  std::optional<Following>& following = timers_[node.number].following;
  // The first wait for a new leader also follows the server's own measurements.
  if (!following || has_event<raft::FollowsLeader>(output)) {
    const Instant latest = state.now + 2 * bounded(state, kPromisedTimeout);
    following = {state.now, std::min(*follower->election_deadline, latest)};
  }
  const auto wait_again = [&](Duration timeout) {
    following->gives_up = std::max(following->gives_up, state.now + 2 * bounded(state, timeout));
  };
  for (const Input& input : inputs) {
    const auto* received = std::get_if<PeerMessage>(&input);
    if (received == nullptr) continue;
    const raft::Message& message = received->message;
    const auto timeout = timeout_in(message, timeout_before_);
    if (!timeout || message.term != state.term() || message.to != state.self ||
        message.from_boot != follower->leader_boot || message.from != *follower->leader)
      continue;
    following->heard = state.now;
    wait_again(*timeout);
  }
  // A vote restarts the wait too, also a repeated one.
  for_each_message(output, [&](const raft::Message& message) {
    const auto* vote = std::get_if<raft::VoteReply>(&message.body);
    if (vote != nullptr && vote->granted && !vote->pre_vote) wait_again(timeout_before_);
  });
  check_timely(*follower->election_deadline <= std::max(following->gives_up, state.promise.until) &&
                   state.now < *follower->election_deadline,
               "campaigns-in-time",
               [&] { return node.id.name() + " waits for its leader for more than two timeouts"; });
}

void TimerChecks::check_campaign(const Node& node, const Output& output) const {
  const raft::State& state = node.replica->raft().state();
  const std::optional<Following>& following = timers_[node.number].following;
  for (const raft::Event& event : output.events) {
    const auto* campaign = std::get_if<raft::CampaignStarted>(&event);
    const bool gives_up = std::holds_alternative<raft::LeaderLost>(event) ||
                          (campaign != nullptr && campaign->pre_vote);
    if (!gives_up || !following) continue;
    const Duration silence = state.now - following->heard;
    check_timely(silence >= loyalty_of(node), "campaigns-in-time", [&] {
      return node.id.name() + " gives up on its leader after only " + duration_text(silence);
    });
  }
}

// A candidate's timeout doubles with each term that has had no leader.
void TimerChecks::check_candidate(const Node& node, const std::vector<Input>& inputs,
                                  const Output& output) {
  const raft::State& state = node.replica->raft().state();
  Elections& elections = timers_[node.number].elections;
  if (std::exchange(elections.term, state.term()) != state.term()) ++elections.entered;
  if (has_event<raft::FollowsLeader>(output) || has_event<raft::BecameLeader>(output))
    elections.entered = 0;
  if (node.replica->raft().leader()) elections.led = state.term();
  const auto* candidate = std::get_if<raft::Candidate>(&node.replica->raft().role());
  if (candidate == nullptr || candidate->pre_vote || !candidate->election_deadline ||
      std::exchange(elections.checked, state.term()) == state.term())
    return;
  // Another input may have changed the measurements since the timer was set.
  if (inputs.size() > 1) return;
  const auto timeout_after = [&](std::uint64_t terms) {
    const std::uint64_t doublings = std::clamp<std::uint64_t>(terms, 1, kPromisedDoublings + 1) - 1;
    return std::max(state.timeout, state.options.election_timeout * (1 << doublings));
  };
  const Duration wait = *candidate->election_deadline - state.now;
  const Duration for_votes = std::min(raft::wait_for_votes(state), kLongestVoteWait);
  const Duration longest = 2 * timeout_after(state.term().value() - elections.led.value());
  check_timely(wait >= timeout_after(elections.entered) + for_votes &&
                   wait <= std::max(longest + for_votes, state.promise.until - state.now),
               "campaigns-in-time",
               [&] { return node.id.name() + " gives its election " + duration_text(wait); });
}

// --- Leaders ------------------------------------------------------------------------------------

void TimerChecks::hear_followers(const Node& node, const std::vector<Input>& inputs,
                                 Leading& leading) {
  const raft::State& state = node.replica->raft().state();
  for (const Input& input : inputs) {
    const auto* received = std::get_if<PeerMessage>(&input);
    if (received == nullptr || !is_answer_to_leader(received->message.body)) continue;
    const raft::Message& message = received->message;
    Answers& answers = leading.followers[number_of(message.from.id)];
    answers.seen = state.now;
    if (message.term != leading.term || message.to != state.self ||
        message.from_boot < answers.boot || !state.configuration().has(message.from))
      continue;
    answers.boot = message.from_boot;
    answers.counted = state.now;
    const auto* accepted = std::get_if<raft::AppendAccepted>(&message.body);
    if (const auto sent = leading.sent.find(message.from);
        accepted != nullptr && sent != leading.sent.end())
      sent->second.awaits_commits = accepted->awaits_commits;
  }
}

// A part of one byte only asks for the follower's progress.
void TimerChecks::check_snapshot_rate(const Node& node, const Output& output, Leading& leading) {
  const raft::State& state = node.replica->raft().state();
  for (const raft::SnapshotChunk& chunk : output.snapshot_chunks) {
    if (chunk.max_bytes <= 1) continue;
    check_timely(leading.snapshots_paid <= state.now, "snapshots-keep-to-rate",
                 [&] { return node.id.name() + " sends a part of a snapshot too early"; });
    const std::uint64_t micros =
        chunk.max_bytes * 1'000'000 / state.options.snapshot_bytes_per_second;
    leading.snapshots_paid = state.now + std::chrono::microseconds(micros);
  }
}

void TimerChecks::note_appends(const Node& node, const Output& output, Leading& leading) {
  const raft::State& state = node.replica->raft().state();
  std::erase_if(leading.sent,
                [&](const auto& each) { return !state.configuration().has(each.first); });
  for (const auto& [id, progress] : node.replica->raft().leading()->followers)
    leading.sent.try_emplace(progress.peer, Sent{.round_at = state.now});
  for_each_message(output, [&](const raft::Message& message) {
    const auto* append = std::get_if<raft::AppendEntries>(&message.body);
    if (append == nullptr) return;
    Sent& sent = leading.sent.at(message.to);
    const bool has_new_round = std::exchange(sent.round, append->round) < append->round;
    const bool has_new_commit =
        std::exchange(sent.commit_index, append->commit_index) < append->commit_index;
    if (has_new_round) sent.round_at = state.now;
    check_timely(has_new_round || has_new_commit || !append->entries.empty(), "commits-are-told",
                 [&] { return node.id.name() + " repeats a notice to " + message.to.id.name(); });
  });
}

void TimerChecks::check_heartbeats(const Node& node, Leading& leading) {
  const raft::State& state = node.replica->raft().state();
  const raft::Leader& leader = *node.replica->raft().leading();
  const Instant next_step = node.replica->deadline().value_or(Instant::max());
  const bool is_quiet = state.commit_index == state.log.last().index;
  for (const auto& [id, progress] : leader.followers) {
    const Sent& sent = leading.sent.at(progress.peer);
    const Instant due = sent.round_at + state.options.heartbeat_interval;
    check_timely(state.now < due && next_step <= due, "heartbeats-in-time",
                 [&] { return node.id.name() + " leaves a heartbeat to " + id.name() + " out"; });
    const bool awaits = is_quiet && sent.awaits_commits && progress.replicating();
    check_timely(!awaits || sent.commit_index == state.commit_index, "commits-are-told",
                 [&] { return node.id.name() + " lets " + id.name() + " wait for a commit"; });
  }
  if (std::exchange(leading.round, leader.round) != leader.round)
    check_quorum_is_heard(node, leading);
}

void TimerChecks::check_quorum_is_heard(const Node& node, const Leading& leading) {
  const raft::State& state = node.replica->raft().state();
  const raft::Leader& leader = *node.replica->raft().leading();
  const auto is_heard = [&](const raft::ServerId& id) {
    const raft::Progress* progress = leader.follower(id);
    if (progress == nullptr) return true;
    const Instant last = std::max(leading.followers[number_of(id)].seen, leading.members_changed);
    const Duration first_answer = progress->boot == raft::Boot() ? leader.grace : Duration();
    return state.now - last <= bounded(state, progress->timeout) + first_answer + kWhileVoterIsDown;
  };
  // This step may have shortened the timeouts.
  check_timely(raft::is_quorum(state.configuration(), is_heard) || wakes_by(node, state.now),
               "steps-down-in-time",
               [&] { return node.id.name() + " still leads, although it hears no quorum"; });
}

// Requires: the node has stepped down, and has not left its term.
void TimerChecks::check_stepping_down(const Node& node, const Leading& leading) {
  const raft::State& state = node.replica->raft().state();
  if (!state.is_member() || state.has_blocked_voter()) return;
  const auto is_heard = [&](const raft::ServerId& id) {
    const auto& counted = leading.followers[number_of(id)].counted;
    return id == node.id || (counted && state.now - *counted < state.options.election_timeout);
  };
  check_timely(!raft::is_quorum(state.configuration(), is_heard), "steps-down-in-time",
               [&] { return node.id.name() + " steps down, although it hears a quorum"; });
}

}  // namespace anchor::sim
