#include "core/raft/election.h"

#include <algorithm>
#include <utility>
#include <vector>
#include "core/base/assert.h"
#include "core/raft/blockage.h"
#include "core/raft/leader_lease.h"
#include "core/raft/membership.h"
#include "core/raft/replication.h"
#include "core/raft/waits.h"

namespace anchor::raft {

// --- The voter ----------------------------------------------------------------------------------

namespace {

// Returns whether a leader other than `candidate` may be alive: this server leads, or has heard
// from another leader within the minimum election timeout, and does not take it for dead. It then
// ignores the candidate, so that a server that was cut off or removed does not disturb the others
// (dissertation 4.2.3). Leases depend on this (leader_lease.h).
bool leader_alive(const State& state, const Role& role, const Peer& candidate) {
  // A promise does not block the leader that received it: if that server asks for votes, it has
  // restarted or stepped down.
  return std::holds_alternative<Leader>(role) || promised_to_another(state, candidate);
}

// Returns whether to grant the request. For a vote, this server must already be in its term.
// Two quorums of equal or consecutive configurations share a voter (4.3). That voter has one vote
// in a term, so a term has one leader at most. It also refuses a log that is behind its own, so a
// leader has every committed entry (3.6.1).
bool would_grant(const State& state, const Peer& candidate, const RequestVote& request) {
  // A contradicted server accepts no entries, so its log cannot be compared with a candidate's.
  if (state.trust.contradicted()) return false;
  if (state.hard_state.log_end_unknown) return false;
  const bool up_to_date = at_least_as_up_to_date(request.last, state.log.last());
  if (request.pre_vote) return up_to_date && request.campaign_term > state.term();
  const bool free = !state.hard_state.vote || state.hard_state.vote == candidate;
  return up_to_date && free && request.campaign_term == state.term();
}

}  // namespace

void handle_request_vote(State& state, Role& role, const Message& message,
                         const RequestVote& request) {
  const auto answer = [&](bool granted) {
    state.send(message.from, VoteReply{.campaign_term = request.campaign_term,
                                       .pre_vote = request.pre_vote,
                                       .granted = granted,
                                       .log_end_unknown = state.hard_state.log_end_unknown});
  };
  if (!request.transfer && leader_alive(state, role, message.from)) {
    // A pre-vote is answered, so that a sender whose term is behind learns ours.
    if (request.pre_vote) answer(false);
    return;
  }
  if (request.pre_vote) return answer(would_grant(state, message.from, request));

  if (message.term > state.term()) {
    if (!request.transfer) state.measurements.note_election(state.now);
    become_follower(state, role, message.term, std::nullopt, message.from.id.name() + " campaigns");
  }
  const bool granted = would_grant(state, message.from, request);
  if (granted) {
    state.vote_for(message.from);
    if (!std::holds_alternative<Follower>(role)) {
      become_follower(state, role, state.term(), std::nullopt,
                      "votes for " + message.from.id.name());
    }
    auto& follower = std::get<Follower>(role);
    follower.patience = state.random_election_timeout();
    follower.election_deadline = campaign_due(state, follower.patience);
  }
  answer(granted);
}

void become_follower(State& state, Role& role, Term term, std::optional<Peer> leader,
                     const std::string& reason) {
  if (const auto* former = std::get_if<Leader>(&role)) {
    const bool handed_over = former->transfer && former->transfer->asked;
    state.leader_news.ended =
        handed_over ? LeaderNews::End::kHandedOver : LeaderNews::End::kDeposed;
    state.output.events.push_back(LostLeadership{state.term(), reason});
    state.snapshots.request_compaction();  // the log is no longer kept for followers
  }
  if (term > state.term()) state.enter_term(term);
  if (leader) {
    state.output.events.push_back(FollowsLeader{term, leader->id});
    state.terms_without_leader = 0;
  }
  state.timeout = measured_timeout(state);
  const Duration patience = state.random_election_timeout();
  role = Follower{.leader = std::move(leader),
                  .heard = state.now,
                  .reached = state.now,
                  .election_deadline = campaign_due(state, patience),
                  .patience = patience,
                  .verified = state.commit_index};
}

void await_election(const State& state, Follower& follower) {
  if (follower.leader || state.terms_without_leader == 0) return;
  follower.election_deadline = election_given_up(state, follower.patience);
}

// --- The candidate ------------------------------------------------------------------------------

namespace {

void request_votes(State& state, const Candidate& candidate) {
  const Term campaign_term = candidate.pre_vote ? state.term().next() : state.term();
  for (const Member& member : state.configuration().members) {
    if (member.id == state.self.id || !state.configuration().is_voter(member.id)) continue;
    state.send(member.peer(), RequestVote{.campaign_term = campaign_term,
                                          .pre_vote = candidate.pre_vote,
                                          .transfer = candidate.transfer,
                                          .last = state.log.last()});
  }
}

// A leader has voted for itself, so its vote helps no rival in this term. Its no-op entry commits
// the entries of earlier terms (3.6.2).
void become_leader(State& state, Role& role, std::vector<ServerId> votes) {
  ANCHOR_ASSERT(state.hard_state.vote == state.self);
  state.output.events.push_back(BecameLeader{state.term(), std::move(votes)});
  state.terms_without_leader = 0;
  Leader leader{.heartbeat_due = state.now, .grace = wait_for_votes(state)};
  const auto& candidate = std::get<Candidate>(role);
  // The votes have just shown how long an answer may take.
  leader.grace += std::min(state.now - candidate.asked, kLongestTimeout);
  leader.chosen = candidate.chosen;
  follow_configuration(state, leader);
  leader.uncommitted_bytes = state.log.bytes_between(state.commit_index, state.log.last().index);
  leader.first_index = append_as_leader(state, leader, NoOp{}).index;
  role = std::move(leader);
}

void count_votes(State& state, Role& role) {
  const auto& candidate = std::get<Candidate>(role);
  const auto granted = [&](const ServerId& id) { return candidate.granted.contains(id); };
  if (!is_quorum(state.configuration(), granted)) return;
  if (candidate.pre_vote) {
    start_election(state, role, false, "won the pre-vote");
  } else {
    become_leader(state, role,
                  std::vector<ServerId>(candidate.granted.begin(), candidate.granted.end()));
  }
}

}  // namespace

void start_pre_vote(State& state, Role& role, const std::string& reason) {
  state.output.events.push_back(CampaignStarted{state.term().next(), true, reason});
  state.timeout = measured_timeout(state);
  role = Candidate{.pre_vote = true,
                   .granted = {state.self.id},
                   .election_deadline = campaign_due(state, state.random_election_timeout())};
  request_votes(state, std::get<Candidate>(role));
  count_votes(state, role);
}

void start_election(State& state, Role& role, bool transfer, const std::string& reason) {
  state.enter_term(state.term().next());
  state.vote_for(state.self);
  if (!transfer) state.measurements.note_election(state.now);
  state.output.events.push_back(CampaignStarted{state.term(), false, reason});
  role = Candidate{.pre_vote = false, .transfer = transfer, .election_deadline = std::nullopt};
  request_votes(state, std::get<Candidate>(role));
}

// A vote that is not durable could be forgotten in a crash, and given to a second candidate.
void count_own_vote(State& state, Role& role) {
  auto* candidate = std::get_if<Candidate>(&role);
  if (candidate == nullptr || candidate->pre_vote || candidate->election_deadline) return;
  if (!state.writes.hard_state_durable()) return;
  // When its own vote is durable, the vote counts, the timer starts and the requests are sent.
  candidate->granted.insert(state.self.id);
  candidate->asked = state.now;
  candidate->election_deadline = election_given_up(state, state.random_election_timeout());
  count_votes(state, role);
}

void handle_vote_reply(State& state, Role& role, const Message& message, const VoteReply& reply) {
  auto* candidate = std::get_if<Candidate>(&role);
  if (candidate == nullptr || candidate->pre_vote != reply.pre_vote) return;
  const Term campaign = candidate->pre_vote ? state.term().next() : state.term();
  // A pre-vote is granted in the voter's own term, which may be lower than ours.
  if (reply.campaign_term != campaign) return;
  if (!reply.pre_vote && message.term != state.term()) return;
  const Member* voter = state.configuration().find(message.from.id);
  if (voter == nullptr || voter->peer() != message.from) return;
  state.vote_answers.note_answer(message.from.id, reply.granted, state.now);
  if (reply.log_end_unknown) state.vote_answers.note_damage(message.from.id, state.now);
  // Before its own vote is durable, this server has not asked for votes.
  if (!reply.granted || !candidate->election_deadline) return;
  candidate->granted.insert(message.from.id);
  count_votes(state, role);
}

// --- A leader whose process has ended -----------------------------------------------------------

void suspect_leader(State& state, Follower& follower) {
  if (follower.early_campaign || state.member_records.connected(*follower.leader) != nullptr)
    return;
  // On a slow link, this wait outlasts every promise.
  const Instant reconnected = state.now + wait_for_reconnection(state, follower.leader->id);
  shorten_promise(state, follower.heard, reconnected);
  follower.early_campaign =
      std::max(reconnected, state.promise.until) + wait_for_turn(state, follower.leader->id);
}

void campaign_early(State& state, Role& role) {
  auto* follower = std::get_if<Follower>(&role);
  if (follower == nullptr || state.now < follower->early_campaign.value_or(Instant::max())) return;
  follower->early_campaign.reset();
  const Instant regular = *follower->election_deadline;
  if (!follower->leader || state.now >= regular || !state.may_campaign() ||
      disk_delays_campaign(state, *follower) || blockage_delays_campaign(state, *follower))
    return;
  const std::string reason = follower->leader->id.name() + " refuses connections";
  state.output.events.push_back(LeaderLost{state.term(), reason});
  start_pre_vote(state, role, reason);
  auto* candidate = std::get_if<Candidate>(&role);
  if (candidate != nullptr && candidate->pre_vote) candidate->election_deadline = regular;
}

// --- Stalled and damaged disks ------------------------------------------------------------------

bool disk_delays_campaign(const State& state, const Follower& follower) {
  const bool patient =
      state.now - follower.heard < kStalledCampaignTimeouts * state.options.election_timeout;
  return state.disk_stalls() && (patient || !state.writes.hard_state_durable());
}

// A leader stamps its requests only after it has committed an entry of its own term, so the commit
// index covers all that earlier leaders have committed, or still may. If the stamp names this boot,
// the leader no longer counts what earlier boots have acknowledged (Progress::restarted).
void learn_log_end(const State& state, Follower& follower, const AppendEntries& request) {
  if (!state.hard_state.log_end_unknown || follower.known_end) return;
  if (request.stamp && request.stamp->boot == state.boot) follower.known_end = request.commit_index;
}

void reach_log_end(State& state, const Follower& follower) {
  if (!state.hard_state.log_end_unknown || !follower.known_end) return;
  if (std::min(follower.verified, state.log.durable_index()) < *follower.known_end) return;
  state.hard_state.log_end_unknown = false;
  state.writes.hard_state_changed();
  state.output.events.push_back(LogEndKnown{state.term(), *follower.known_end});
}

}  // namespace anchor::raft
