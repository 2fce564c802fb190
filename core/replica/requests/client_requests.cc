#include "core/replica/requests/client_requests.h"

#include <algorithm>

#include "core/kv/store/recompression.h"
#include "core/replica/features.h"

namespace anchor {
namespace {

bool writes(const ClientRequests::Request& request) {
  const auto* proposal = std::get_if<raft::Proposal>(&request.body);
  return proposal != nullptr && std::holds_alternative<raft::Command>(*proposal);
}

// Returns what is proposed to the leader for a request that is not a read.
raft::Proposal proposal_for(const ClientRequest& request, std::uint64_t process) {
  const RequestBody& body = request.body;
  if (const auto* admin = std::get_if<raft::AdminRequest>(&body)) return *admin;
  if (const auto* query = std::get_if<kv::LeaseQuery>(&body)) {
    return raft::Query{kv::encode_lease_query(*query)};
  }
  return raft::Command{kv::encode_command(std::get<kv::Command>(body), request.caller,
                                          {process, request.id.value()})};
}

std::uint64_t feature_level_requested(const RequestBody& body) {
  const auto* command = std::get_if<kv::Command>(&body);
  const auto* change =
      command == nullptr ? nullptr : std::get_if<kv::ChangeSettings>(&command->body);
  return change == nullptr ? 1 : kv::feature_level_in(change->values);
}

// Such a command must stay out of the log: programs of version 0.5.0 could not replay a backup
// that has it.
bool is_unknown_at_level(const RequestBody& body, const kv::Settings& settings) {
  const auto* command = std::get_if<kv::Command>(&body);
  return command != nullptr && kv::is_too_new_for(command->body, settings);
}

}  // namespace

// Returns whether another request may be accepted. Some room is reserved for requests that may end
// an overload, such as membership changes and deletes, and for those that renew leases.
bool ClientRequests::has_room_for(const ReplicaOptions& options, const ClientRequest& input) const {
  const RequestBody& body = input.body;
  const Sender& sender = input.caller.sender;
  const auto* command = std::get_if<kv::Command>(&body);
  const bool may_use_reserve = std::holds_alternative<raft::AdminRequest>(body) ||
                               std::holds_alternative<kv::LeaseQuery>(body) ||
                               (command != nullptr && !kv::may_grow(command->body));
  const auto at_most = [&](std::size_t bound) {
    return may_use_reserve ? bound + bound / 8 + 1 : bound;
  };
  if (!counts_.has_room(sender, at_most(options.waiting_requests)) ||
      !bytes_.has_room(sender, at_most(options.waiting_bytes))) {
    return false;
  }
  // Waiting writes take at most half of the room, which leaves some for other requests.
  const std::size_t half = std::max<std::size_t>(1, options.waiting_requests / 2);
  const std::size_t unsent = std::min(unsent_writes_.size() + queued_.size(), requests_.size());
  return command == nullptr || unsent < half ||
         unsent < at_most(half) + counts_.extra_for(sender, half);
}

// Lock requests have a limit of their own, which also limits the requests that `locks_` makes.
// Returns false at that limit.
bool ClientRequests::add_for_lock(const ReplicaState& replica, const ClientRequest& input) {
  const Sender& sender = input.caller.sender;
  const std::size_t limit = replica.options.waiting_requests;
  if (locks_.size() >= limit + lock_counts_.extra_for(sender, limit)) return false;
  lock_senders_.emplace(input.id, sender);
  lock_counts_.add(sender, 1);
  if (const auto* acquire = std::get_if<AcquireLock>(&input.body)) {
    locks_.take(input.id, *acquire, input.deadline, replica.now, input.caller);
  } else {
    locks_.take(input.id, std::get<ReleaseLock>(input.body), input.deadline, input.caller);
  }
  return true;
}

bool ClientRequests::add(const ReplicaState& replica, const ClientRequest& input,
                         bool leader_answers) {
  ANCHOR_ASSERT(find(input.id) == nullptr);
  const Instant now = replica.now;
  const auto refuse = [&](Refusal reason) {
    reply(input.id, NotApplied{reason}, now);
    return false;
  };
  if (!replica.serves() && !std::holds_alternative<raft::AdminRequest>(input.body)) {
    return refuse(Refusal::kStateDistrusted);
  }
  if (auto refused = refuse_feature_level(replica, feature_level_requested(input.body))) {
    reply(input.id, WriteApplied{*std::move(refused)}, now);
    return false;
  }
  if (is_unknown_at_level(input.body, replica.store.settings())) {
    reply(input.id, WriteApplied{kv::InvalidCommand{}}, now);
    return false;
  }
  if (std::holds_alternative<AcquireLock>(input.body) ||
      std::holds_alternative<ReleaseLock>(input.body)) {
    if (!add_for_lock(replica, input)) refuse(Refusal::kOverloaded);
    return false;
  }
  const bool for_lock = Locks::is_internal_request(input.id);
  if (!for_lock && !has_room_for(replica.options, input)) return refuse(Refusal::kOverloaded);

  Request request{
      .deadline = input.deadline, .caller = input.caller, .dictionary = input.dictionary};
  if (const auto* read = std::get_if<Read>(&input.body)) {
    request.body = *read;
  } else {
    request.body = proposal_for(input, replica.process());
    (writes(request) ? unsent_writes_ : unsent_others_).push_back(input.id);
  }
  if (const auto* command = std::get_if<kv::Command>(&input.body)) {
    window_.set_sync_time(replica.raft.state().writes.sync_time().peak(now));
    request.cost = kv::cost_of(replica.store, command->body, request.command_bytes());
    request.only_frees = request.cost.scans == 0
                             ? !kv::may_grow(command->body)
                             : std::holds_alternative<kv::RevokeLease>(command->body) ||
                                   std::holds_alternative<kv::RevokeLeasesOf>(command->body);
  }
  if (const auto* query = std::get_if<kv::LeaseQuery>(&input.body))
    request.reads_lease = !query->keep_alive;
  const bool delayed = writes(request) && replica.writes_delayed_until();
  const Instant patience =
      leader_answers && !delayed ? input.deadline : now + replica.leader_wait();
  request.expires = std::min(input.deadline, patience);
  bytes_.add(input.caller.sender, request.counted_bytes());
  if (!for_lock) counts_.add(input.caller.sender, 1);
  add_expiry({request.expires, input.id});
  requests_.insert(input.id.value(), std::move(request));
  return true;
}

void ClientRequests::client_gone(const ReplicaState& replica, const ClientGone& gone) {
  locks_.abandon(gone.id, replica.now);
  Request* request = requests_.find(gone.id.value());
  if (request == nullptr || request->only_frees) return;
  const bool reads = request->reads_lease || std::holds_alternative<Read>(request->body);
  if (!writes(*request) && !reads) return;
  if (!gone.may_listen && !request->may_be_logged())
    return reply(gone.id, NotApplied{Refusal::kOverloaded}, replica.now);
  const Duration grace = gone.may_listen ? replica.options.leader_wait : Duration();
  request->wanted_until = std::min(request->wanted_until, replica.now + grace);
  if (std::holds_alternative<Forwarded>(request->stage))
    withdrawals_.set(gone.id, request->wanted_until);
}

const ClientRequests::Request* ClientRequests::find(RequestId id) const {
  return requests_.find(id.value());
}

// --- Proposals to the leader --------------------------------------------------------------------

// A follower sends little more than the leader admits. The rest waits here, where the clients are
// known, and can still be dropped.
bool ClientRequests::is_open(const ReplicaState& replica, Lane lane) const {
  if (!window_.is_open()) return false;
  if (replica.raft.is_leader()) return replica.admits(lane);
  return sent_work_[lane] <= (lane == Lane::kLong ? 0 : replica.options.unapplied_work / 2);
}

std::optional<ClientRequests::Unsent> ClientRequests::take_unsent(const ReplicaState& replica) {
  while (!unsent_others_.empty() || !unsent_writes_.empty()) {
    std::deque<RequestId>& unsent = unsent_others_.empty() ? unsent_writes_ : unsent_others_;
    const RequestId id = unsent.front();
    Request* found = requests_.find(id.value());
    unsent.pop_front();
    if (found == nullptr) continue;
    Request& request = *found;
    if (!writes(request)) return hand_over(id, request, replica.now);
    const Sender& sender = request.caller.sender;
    request.lane = replica.unapplied.lane_of(request.cost);
    if (!queued_.is_ahead_of(sender, request.lane) && is_open(replica, request.lane))
      return hand_over(id, request, replica.now);
    queued_.push({id.value(), sender, request.lane, request.cost.work});
    request.stage = AwaitsTurn{};
    request.wait = {replica.now};
    // A write that is sent at the last moment would have an unknown outcome.
    expire_by(id, request.deadline - (request.deadline - replica.now) / 4);
  }
  return std::nullopt;
}

std::optional<ClientRequests::Unsent> ClientRequests::take_due(Lane lane, Instant now) {
  const RequestId id(queued_.pop(lane));
  if (take_turn(id, now) == nullptr) return std::nullopt;
  Request& request = *requests_.find(id.value());
  if (now + window_.time_for(request.command_bytes()) * 5 / 4 <= request.deadline)
    return hand_over(id, request, now);
  reply(id, NotApplied{Refusal::kOverloaded}, now);
  return std::nullopt;
}

ClientRequests::Unsent ClientRequests::hand_over(RequestId id, Request& request, Instant now) {
  request.stage = HandedOver{};
  request.ticket = window_.enter(request.command_bytes(), now);
  set_expiry(id, request, request.deadline);
  return {{std::get<raft::Proposal>(request.body), request.caller, request.lane, request.cost}, id};
}

void ClientRequests::forwarded(RequestId id, std::uint64_t sequence) {
  Request& request = *requests_.find(id.value());
  ANCHOR_ASSERT(request.may_be_logged());
  request.stage = Forwarded{sequence};
  sent_work_[request.lane] += request.cost.work;
  if (request.wanted_until != Instant::max()) withdrawals_.set(id, request.wanted_until);
  // The writes behind it would wait at the leader, and keep other clients' from being sent.
  if (request.lane == Lane::kLong) queued_.pause(line_number(request.caller.sender, Lane::kLong));
}

void ClientRequests::end_forwarding(RequestId id, Request& request) {
  if (!std::holds_alternative<Forwarded>(request.stage)) return;
  request.stage = HandedOver{};
  sent_work_[request.lane] -= request.cost.work;
  withdrawals_.erase(id);
  if (request.lane == Lane::kLong) queued_.resume();
}

std::optional<std::uint64_t> ClientRequests::take_unwanted(Instant now) {
  if (withdrawals_.next().value_or(Instant::max()) > now) return std::nullopt;
  const RequestId id = withdrawals_.first();
  withdrawals_.erase(id);
  return std::get<Forwarded>(find(id)->stage).sequence;
}

void ClientRequests::leader_changed() {
  requests_.for_each(
      [this](std::uint64_t id, Request& request) { end_forwarding(RequestId(id), request); });
}

void ClientRequests::await_leader(const ReplicaState& replica, RequestId id) {
  Request* found = requests_.find(id.value());
  if (found == nullptr) return;
  Request& request = *found;
  if (request.wanted_until <= replica.now)
    return reply(id, NotApplied{Refusal::kOverloaded}, replica.now);
  end_forwarding(id, request);
  window_.cancel(request.ticket);
  request.stage = AwaitsLeader{};
  set_expiry(id, request, std::min(request.deadline, replica.now + replica.leader_wait()));
  (writes(request) ? unsent_writes_ : unsent_others_).push_back(id);
}

// --- Answers ------------------------------------------------------------------------------------

void ClientRequests::answer(RequestId id, Outcome&& outcome, Instant now) {
  Request* request = requests_.find(id.value());
  if (request == nullptr) return;
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr || !std::holds_alternative<kv::DictionaryDropped>(applied->result))
    return reply(id, std::move(outcome), now);
  if (!send_plain(id, *request, now)) reply(id, NotApplied{Refusal::kOverloaded}, now);
}

