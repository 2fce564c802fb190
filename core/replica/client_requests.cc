#include "core/replica/client_requests.h"

#include <algorithm>
#include <iterator>

#include "core/replica/features.h"

namespace anchor {
namespace {

bool administers(const ClientRequests::Request& request) {
  const auto* proposal = std::get_if<raft::Proposal>(&request.body);
  return proposal != nullptr && std::holds_alternative<raft::AdminRequest>(*proposal);
}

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

}  // namespace

// Returns whether another request may be accepted. Some room is reserved for requests that may end
// an overload, such as membership changes and deletes, and for those that renew leases.
bool ClientRequests::has_room_for(const ReplicaOptions& options, const RequestBody& body) const {
  const auto* command = std::get_if<kv::Command>(&body);
  const bool may_use_reserve = std::holds_alternative<raft::AdminRequest>(body) ||
                               std::holds_alternative<kv::LeaseQuery>(body) ||
                               (command != nullptr && !kv::may_grow(command->body));
  const auto at_most = [&](std::size_t bound) {
    return may_use_reserve ? bound + bound / 8 + 1 : bound;
  };
  if (requests_.size() - lock_requests_ >= at_most(options.waiting_requests) ||
      waiting_bytes_ >= at_most(options.waiting_bytes)) {
    return false;
  }
  // Waiting writes take at most half of the room, which leaves some for other requests.
  const std::size_t half = std::max<std::size_t>(1, options.waiting_requests / 2);
  return command == nullptr || unsent_writes_.size() < at_most(half);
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
  const auto* acquire = std::get_if<AcquireLock>(&input.body);
  const auto* release = std::get_if<ReleaseLock>(&input.body);
  if (acquire != nullptr || release != nullptr) {
    // Lock requests have a limit of their own, which also limits the requests that `locks_` makes.
    if (locks_.size() >= replica.options.waiting_requests) return refuse(Refusal::kOverloaded);
    if (acquire != nullptr) locks_.take(input.id, *acquire, input.deadline, now, input.caller);
    if (release != nullptr) locks_.take(input.id, *release, input.deadline, input.caller);
    return false;
  }
  const bool for_lock = Locks::is_internal_request(input.id);
  if (!for_lock && !has_room_for(replica.options, input.body)) return refuse(Refusal::kOverloaded);

  Request request{.deadline = input.deadline, .caller = input.caller};
  if (const auto* read = std::get_if<Read>(&input.body)) {
    request.body = *read;
  } else {
    request.body = proposal_for(input, replica.process());
    (writes(request) ? unsent_writes_ : unsent_others_).push_back(input.id);
  }
  const bool delayed = writes(request) && replica.writes_delayed_until();
  const Instant patience =
      leader_answers && !delayed ? input.deadline : now + replica.options.leader_wait;
  request.expires = std::min(input.deadline, patience);
  waiting_bytes_ += request.command_bytes();
  lock_requests_ += for_lock ? 1 : 0;
  add_expiry({request.expires, input.id});
  requests_.insert(input.id.value(), std::move(request));
  return true;
}

const ClientRequests::Request* ClientRequests::find(RequestId id) const {
  return requests_.find(id.value());
}

// --- Proposals to the leader --------------------------------------------------------------------

std::optional<ClientRequests::Unsent> ClientRequests::take_unsent(const ReplicaState& replica) {
  while (!unsent_others_.empty() || !unsent_writes_.empty()) {
    std::deque<RequestId>& unsent = unsent_others_.empty() ? unsent_writes_ : unsent_others_;
    if (unsent_others_.empty() && replica.writes_delayed_until()) return std::nullopt;
    const RequestId id = unsent.front();
    Request* found = requests_.find(id.value());
    unsent.pop_front();
    if (found == nullptr) continue;
    Request& request = *found;
    request.handed_over = true;
    set_expiry(id, request, request.deadline);
    return Unsent{id, std::get<raft::Proposal>(request.body), request.caller};
  }
  return std::nullopt;
}

void ClientRequests::await_leader(const ReplicaState& replica, RequestId id) {
  Request* found = requests_.find(id.value());
  if (found == nullptr) return;
  Request& request = *found;
  request.handed_over = false;
  set_expiry(id, request, std::min(request.deadline, replica.now + replica.options.leader_wait));
  (writes(request) ? unsent_writes_ : unsent_others_).push_back(id);
}

// --- Answers ------------------------------------------------------------------------------------

void ClientRequests::answer(RequestId id, Outcome&& outcome, Instant now) {
  if (find(id) != nullptr) reply(id, std::move(outcome), now);
}

void ClientRequests::reply(RequestId id, Outcome&& outcome, Instant now) {
  Request* found = requests_.find(id.value());
  if (found != nullptr) {
    erase_expiry({found->expires, id});
    waiting_bytes_ -= found->command_bytes();
    requests_.erase(id.value());
    lock_requests_ -= Locks::is_internal_request(id) ? 1 : 0;
  }
  if (Locks::is_internal_request(id)) return locks_.answered(id, outcome, now);
  if (replies_.empty()) replies_.reserve(std::min<std::size_t>(requests_.size() + 1, 256));
  replies_.emplace_back(id, std::move(outcome));
}

void ClientRequests::refuse_waiting(Instant now) {
  for (const std::uint64_t id : requests_.ids()) {
    const Request& request = *requests_.find(id);
    if (request.handed_over || administers(request)) continue;
    reply(RequestId(id), NotApplied{Refusal::kStateDistrusted}, now);
  }
  locks_.distrust(now);
}

std::vector<Reply> ClientRequests::take_replies() {
  std::ranges::move(locks_.take_replies(), std::back_inserter(replies_));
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

void ClientRequests::await_work(RequestId id) {
  requests_.find(id.value())->awaits_work = true;
  expire_at_deadline(id);
}

void ClientRequests::expire(const ReplicaState& replica) {
  while (!expiries_.empty() && expiries_.front().first <= replica.now) {
    const RequestId id = expiries_.front().second;
    const Request& request = *find(id);
    const bool delayed =
        writes(request) && !replica.raft.transferring() && replica.writes_delayed_until();
    const NotApplied refused{delayed || request.awaits_work ? Refusal::kOverloaded
                                                            : Refusal::kNoLeader};
    reply(id, request.handed_over ? Outcome{OutcomeUnknown{}} : Outcome{refused}, replica.now);
  }
  for (std::deque<RequestId>* unsent : {&unsent_writes_, &unsent_others_}) {
    forget_answered(*unsent, [&](auto answered) { std::erase_if(*unsent, answered); });
  }
}

std::optional<Instant> ClientRequests::deadline(const ReplicaState& replica) const {
  std::optional<Instant> due = locks_.due();
  if (locks_.has_requests()) due = earlier(due, replica.now);
  if (!expiries_.empty()) due = earlier(due, expiries_.front().first);
  if (!unsent_writes_.empty()) due = earlier(due, replica.writes_delayed_until());
  return due;
}

void ClientRequests::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [expires, id] : expiries_) {
    const Request* request = find(id);
    ANCHOR_ASSERT(request != nullptr && request->expires == expires);
    bytes += request->command_bytes();
  }
  ANCHOR_ASSERT(bytes == waiting_bytes_);
  ANCHOR_ASSERT(expiries_.size() == requests_.size());
}

}  // namespace anchor
