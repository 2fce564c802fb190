#include "core/replica/leases/client_leases.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace anchor {
namespace {

// Maximum keys in an answer. With the longest keys that is 4 MB, half of the limit for a message
// between servers.
constexpr std::size_t kAnsweredKeysMost = 1000;

}  // namespace

// --- When leases expire -------------------------------------------------------------------------

void LeaseExpiry::begin(const kv::Leases& leases, Instant now) {
  end();
  leads_ = true;
  began_ = now;
  next_ = kv::LeaseId();
  const kv::Tree::Cursor last = leases.table().tree().last();
  last_ = kv::LeaseId(last.valid() ? kv::NumberedTable::number_of(*last.item()) : 0);
}

void LeaseExpiry::end() {
  leads_ = false;
  expiring_.clear();
}

void LeaseExpiry::advance(const kv::Leases& leases) {
  if (!leads_) return expiries_.sweep(batch_, [](kv::LeaseId) { return true; });
  if (!loading()) return;
  auto at = leases.table().from(std::exchange(next_, std::nullopt)->value());
  for (std::size_t count = 0; at.valid(); ++count, at.next()) {
    const kv::Lease lease = *kv::Leases::lease_of(*at.item());
    if (lease.id > last_) return;
    if (count == batch_) {
      next_ = lease.id;
      return;
    }
    if (!expiries_.of(lease.id) && !expiring(lease.id))
      expiries_.set(lease.id, earliest_expiry(lease));
  }
}

Instant LeaseExpiry::earliest_expiry(const kv::Lease& lease) const {
  return began_ + lengthened(lease.ttl, drift_ppm_);
}

void LeaseExpiry::renewed(kv::LeaseId id, Duration ttl, Instant now) {
  if (leads_) expiries_.set(id, now + lengthened(ttl, drift_ppm_));
}

void LeaseExpiry::release(kv::LeaseId id) {
  Hold& hold = holds_.at(id);
  if (--hold.count > 0) return;
  if (leads_ && hold.overdue && !expiries_.of(id)) expiries_.set(id, began_);
  holds_.erase(id);
}

void LeaseExpiry::deleted(kv::LeaseId id) {
  expiries_.erase(id);
  expiring_.erase(id);
}

// A lease that ends with its one key, or with all leases of its owner, gets no call to deleted().
// Checking two entries per new lease keeps such stale entries from piling up.
void LeaseExpiry::forget_deleted(const kv::Leases& leases) {
  expiries_.sweep(2, [&](kv::LeaseId id) { return !leases.find(id); });
}

Duration LeaseExpiry::remaining(const kv::Lease& lease, Instant now) const {
  const Instant ends = std::max(expiries_.of(lease.id).value_or(Instant()), earliest_expiry(lease));
  return std::max(Duration(), shortened(ends - now, drift_ppm_));
}

std::optional<Instant> LeaseExpiry::next_expiry() const {
  if (!leads_ || !expiries_.next()) return std::nullopt;
  return std::max(*expiries_.next(), postponed_until_);
}

kv::ExpireLeases LeaseExpiry::take_expired(const kv::Leases& leases, Instant now,
                                           std::uint64_t term) {
  // Maximum keys deleted by one entry, since applying it blocks later entries. A lease with more
  // keys expires alone.
  constexpr std::size_t kKeysPerEntry = 10'000;
  kv::ExpireLeases expire{.term = term, .leases = {}, .granted_before = leases.next_id()};
  std::size_t keys = 0;
  for (std::size_t looked_at = 0; looked_at < batch_; ++looked_at) {
    if (!expiries_.next() || *expiries_.next() > now) break;
    const kv::LeaseId id = expiries_.first();
    const auto lease = leases.find(id);
    if (!lease) {
      expiries_.erase(id);
      continue;
    }
    if (earliest_expiry(*lease) > now) {
      expiries_.set(id, earliest_expiry(*lease));
      continue;
    }
    if (const auto held = holds_.find(id); held != holds_.end()) {
      held->second.overdue = true;
      expiries_.erase(id);
      continue;
    }
    keys += leases.key_count(id);
    if (keys > kKeysPerEntry && !expire.leases.empty()) break;
    expiries_.erase(id);
    expiring_.insert(id);
    expire.leases.push_back(id);
  }
  return expire;
}

void LeaseExpiry::postpone(const kv::ExpireLeases& taken, Instant until) {
  for (const kv::LeaseId id : taken.leases) {
    expiring_.erase(id);
    expiries_.set(id, began_);
  }
  postponed_until_ = until;
}

// --- Renewals and queries -----------------------------------------------------------------------