// Returns false if the command is no longer wanted, or is damaged.
bool ClientRequests::send_plain(RequestId id, Request& request, Instant now) {
  const kv::SharedDictionary dictionary = std::move(request.dictionary);
  if (!dictionary || request.wanted_until <= now) return false;
  Bytes& payload = std::get<raft::Command>(std::get<raft::Proposal>(request.body)).payload;
  auto command = kv::decode_command(payload);
  if (!command || !kv::expand_values(command->body, *dictionary)) return false;
  end_forwarding(id, request);
  bytes_.remove(request.caller.sender, request.counted_bytes());
  payload = kv::encode_command(*command);
  request.cost.saved_bytes = 0;
  bytes_.add(request.caller.sender, request.counted_bytes());
  window_.cancel(request.ticket);
  request.stage = AwaitsLeader{};
  unsent_writes_.push_back(id);
  return true;
}

void ClientRequests::reply(RequestId id, Outcome&& outcome, Instant now) {
  Request* found = requests_.find(id.value());
  std::uint64_t work = 0;
  Duration queued{};
  if (found != nullptr) {
    if (!std::holds_alternative<NotApplied>(outcome) || !writes(*found)) work = found->cost.work;
    if (found->wait) queued = work > 0 ? found->wait->took : now - found->wait->began;
    if (std::holds_alternative<AwaitsTurn>(found->stage) && writes(*found))
      queued_.erase(id.value(), found->caller.sender, found->lane);
    end_forwarding(id, *found);
    if (std::holds_alternative<NotApplied>(outcome)) window_.cancel(found->ticket);
    window_.finish(found->ticket, now);
    erase_expiry({found->expires, id});
    bytes_.remove(found->caller.sender, found->counted_bytes());
    if (!Locks::is_internal_request(id)) counts_.remove(found->caller.sender, 1);
    requests_.erase(id.value());
  }
  if (Locks::is_internal_request(id)) return locks_.answered(id, outcome, now);
  if (replies_.empty()) replies_.reserve(std::min<std::size_t>(requests_.size() + 1, 256));
  replies_.emplace_back(id, std::move(outcome), work, queued);
}

