#include "core/replica/requests/forwarding.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/raft/waits.h"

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

// On the leader, each other server counts as one client. Requests other than commands need not
// keep their order with those.
Sender sender_of(const raft::Message& message, const raft::ForwardRequest& request) {
  const std::uint64_t server = hash_bytes(as_bytes(message.from.id.name()));
  const bool command = std::holds_alternative<raft::Command>(request.proposal);
  return {server, command ? server + request.connection + 1 : server - request.connection};
}

}  // namespace

// --- On the server that forwards ----------------------------------------------------------------

bool LeaderContact::update(ReplicaState& replica, ClientRequests& requests) {
  const std::optional<raft::KnownLeader> leader = replica.raft.leader();
  const Instant given_up = replica.now + replica.leader_wait();
  // A message received after the connection was lost shows that the leader is reachable again.
  const auto* follower = std::get_if<raft::Follower>(&replica.raft.role());
  const bool heard = follower != nullptr && lost_leader_ && follower->heard > lost_leader_->at;
  if (heard && leader == lost_leader_->leader) lost_leader_.reset();

  const bool is_unreachable = leader_unreachable(replica);
  if (!std::exchange(was_unreachable_, is_unreachable) && is_unreachable) {
    limit_waits(replica, requests, given_up);
  }
  if (leader == replica.leader && replica.raft.term() == term_) return false;
  // A deposed leader that can be reached may still answer.
  const bool dead = lost_leader_ && leader && leader != lost_leader_->leader;
  limit_waits(replica, requests,
              dead ? replica.now + replica.options.raft.heartbeat_interval : given_up);
  if (dead) lost_leader_.reset();
  replica.leader = leader;
  term_ = replica.raft.term();
  if (leader) take_back_queries(replica, requests);
  return true;
}

// A query or renewal of a lease can be repeated, so it need not wait for an earlier leader, which
// may be frozen.
void LeaderContact::take_back_queries(const ReplicaState& replica, ClientRequests& requests) {
  std::erase_if(forwarded_, [&](const auto& each) {
    const Forwarded& sent = each.second;
    const ClientRequests::Request* request = requests.find(sent.id);
    if (request == nullptr || sent.term == term_ ||
        !std::holds_alternative<raft::Query>(std::get<raft::Proposal>(request->body)))
      return false;
    requests.await_leader(replica, sent.id);
    return true;
  });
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
  return replica.leader && term_ > refused_term_ && !replica.raft.paused() &&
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
         replica.now - follower->reached > 2 * raft.state().timeout;
}

// Limits the wait for answers from a deposed or unreachable leader, which may still answer.
void LeaderContact::limit_waits(const ReplicaState& replica, ClientRequests& requests,
                                Instant until) const {
  // A transfer is answered only after the election.
  const Instant later = until + raft::wait_for_change(replica.raft.state());
  for (const auto& [sequence, sent] : forwarded_) {
    const ClientRequests::Request* request = requests.find(sent.id);
    if (request != nullptr) requests.expire_by(sent.id, request->administers() ? later : until);
  }
}

void LeaderContact::forward(ReplicaState& replica, ClientRequests& requests,
                            ClientRequests::Unsent request) {
  const raft::KnownLeader& leader = *replica.leader;
  const raft::Term term = replica.raft.term();
  const std::uint64_t sequence = ++last_sequence_;
  forwarded_.emplace_hint(forwarded_.end(), sequence, Forwarded{request.id, leader, term});
  requests.forwarded(request.id, sequence);
  const bool command = std::holds_alternative<raft::Command>(request.proposal);
  replica.raft.send(leader.peer, raft::ForwardRequest{.sequence = sequence,
                                                      .leader_boot = leader.boot,
                                                      .leader_term = term,
                                                      .proposal = std::move(request.proposal),
                                                      .caller = command ? Caller() : request.caller,
                                                      .connection = line_number(
                                                          request.caller.sender, request.lane)});
}

void LeaderContact::ask_for_leadership(ReplicaState& replica) {
  const raft::TransferLeadership transfer{replica.raft.state().self.id};
  replica.raft.send(replica.leader->peer,
                    raft::ForwardRequest{.sequence = ++last_sequence_,
                                         .leader_boot = replica.leader->boot,
                                         .leader_term = replica.raft.term(),
                                         .proposal = raft::AdminRequest(transfer),
                                         .caller = Caller::server()});
}

void LeaderContact::withdraw_unwanted(ReplicaState& replica, ClientRequests& requests) const {
  while (const auto sequence = requests.take_unwanted(replica.now)) {
    const Forwarded& sent = forwarded_.at(*sequence);
    replica.raft.send(sent.leader.peer, raft::ForwardRequest{.sequence = *sequence,
                                                             .leader_boot = sent.leader.boot,
                                                             .leader_term = sent.term,
                                                             .proposal = raft::Query{},
                                                             .withdraws = true});
  }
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
  replica.raft.reply(origin.peer, std::move(reply));
}