std::vector<Settled> ClientLeases::end() {
  expiry_.end();
  unconfirmed_ = {};
  await_expiry_.clear();
  await_work_ = {};
  wanted_forwards_.clear();
  large_counts_ = {};
  std::vector<Settled> not_applied;
  for (auto& [id, query] : std::exchange(queries_, {})) {
    if (query.holds_lease) expiry_.release(query.query.id);
    not_applied.push_back({std::move(query.proposer), std::nullopt});
  }
  return not_applied;
}

// `result` may not match `command`: if a session reuses a sequence number, the store returns the
// result of the first command with that number.
void ClientLeases::applied(const ReplicaState& replica, const kv::Command& command,
                           const kv::CommandResult& result) {
  const kv::Leases& leases = replica.store.leases();
  const auto* done = std::get_if<kv::PutDone>(&result);
  const auto* granted = std::get_if<kv::LeaseGranted>(&result);
  if (done != nullptr || granted != nullptr) {
    const auto lease = leases.find(done != nullptr ? done->lease : granted->id);
    // A put with an existing lease does not renew it.
    if (!lease || (done != nullptr && !lease->of_key)) return;
    // An earlier lease with this id may have ended with its key, while its expiry was proposed.
    if (granted != nullptr) expiry_.deleted(lease->id);
    expiry_.renewed(lease->id, lease->ttl, replica.now);
    expiry_.forget_deleted(leases);
  } else if (const auto* revoke = std::get_if<kv::RevokeLease>(&command.body)) {
    if (std::holds_alternative<kv::LeaseRevoked>(result)) expiry_.deleted(revoke->id);
  } else if (const auto* expire = std::get_if<kv::ExpireLeases>(&command.body)) {
    for (const kv::LeaseId id : expire->leases) {
      // A new lease may have taken over the id.
      if (!leases.find(id)) expiry_.deleted(id);
    }
  }
}

std::optional<Outcome> ClientLeases::add_query(const ReplicaState& replica,
                                               const Proposer& proposer, const raft::Query& query,
                                               const Caller& caller) {
  const auto decoded = kv::decode_lease_query(query.payload);
  if (!decoded) return OutcomeUnknown{};
  // Each server limits its own clients fairly, so there is room here for all that it lets through.
  // Only large queries would pile up, and take the room of renewals.
  constexpr std::size_t kFewKeys = 16;
  const std::size_t most = replica.options.waiting_requests;
  const bool is_large =
      !decoded->keep_alive && replica.store.leases().key_count(decoded->id) > kFewKeys;
  if (queries_.size() >= 2 * most * replica.raft.configuration().members.size() ||
      (is_large && !large_counts_.has_room(caller.sender, (most + 7) / 8))) {
    return NotApplied{Refusal::kOverloaded};
  }
  if (is_large) large_counts_.add(caller.sender, 1);
  // A stranger must not keep a lease alive with requests that are denied later. The grant of an
  // unknown lease may not be applied yet.
  const auto lease = replica.store.leases().find(decoded->id);
  const bool holds =
      decoded->keep_alive && (!lease || !replica.store.access().check_use(caller, lease->owner));
  if (holds) expiry_.hold(decoded->id);
  const RequestId id(++last_query_);
  queries_.emplace_hint(queries_.end(), id, Query{proposer, *decoded, caller, holds, is_large});
  const auto* origin = std::get_if<ForwardedFrom>(&proposer);
  if (origin != nullptr && !decoded->keep_alive) wanted_forwards_.insert(*origin);
  // A forwarded query may confirm itself, but no other. It may have been delayed, and later queries
  // may have begun after another leader was elected.
  const auto index = origin != nullptr
                         ? replica.raft.read_index_without_round({origin->peer, origin->boot})
                         : std::nullopt;
  index ? unconfirmed_.add_confirmed(id, *index) : unconfirmed_.add(id);
  return std::nullopt;
}

std::vector<Settled> ClientLeases::take_answers(const ReplicaState& replica,
                                                const ClientRequests& requests,
                                                const std::vector<raft::ConfirmedRead>& confirmed) {
  for (const raft::ConfirmedRead& answer : confirmed) {
    if (!answer.by_lease) unconfirmed_.confirm(answer);
  }
  std::vector<Settled> answers;
  for (const RequestId id : std::exchange(await_expiry_, {})) serve(replica, requests, id, answers);
  for (const RequestId id : unconfirmed_.take_confirmed(replica.applied_index)) {
    const Query& asked = queries_.at(id);
    const std::size_t keys =
        asked.query.keep_alive ? 0 : replica.store.leases().key_count(asked.query.id);
    if (keys == 0) {
      serve(replica, requests, id, answers);
    } else {
      await_work_.push(asked.caller.sender, std::min(keys, kAnsweredKeysMost), id);
    }
  }
  for (kv::Work work(replica.options.work_per_step); !await_work_.empty() && !work.exhausted();)
    work.spend(serve(replica, requests, await_work_.pop(), answers));
  return answers;
}