void ClientRequests::refuse_waiting(Instant now) {
  for (const std::uint64_t id : requests_.ids()) {
    const Request& request = *requests_.find(id);
    if (request.may_be_logged() || request.administers()) continue;
    reply(RequestId(id), NotApplied{Refusal::kStateDistrusted}, now);
  }
  locks_.distrust(now);
}

std::vector<Reply> ClientRequests::take_replies() {
  for (Reply& reply : locks_.take_replies()) {
    if (const auto sender = lock_senders_.extract(reply.id))
      lock_counts_.remove(sender.mapped(), 1);
    replies_.push_back(std::move(reply));
  }
  return std::exchange(replies_, {});
}

// --- Expiry -------------------------------------------------------------------------------------

void ClientRequests::add_expiry(const Expiry& expiry) {
  if (expiries_.empty() || expiries_.back() < expiry) return expiries_.push_back(expiry);
  expiries_.insert(std::ranges::lower_bound(expiries_, expiry), expiry);
}

void ClientRequests::erase_expiry(const Expiry& expiry) {
  if (expiries_.front() == expiry) return expiries_.pop_front();
  expiries_.erase(std::ranges::lower_bound(expiries_, expiry));
}

void ClientRequests::set_expiry(RequestId id, Request& request, Instant expires) {
  if (request.expires == expires) return;
  erase_expiry({request.expires, id});
  request.expires = expires;
  add_expiry({expires, id});
}