bool TakenSequences::take(std::uint64_t sequence) {
  if (sequence > highest_) {
    if (sequence - 1 > highest_) gaps_.emplace(sequence - 1, highest_ + 1);
    highest_ = sequence;
  } else {
    const auto gap = gaps_.lower_bound(sequence);
    if (gap == gaps_.end() || sequence < gap->second) return false;
    const auto [last, first] = *gap;
    gaps_.erase(gap);
    if (first < sequence) gaps_.emplace(sequence - 1, first);
    if (sequence < last) gaps_.emplace(last, sequence + 1);
  }
  if (gaps_.size() > kMostGaps) gaps_.erase(gaps_.begin());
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
  return newest.sequences.take(sequence);
}

std::optional<ReceivedForwards::Received> ReceivedForwards::receive(
    ReplicaState& replica, const raft::Message& message, const raft::ForwardRequest& request) {
  const raft::State& state = replica.raft.state();
  // Do not answer a request meant for another boot or term: this server may have accepted it then.
  if (request.leader_boot != state.boot || request.leader_term != taken_.term())
    return std::nullopt;
  const bool leads = replica.raft.is_leader() && replica.raft.term() == request.leader_term;
  const ForwardedFrom origin{message.from, message.from_boot, request.sequence};
  if (request.withdraws) {
    const auto held = held_ids_.find(origin);
    if (held != held_ids_.end()) turn_back(replica, held->second, NotApplied{Refusal::kOverloaded});
    return std::nullopt;
  }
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
  Received received{{request.proposal, request.caller}, origin};
  received.caller.sender = sender_of(message, request);
  if (const auto* command = std::get_if<raft::Command>(&request.proposal)) {
    received.cost = kv::cost_of(replica.store, command->payload);
    received.lane = replica.unapplied.lane_of(received.cost);
  }
  if (replica.admits(received.lane) && !queued_.is_ahead_of(received.caller.sender, received.lane))
    return received;
  hold(replica, std::move(received));
  return std::nullopt;
}

void ReceivedForwards::hold(ReplicaState& replica, Received request) {
  // Queries and administrators' requests have a higher limit than commands, because a membership
  // change may end the delay.
  const bool command = request.lane != Lane::kNoCommand;
  const ReplicaOptions& options = replica.options;
  const Sender& sender = request.caller.sender;
  if (!counts_.has_room(sender, options.waiting_requests * (command ? 1 : 2)) ||
      (command && !bytes_.has_room(sender, options.waiting_bytes))) {
    return reply_to_forward(replica, request.origin, NotApplied{Refusal::kOverloaded});
  }
  counts_.add(sender, 1);
  bytes_.add(sender, raft::command_bytes(request.proposal));
  queued_.push({++last_id_, sender, request.lane, request.cost.work});
  // A wait for other clients' work may use most of a request's time. Other waits may not end.
  constexpr Duration kWaitForTurn = 3s;
  const bool awaits_turn = !replica.raft.paused() && !replica.writes_delayed_until();
  expiries_.set(last_id_, replica.now + (awaits_turn ? kWaitForTurn : replica.leader_wait()));
  held_ids_.emplace(request.origin, last_id_);
  held_.emplace(last_id_, std::move(request));
}

ReceivedForwards::Received ReceivedForwards::release(std::uint64_t id) {
  auto held = held_.extract(id);
  held_ids_.erase(held.mapped().origin);
  expiries_.erase(id);
  counts_.remove(held.mapped().caller.sender, 1);
  bytes_.remove(held.mapped().caller.sender, raft::command_bytes(held.mapped().proposal));
  return std::move(held.mapped());
}

void ReceivedForwards::turn_back(ReplicaState& replica, std::uint64_t id,
                                 const std::optional<Outcome>& outcome) {
  const Received request = release(id);
  queued_.erase(id, request.caller.sender, request.lane);
  reply_to_forward(replica, request.origin, outcome);
}

void ReceivedForwards::expire(ReplicaState& replica) {
  if (!has_queued()) return;
  if (!replica.raft.is_leader()) return return_all(replica);
  while (!held_.empty() && expiries_.next() <= replica.now) {
    turn_back(replica, expiries_.first(), NotApplied{Refusal::kOverloaded});
  }
}

void ReceivedForwards::return_all(ReplicaState& replica) {
  while (!held_.empty()) turn_back(replica, held_.begin()->first, std::nullopt);
}

std::optional<Instant> ReceivedForwards::deadline(const ReplicaState& replica) const {
  if (held_.empty()) return std::nullopt;
  return earlier(expiries_.next(), replica.writes_delayed_until());
}

void ReceivedForwards::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [id, held] : held_) bytes += raft::command_bytes(held.proposal);
  ANCHOR_ASSERT(bytes == bytes_.total() && held_.size() == queued_.size());
}

}  // namespace anchor