// If a lease's expiry is proposed, queries about the lease wait until the expiry is applied. It is
// too late to renew the lease, but too early to report it as expired: the entry may be lost if this
// leader fails.
std::uint64_t ClientLeases::serve(const ReplicaState& replica, const ClientRequests& requests,
                                  RequestId id, std::vector<Settled>& answers) {
  if (expiry_.expiring(queries_.at(id).query.id)) {
    await_expiry_.push_back(id);
    return 0;
  }
  Query asked = std::move(queries_.extract(id).mapped());
  Outcome outcome = OutcomeUnknown{};
  std::uint64_t work = 0;
  if (!is_wanted(asked, requests, replica.now)) {
    outcome = NotApplied{Refusal::kOverloaded};
  } else if (replica.serves()) {
    outcome = answer_to(asked.query, asked.caller, replica, work);
  }
  if (const auto* origin = std::get_if<ForwardedFrom>(&asked.proposer)) withdraw(*origin);
  if (asked.holds_lease) expiry_.release(asked.query.id);
  if (asked.is_large) large_counts_.remove(asked.caller.sender, 1);
  answers.push_back({std::move(asked.proposer), std::move(outcome)});
  return work;
}

bool ClientLeases::is_wanted(const Query& asked, const ClientRequests& requests,
                             Instant now) const {
  if (asked.query.keep_alive) return true;
  if (const auto* origin = std::get_if<ForwardedFrom>(&asked.proposer))
    return wanted_forwards_.contains(*origin);
  const ClientRequests::Request* request = requests.find(std::get<RequestId>(asked.proposer));
  return request != nullptr && now < request->wanted_until;
}

Outcome ClientLeases::answer_to(const kv::LeaseQuery& query, const Caller& caller,
                                const ReplicaState& replica, std::uint64_t& work) {
  const kv::Leases& leases = replica.store.leases();
  const auto lease = leases.find(query.id);
  const kv::Access& access = replica.store.access();
  if (auto denied = access.check_use(caller, lease ? lease->owner : UserId())) {
    if (query.keep_alive || access.check(caller, kv::Right::kOperate)) return *std::move(denied);
  }
  if (!lease) return LeaseQueryDone{};
  if (query.keep_alive) expiry_.renewed(query.id, lease->ttl, replica.now);
  kv::LeaseStatus status{.ttl = lease->ttl, .remaining = expiry_.remaining(*lease, replica.now)};
  if (query.keep_alive) return LeaseQueryDone{status};
  status.owner = lease->owner;
  if (const kv::User* owner = access.find_user(lease->owner)) status.owner_name = owner->name;
  status.keys = leases.keys(query.id, {}, kAnsweredKeysMost);
  for (const std::string& key : status.keys)
    work += kv::Work::kPerReadItem + key.size() / kv::Work::kCopiedBytes;
  status.more_keys = leases.key_count(query.id) > status.keys.size();
  std::erase_if(status.keys, [&](const std::string& key) {
    return access.check(caller, kv::Right::kRead, key).has_value();
  });
  return LeaseQueryDone{std::move(status)};
}

// --- Deletion of expired leases -----------------------------------------------------------------

// Only one expiry entry is in flight at a time, so that clients' writes can run in between.
std::optional<Instant> ClientLeases::expiry_due(const ReplicaState& replica) const {
  // A client may wait for a large command before it sends its next renewal.
  if (replica.applies_slices) return std::nullopt;
  if (!replica.accepts_writes() || expiry_.any_expiring()) return std::nullopt;
  const auto due = expiry_.next_expiry();
  return due && replica.pauses.defers(*due) ? std::nullopt : due;
}

void ClientLeases::expire(ReplicaState& replica) {
  const kv::Leases& leases = replica.store.leases();
  expiry_.advance(leases);
  const auto due = expiry_due(replica);
  if (!due || *due > replica.now) return;
  const kv::ExpireLeases expired = expiry_.take_expired(leases, replica.pauses.horizon(replica.now),
                                                        replica.raft.term().value());
  if (expired.leases.empty()) return;
  if (!replica.propose(expired)) {
    expiry_.postpone(expired, replica.now + replica.options.raft.election_timeout);
  }
}

std::optional<Instant> ClientLeases::deadline(const ReplicaState& replica) const {
  const auto due = earlier(expiry_due(replica), unconfirmed_.deadline(replica));
  return expiry_.loading() || !await_work_.empty() ? earlier(due, replica.now) : due;
}

}  // namespace anchor