void ClientRequests::expire_by(RequestId id, Instant expires) {
  Request* found = requests_.find(id.value());
  if (found == nullptr) return;
  set_expiry(id, *found, std::min(found->expires, expires));
}

void ClientRequests::expire_at_deadline(RequestId id) {
  Request* found = requests_.find(id.value());
  if (found != nullptr) set_expiry(id, *found, found->deadline);
}

void ClientRequests::await_work(RequestId id, Instant now) {
  Request& request = *requests_.find(id.value());
  request.stage = AwaitsTurn{};
  request.wait = {now};
  expire_at_deadline(id);
}

const ClientRequests::Request* ClientRequests::take_turn(RequestId id, Instant now) {
  Request* request = requests_.find(id.value());
  if (request == nullptr) return nullptr;
  ANCHOR_ASSERT(std::holds_alternative<AwaitsTurn>(request->stage));
  request->wait->took = now - request->wait->began;
  if (now <= std::min(request->wanted_until, request->deadline)) return request;
  reply(id, NotApplied{Refusal::kOverloaded}, now);
  return nullptr;
}

void ClientRequests::expire(const ReplicaState& replica) {
  while (!expiries_.empty() && expiries_.front().first <= replica.now) {
    const RequestId id = expiries_.front().second;
    const Request& request = *find(id);
    const bool lacks_leader = writes(request) && (!replica.leader || replica.raft.paused());
    const NotApplied refused{request.wait && !lacks_leader ? Refusal::kOverloaded
                                                           : Refusal::kNoLeader};
    reply(id, request.may_be_logged() ? Outcome{OutcomeUnknown{}} : Outcome{refused}, replica.now);
  }
  for (std::deque<RequestId>* unsent : {&unsent_writes_, &unsent_others_}) {
    forget_answered(*unsent, [&](auto answered) { std::erase_if(*unsent, answered); });
  }
}

std::optional<Instant> ClientRequests::deadline(const ReplicaState& replica) const {
  std::optional<Instant> due = earlier(locks_.due(), withdrawals_.next());
  if (locks_.has_requests() || locks_.is_searching()) due = earlier(due, replica.now);
  if (!expiries_.empty()) due = earlier(due, expiries_.front().first);
  if (has_queued()) due = earlier(due, replica.writes_delayed_until());
  return due;
}

void ClientRequests::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [expires, id] : expiries_) {
    const Request* request = find(id);
    ANCHOR_ASSERT(request != nullptr && request->expires == expires);
    bytes += request->counted_bytes();
  }
  ANCHOR_ASSERT(bytes == bytes_.total());
  ANCHOR_ASSERT(expiries_.size() == requests_.size());
}

}  // namespace anchor
