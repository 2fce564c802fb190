#include "core/replica/forwarding.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/assert.h"

namespace anchor {
namespace {

raft::ForwardOutcome forwarded_as(Refusal refusal) {
  if (refusal == Refusal::kShortOfDisk) return raft::ForwardOutcome::kShortOfDisk;
  if (refusal == Refusal::kShortOfMemory) return raft::ForwardOutcome::kShortOfMemory;
  return raft::ForwardOutcome::kOverloaded;
}

// Returns the outcome in the leader's reply. If the reply does not fit the request, the outcome is
// unknown.
Outcome outcome_in(const raft::ForwardReply& reply, const raft::Proposal& proposal) {
  if (reply.outcome == raft::ForwardOutcome::kOverloaded) return NotApplied{Refusal::kOverloaded};
  if (reply.outcome == raft::ForwardOutcome::kShortOfDisk) return NotApplied{Refusal::kShortOfDisk};
  if (reply.outcome == raft::ForwardOutcome::kShortOfMemory) {
    return NotApplied{Refusal::kShortOfMemory};
  }
  if (reply.outcome == raft::ForwardOutcome::kDenied &&
      std::holds_alternative<Bytes>(reply.result)) {
    const auto result = kv::decode_result(std::get<Bytes>(reply.result));
    if (result && std::holds_alternative<kv::Denied>(*result)) return std::get<kv::Denied>(*result);
  }
  if (reply.outcome != raft::ForwardOutcome::kApplied) return OutcomeUnknown{};
  const bool administers = std::holds_alternative<raft::AdminRequest>(proposal);
  const auto* answer = std::get_if<raft::AdminAnswer>(&reply.result);
  if (administers != (answer != nullptr)) return OutcomeUnknown{};
  if (administers) return AdminDone{*answer};
  const Bytes& encoded = std::get<Bytes>(reply.result);
  if (std::holds_alternative<raft::Query>(proposal)) {
    auto told = kv::decode_lease_answer(encoded);
    return told ? Outcome(LeaseQueryDone{*std::move(told)}) : OutcomeUnknown{};
  }
  auto result = kv::decode_result(encoded);
  return result ? Outcome(WriteApplied{*std::move(result)}) : OutcomeUnknown{};
}

// Returns whether the request must be held: any request during a leadership transfer, and a command
// also while this leader delays writes.
bool must_wait(const ReplicaState& replica, const raft::Proposal& proposal) {
  if (replica.raft.transferring()) return true;
  return std::holds_alternative<raft::Command>(proposal) && replica.writes_delayed_until();
}

}  // namespace

// --- On the server that forwards ----------------------------------------------------------------

bool LeaderContact::update(ReplicaState& replica, ClientRequests& requests) {
  const std::optional<raft::KnownLeader> leader = replica.raft.leader();
  const Instant given_up = replica.now + replica.options.leader_wait;
  // A message received after the connection was lost shows that the leader is reachable again.
  const auto* follower = std::get_if<raft::Follower>(&replica.raft.role());
  const bool heard = follower != nullptr && lost_leader_ && follower->heard > lost_leader_->at;
  if (heard && leader == lost_leader_->leader) lost_leader_.reset();

  const bool is_unreachable = leader_unreachable(replica);
  if (!std::exchange(was_unreachable_, is_unreachable) && is_unreachable) {
    limit_waits(requests, given_up);
  }
  if (leader == replica.leader && replica.raft.term() == term_) return false;
  // A deposed leader that can be reached may still answer.
  const bool dead = lost_leader_ && leader && leader != lost_leader_->leader;
  limit_waits(requests, dead ? replica.now + replica.options.raft.heartbeat_interval : given_up);
  if (dead) lost_leader_.reset();
  replica.leader = leader;
  term_ = replica.raft.term();
  return true;
}

void LeaderContact::connection_lost(const ReplicaState& replica, const raft::ServerId& peer) {
  if (!replica.leader || replica.leader->peer.id != peer) return;
  lost_leader_ = LostLeader{*replica.leader, replica.now};
}

bool LeaderContact::leader_answers(const ReplicaState& replica) const {
  return replica.leader && !leader_unreachable(replica);
}

// Requests wait during a leadership transfer, and after the leader has refused one in this term.
// They also wait while the leader seems unreachable or this server's hard state is not durable: on
// a timeout, an unsent request is known not to be applied, but a sent one has an unknown outcome.
bool LeaderContact::takes_requests(const ReplicaState& replica) const {
  return replica.leader && term_ > refused_term_ && !replica.raft.transferring() &&
         !leader_unreachable(replica) &&
         (replica.raft.is_leader() || replica.raft.state().writes.hard_state_durable());
}

bool LeaderContact::leader_unreachable(const ReplicaState& replica) const {
  if (lost_leader_ && replica.leader == lost_leader_->leader) return true;
  // This server hears the leader, but the leader has not confirmed its messages for a while. Before
  // a leader has committed an entry of its term it cannot confirm any.
  const raft::Raft& raft = replica.raft;
  const auto* follower = std::get_if<raft::Follower>(&raft.role());
  return follower != nullptr && follower->leader &&
         raft.log().term_at(raft.commit_index()) == raft.term() &&
         replica.now - follower->reached > 2 * replica.options.raft.election_timeout;
}

// Limits the wait for answers from a deposed or unreachable leader, which may still answer.
void LeaderContact::limit_waits(ClientRequests& requests, Instant until) const {
  for (const auto& [sequence, sent] : forwarded_) requests.expire_by(sent.id, until);
}

void LeaderContact::forward(ReplicaState& replica, ClientRequests::Unsent request) {
  const raft::KnownLeader& leader = *replica.leader;
  const raft::Term term = replica.raft.term();
  const std::uint64_t sequence = ++last_sequence_;
  forwarded_.emplace_hint(forwarded_.end(), sequence, Forwarded{request.id, leader, term});
  const bool command = std::holds_alternative<raft::Command>(request.proposal);
  replica.raft.send(leader.peer,
                    raft::ForwardRequest{.sequence = sequence,
                                         .leader_boot = leader.boot,
                                         .leader_term = term,
                                         .proposal = std::move(request.proposal),
                                         .caller = command ? Caller() : request.caller});
}

void LeaderContact::receive(const ReplicaState& replica, ClientRequests& requests,
                            const raft::Message& message, const raft::ForwardReply& reply) {
  if (reply.requester_boot != replica.raft.state().boot) return;
  const auto sent = forwarded_.find(reply.sequence);
  if (sent == forwarded_.end()) return;
  const Forwarded forwarded = sent->second;
  if (forwarded.leader != raft::KnownLeader{message.from, message.from_boot}) return;
  forwarded_.erase(sent);
  if (reply.outcome == raft::ForwardOutcome::kNotApplied) {
    refused_term_ = std::max(refused_term_, forwarded.term);
    return requests.await_leader(replica, forwarded.id);
  }
  const ClientRequests::Request* request = requests.find(forwarded.id);
  if (request == nullptr) return;
  const auto& proposal = std::get<raft::Proposal>(request->body);
  requests.answer(forwarded.id, outcome_in(reply, proposal), replica.now);
}

void LeaderContact::forget_answered(const ClientRequests& requests) {
  requests.forget_answered(forwarded_, [&](auto answered) {
    std::erase_if(forwarded_, [&](const auto& sent) { return answered(sent.second.id); });
  });
}

// --- On the leader ------------------------------------------------------------------------------

void reply_to_forward(ReplicaState& replica, const ForwardedFrom& origin,
                      const std::optional<Outcome>& outcome) {
  raft::ForwardReply reply{.requester_boot = origin.boot,
                           .sequence = origin.sequence,
                           .outcome = raft::ForwardOutcome::kApplied};
  if (!outcome) {
    reply.outcome = raft::ForwardOutcome::kNotApplied;
  } else if (const auto* applied = std::get_if<WriteApplied>(&*outcome)) {
    // The other server answers when it applies the entry itself (kv::Origin).
    if (!kv::fits_reply(applied->result)) return;
    reply.result = kv::encode_result(applied->result);
  } else if (const auto* told = std::get_if<LeaseQueryDone>(&*outcome)) {
    reply.result = kv::encode_lease_answer(told->answer);
  } else if (const auto* done = std::get_if<AdminDone>(&*outcome)) {
    reply.result = done->answer;
  } else if (const auto* denied = std::get_if<kv::Denied>(&*outcome)) {
    reply.outcome = raft::ForwardOutcome::kDenied;
    reply.result = kv::encode_result(*denied);
  } else if (const auto* refused = std::get_if<NotApplied>(&*outcome)) {
    reply.outcome = forwarded_as(refused->reason);
  } else {
    reply.outcome = raft::ForwardOutcome::kUnknown;
  }
  replica.raft.send(origin.peer, std::move(reply));
}

bool SequenceWindow::take(std::uint64_t sequence) {
  if (sequence > highest_) {
    if (sequence - highest_ >= kRemembered) {
      taken_.reset();
    } else {
      for (std::uint64_t fresh = highest_; fresh < sequence;) taken_.reset(++fresh % kRemembered);
    }
    highest_ = sequence;
  } else if (highest_ - sequence >= kRemembered) {
    return false;
  }
  if (taken_.test(sequence % kRemembered)) return false;
  taken_.set(sequence % kRemembered);
  return true;
}

void TakenForwards::begin(raft::Term term) {
  ANCHOR_ASSERT(term > term_);
  term_ = term;
  origins_.clear();
}

bool TakenForwards::take(const raft::Peer& origin, raft::Boot boot, std::uint64_t sequence) {
  const auto found = origins_.try_emplace(origin, Origin{boot, {}}).first;
  Origin& newest = found->second;
  if (boot < newest.boot) return false;
  if (boot > newest.boot) newest = {boot, {}};
  return newest.window.take(sequence);
}

std::optional<ReceivedForwards::Received> ReceivedForwards::receive(
    ReplicaState& replica, const raft::Message& message, const raft::ForwardRequest& request) {
  const raft::State& state = replica.raft.state();
  // Do not answer a request meant for another boot or term: this server may have accepted it then.
  if (request.leader_boot != state.boot || request.leader_term != taken_.term())
    return std::nullopt;
  const bool leads = replica.raft.is_leader() && replica.raft.term() == request.leader_term;
  const ForwardedFrom origin{message.from, message.from_boot, request.sequence};
  if (!state.configuration().has(message.from) && !taken_.knows(message.from)) {
    // Servers that are not members are not remembered, since there may be any number of them. If
    // the sender may still be admitted, do not answer "not applied": this leader could later accept
    // a duplicate of the request. Such a sender has an incarnation beyond the end of the log.
    const bool may_be_admitted = message.from.incarnation.value() > state.log.last().index.value();
    if (!leads || !may_be_admitted) reply_to_forward(replica, origin, std::nullopt);
    return std::nullopt;
  }
  if (!taken_.take(message.from, message.from_boot, request.sequence)) return std::nullopt;
  if (!leads) {
    // The request was never accepted, and this server will not lead in that term again.
    reply_to_forward(replica, origin, std::nullopt);
    return std::nullopt;
  }
  const bool command = std::holds_alternative<raft::Command>(request.proposal);
  // A command queues behind those that have waited longer.
  if (!must_wait(replica, request.proposal) && (!command || held_.empty())) {
    return Received{origin, request.proposal, request.caller};
  }
  // Queries and administrators' requests have a higher limit than commands, because a membership
  // change may end the delay.
  const ReplicaOptions& options = replica.options;
  if (held_.size() >= options.waiting_requests * (command ? 1 : 2) ||
      (command && held_bytes_ >= options.waiting_bytes)) {
    reply_to_forward(replica, origin, NotApplied{Refusal::kOverloaded});
    return std::nullopt;
  }
  held_bytes_ += raft::command_bytes(request.proposal);
  held_.push_back({{origin, request.proposal, request.caller}, replica.now + options.leader_wait});
  return std::nullopt;
}

std::optional<ReceivedForwards::Received> ReceivedForwards::take_next(ReplicaState& replica) {
  while (!held_.empty()) {
    const bool leads = replica.raft.is_leader();
    const bool waiting = leads && must_wait(replica, held_.front().request.proposal);
    if (waiting && replica.now < held_.front().expires) return std::nullopt;
    Received request = std::move(held_.front().request);
    held_.pop_front();
    held_bytes_ -= raft::command_bytes(request.proposal);
    if (leads && !waiting) return request;
    reply_to_forward(
        replica, request.origin,
        leads ? std::optional<Outcome>(NotApplied{Refusal::kOverloaded}) : std::nullopt);
  }
  return std::nullopt;
}

void ReceivedForwards::return_all(ReplicaState& replica) {
  for (const Held& held : std::exchange(held_, {})) {
    reply_to_forward(replica, held.request.origin, std::nullopt);
  }
  held_bytes_ = 0;
}

std::optional<Instant> ReceivedForwards::deadline(const ReplicaState& replica) const {
  if (held_.empty()) return std::nullopt;
  return earlier(held_.front().expires, replica.writes_delayed_until());
}

void ReceivedForwards::check_invariants() const {
  std::size_t bytes = 0;
  for (const Held& held : held_) bytes += raft::command_bytes(held.request.proposal);
  ANCHOR_ASSERT(bytes == held_bytes_);
}

}  // namespace anchor
