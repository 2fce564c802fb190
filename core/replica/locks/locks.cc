#include "core/replica/locks/locks.h"

#include <algorithm>

#include "core/base/text.h"

namespace anchor {
namespace {

constexpr std::string_view kLines = "lock/";
constexpr std::size_t kSuffixBytes = 1 + LockSearches::kDigits;

// A lock is granted only if its lease was renewed within the last recent(); otherwise the lease is
// renewed first. While a request waits, its lease is renewed every keep_alive_interval().
Duration recent(const AcquireLock& request) {
  return request.ttl / 10;
}
Duration keep_alive_interval(const AcquireLock& request) {
  return request.ttl / 3;
}

// When to repeat a request to the replica that failed, and how long to wait for the deletion of a
// key. Neither depends on the lease's TTL, because other clients may be waiting.
constexpr Duration kRetryInterval = 100ms;
constexpr Duration kLeavingTime = 4s;
// How long to allow for a delayed put to create its key.
constexpr Duration kLateTime = 8s;

Caller for_lock(Caller caller) {
  if (!caller.is_server()) caller.kind = Caller::Kind::kLock;
  return caller;
}

}  // namespace

std::string Locks::line_of(std::string_view name) {
  return std::string(kLines).append(name).append("/");
}

std::optional<std::string_view> Locks::name_of(std::string_view key) {
  if (!key.starts_with(kLines) || key.size() <= kLines.size() + kSuffixBytes) return std::nullopt;
  const std::size_t end = key.size() - kSuffixBytes;
  if (key[end] != '/') return std::nullopt;
  return key.substr(kLines.size(), end - kLines.size());
}

// --- Clients' requests --------------------------------------------------------------------------

void Locks::take(RequestId id, AcquireLock request, Instant deadline, Instant now, Caller caller) {
  const Instant gives_up = now + request.wait;
  const auto [waiter, added] = waiters_.emplace(id, Waiter{.request = std::move(request),
                                                           .deadline = deadline,
                                                           .gives_up = gives_up,
                                                           .caller = for_lock(caller)});
  enter(id, waiter->second, now);
}

void Locks::take(RequestId id, ReleaseLock request, Instant deadline, Caller caller) {
  Read read{.of = kv::KeyRange::of_prefix(line_of(request.name))};
  releases_.emplace(
      id, Release{.request = std::move(request), .deadline = deadline, .caller = for_lock(caller)});
  ask(id, std::move(read), deadline, for_lock(caller));
}

void Locks::abandon(RequestId id, Instant now) {
  const auto found = waiters_.find(id);
  if (found == waiters_.end()) return;
  found->second.abandoned = true;
  consider(id, found->second, now);
}

// --- Requests to the replica --------------------------------------------------------------------

RequestId Locks::ask(RequestId client, RequestBody body, Instant deadline, const Caller& caller) {
  const RequestId own(kOwn | ++last_own_);
  asked_.emplace_hint(asked_.end(), own, client);
  requests_.push_back({.id = own, .deadline = deadline, .body = std::move(body), .caller = caller});
  return own;
}

// The key's name is random, so that no other request uses it except by chance.
void Locks::enter(RequestId id, Waiter& waiter, Instant now) {
  waiter.key = line_of(waiter.request.name) + hex16(random_.next());
  waiter.renewed_at = now;
  kv::Put put{
      .key = waiter.key, .value = Bytes::copy_of(waiter.request.text), .condition = kv::IfAbsent{}};
  put.ttl = waiter.request.ttl;
  waiter.asked =
      ask(id, kv::Command(std::move(put)), waiter.deadline - waiter.request.wait, waiter.caller);
}

void Locks::keep_alive(RequestId id, Waiter& waiter, Instant now) {
  waiter.asked_at = now;
  waiter.asked =
      ask(id, kv::LeaseQuery{.id = waiter.lease, .keep_alive = true},
          std::min(waiter.deadline, now + keep_alive_interval(waiter.request)), waiter.caller);
}

// The server deletes the key in its own name, because the client may have lost its rights.
void Locks::leave(RequestId id, Waiter& waiter, Instant now) {
  waiter.leaving = true;
  waiter.asked = ask(id, kv::Command(kv::Delete{waiter.key, kv::Always{}}), now + kLeavingTime,
                     Caller::server());
}

void Locks::give_up(RequestId id, Waiter& waiter, Instant now, const Outcome& outcome) {
  if (!std::exchange(waiter.answered, true)) replies_.push_back({id, outcome});
  if (!waiter.leaving) leave(id, waiter, now);
  set_timer(id, waiter);
}

void Locks::answered(RequestId own, const Outcome& outcome, Instant now) {
  const auto asked = asked_.extract(own);
  const RequestId id = asked.mapped();
  if (const auto release = releases_.find(id); release != releases_.end()) {
    return answered(id, release->second, outcome);
  }
  const auto found = waiters_.find(id);
  if (found == waiters_.end() || found->second.asked != own) return;
  Waiter& waiter = found->second;
  waiter.asked.reset();
  if (waiter.leaving) {
    left(id, waiter, outcome, now);
  } else if (waiter.token == kv::Revision()) {
    entered(id, waiter, outcome, now);
  } else {
    on_renewal_reply(id, waiter, outcome, now);
  }
}

void Locks::entered(RequestId id, Waiter& waiter, const Outcome& outcome, Instant now) {
  if (std::holds_alternative<OutcomeUnknown>(outcome)) return give_up(id, waiter, now);
  if (const kv::Denied* denied = denial_in(outcome)) {
    // Names the queue instead of the random key.
    return finish(id, kv::Denied{denied->right, denied->user,
                                 kv::KeyRange::of_prefix(line_of(waiter.request.name))});
  }
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr) return finish(id, outcome);
  if (std::holds_alternative<kv::ConditionFailed>(applied->result)) return enter(id, waiter, now);
  const auto* done = std::get_if<kv::PutDone>(&applied->result);
  if (done == nullptr) return finish(id, outcome);
  waiter.token = done->revision;
  waiter.lease = done->lease;
  waiter.next = waiter.renewed_at + keep_alive_interval(waiter.request);
  lines_[waiter.request.name].by_token.emplace(waiter.token, id);
  moved_.insert(waiter.request.name);
  consider(id, waiter, now);
}

// A request whose lease has ended has lost its place in the queue.
void Locks::on_renewal_reply(RequestId id, Waiter& waiter, const Outcome& outcome, Instant now) {
  if (denial_in(outcome) != nullptr) return give_up(id, waiter, now, outcome);
  const auto* told = std::get_if<LeaseQueryDone>(&outcome);
  if (told != nullptr && !told->answer) return finish(id, LockAnswer(LockBusy{}));
  if (told != nullptr) {
    waiter.renewed_at = waiter.asked_at;
    waiter.next = waiter.asked_at + keep_alive_interval(waiter.request);
  } else {
    waiter.next = now + kRetryInterval;
  }
  consider(id, waiter, now);
}

void Locks::left(RequestId id, Waiter& waiter, const Outcome& outcome, Instant now) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  const auto* done = applied == nullptr ? nullptr : std::get_if<kv::DeleteDone>(&applied->result);
  // A request whose outcome is unknown may still arrive at the leader, and create the key.
  const bool may_come = waiter.token == kv::Revision() && done != nullptr && !done->deleted &&
                        now - waiter.renewed_at < kLateTime;
  if (applied != nullptr && !may_come) return finish(id, LockAnswer(LockBusy{}));
  waiter.next = now + (may_come ? kLateTime / 8 : kRetryInterval);
  consider(id, waiter, now);
}

void Locks::answered(RequestId id, Release& release, const Outcome& outcome) {
  if (denial_in(outcome) != nullptr) return finish(id, outcome);
  if (std::holds_alternative<RangeRead>(outcome)) {
    // The read has made this server's state current.
    searches_.add(id.value(), line_of(release.request.name), release.request.token,
                  release.caller.sender);
    timers_.set(id, release.deadline);
  } else if (const auto* applied = std::get_if<WriteApplied>(&outcome)) {
    const auto* done = std::get_if<kv::DeleteDone>(&applied->result);
    const bool released = done != nullptr && done->deleted;
    finish(id, released ? LockAnswer(LockReleased{}) : LockAnswer(LockNotHeld{}));
  } else if (!release.deleting && std::holds_alternative<OutcomeUnknown>(outcome)) {
    finish(id, NotApplied{Refusal::kNoLeader});
  } else {
    finish(id, outcome);
  }
}

void Locks::delete_released(LockSearches::Found found) {
  const RequestId id(found.id);
  Release& release = releases_.at(id);
  if (found.key.empty() || found.token != release.request.token)
    return finish(id, LockAnswer(LockNotHeld{}));
  timers_.erase(id);
  release.deleting = true;
  ask(id, kv::Command(kv::Delete{std::move(found.key), kv::Always{}}), release.deadline,
      release.caller);
}

void Locks::distrust(Instant now) {
  for (auto& [id, waiter] : waiters_) give_up(id, waiter, now);
  for (auto next = releases_.begin(); next != releases_.end();) {
    const RequestId id = (next++)->first;
    if (timers_.of(id)) finish(id, NotApplied{Refusal::kStateDistrusted});
  }
}

std::size_t Locks::waiting() const {
  const auto answered = [](const auto& each) { return each.second.answered; };
  return size() - static_cast<std::size_t>(std::ranges::count_if(waiters_, answered));
}

// --- Order of the queue -------------------------------------------------------------------------

void Locks::advance(const kv::Store& store, Instant now, kv::Work work) {
  check_rights(store, now);
  notice(store);
  for (const std::string& name : std::exchange(moved_, {})) {
    if (const auto line = lines_.find(name); line != lines_.end())
      search(name, line->second, store);
  }
  while (auto found = searches_.advance(store, work)) {
    if (const auto name = searched_lines_.extract(found->id)) {
      work.spend(kv::Work::kPerElement * lines_.at(name.mapped()).by_token.size());
      judge(name.mapped(), found->token, store, now);
    } else {
      delete_released(*std::move(found));
    }
  }
  while (due() && *due() <= now) {
    const RequestId id = timers_.first();
    releases_.contains(id) ? finish(id, NotApplied{Refusal::kOverloaded})
                           : consider(id, waiters_.at(id), now);
  }
}

void Locks::notice(const kv::Store& store) {
  if (seen_ == store.revision()) return;
  if (store.revision() < seen_) seen_ = {};  // a wrong state has been replaced
  const kv::History& history = store.history();
  // After a large revision, looking at all queues is cheaper than looking at all changes.
  constexpr std::size_t kManyChanges = 16 << 10;
  if (seen_ < history.compacted() ||
      (!lines_.empty() && history.changes_after(seen_) > kManyChanges)) {
    for (const auto& [name, line] : lines_) moved_.insert(name);
  } else if (!lines_.empty()) {
    for (std::size_t at = history.first_after(seen_); at < history.size(); ++at) {
      const auto name = name_of(history[at].key());
      if (name && lines_.contains(*name)) moved_.emplace(*name);
    }
  }
  seen_ = std::max(seen_, store.revision());
}

void Locks::check_rights(const kv::Store& store, Instant now) {
  if (std::exchange(seen_access_version_, store.access().version()) == store.access().version())
    return;
  for (auto& [id, waiter] : waiters_) check_right(id, waiter, store, now);
}

// Skips a request whose key is not in this state yet: its rights may be newer than the state.
void Locks::check_right(RequestId id, Waiter& waiter, const kv::Store& store, Instant now) {
  if (!store.access().enabled() || waiter.token == kv::Revision() ||
      waiter.token > store.revision())
    return;
  const auto denied = store.access().check(waiter.caller, kv::Right::kWrite,
                                           kv::KeyRange::of_prefix(line_of(waiter.request.name)));
  if (denied) give_up(id, waiter, now, *denied);
}

// A running search is not restarted, or that of a busy queue might never end.
void Locks::search(const std::string& name, Line& line, const kv::Store& store) {
  line.moved_since = line.search != 0;
  if (line.moved_since) return;
  line.search = kOwn | ++last_own_;
  line.searched_at = store.revision();
  searched_lines_.emplace(line.search, name);
  searches_.add(line.search, line_of(name), {},
                waiters_.at(line.by_token.begin()->second).caller.sender);
}

// `first` is the lowest token that the search has seen. Tokens only grow, so no key is ever
// inserted before an existing one: a key that is the first in the queue stays the first.
void Locks::judge(const std::string& name, kv::Revision first, const kv::Store& store,
                  Instant now) {
  Line& line = lines_.at(name);
  line.search = 0;
  if (line.moved_since) moved_.insert(name);
  // The search may have missed the keys before a newer one.
  const std::vector waiting(line.by_token.begin(), line.by_token.upper_bound(std::min(
                                                       line.searched_at, store.revision())));
  for (const auto& [token, id] : waiting) {
    Waiter& waiter = waiters_.at(id);
    if (!waiter.judged) check_right(id, waiter, store, now);
    const kv::ItemRef item = store.find(waiter.key);
    if (!item || item->create_revision() != token || item->lease() == kv::LeaseId()) {
      // The lease has ended, or a client has deleted the key.
      finish(id, LockAnswer(LockBusy{}));
      continue;
    }
    const bool turn = token == first && !waiter.first;
    if (turn) {
      waiter.first = true;
      waiter.next = now;
    }
    if (!std::exchange(waiter.judged, true) || turn) consider(id, waiter, now);
  }
}

// Does what is due for the request. Requires: its key is in the queue, or may still be created.
void Locks::consider(RequestId id, Waiter& waiter, Instant now) {
  if (now >= waiter.deadline && !waiter.answered) return give_up(id, waiter, now);
  if (waiter.token != kv::Revision() && !waiter.leaving) {
    const bool fresh = now - waiter.renewed_at <= recent(waiter.request);
    if (waiter.first && fresh && !waiter.abandoned) {
      return finish(id, LockAnswer(LockAcquired{waiter.token, waiter.lease}));
    }
    const bool in_vain = waiter.judged && !waiter.first && now >= waiter.gives_up;
    if (waiter.abandoned || in_vain) {
      leave(id, waiter, now);
    } else if (!waiter.asked && now >= waiter.next) {
      keep_alive(id, waiter, now);
    }
  } else if (waiter.leaving && !waiter.asked && now >= waiter.next) {
    leave(id, waiter, now);
  }
  set_timer(id, waiter);
}

void Locks::set_timer(RequestId id, const Waiter& waiter) {
  if (waiter.answered) {
    return waiter.asked ? timers_.erase(id) : timers_.set(id, waiter.next);
  }
  Instant at = waiter.deadline;
  if (!waiter.asked) at = std::min(at, waiter.next);
  if (waiter.judged && !waiter.first && !waiter.leaving) at = std::min(at, waiter.gives_up);
  timers_.set(id, at);
}

void Locks::finish(RequestId id, Outcome outcome) {
  bool answered = false;
  if (const auto waiter = waiters_.extract(id)) {
    answered = waiter.mapped().answered;
    const auto line = lines_.find(waiter.mapped().request.name);
    if (line != lines_.end()) line->second.by_token.erase(waiter.mapped().token);
    if (line != lines_.end() && line->second.by_token.empty()) {
      searches_.cancel(line->second.search);
      searched_lines_.erase(line->second.search);
      lines_.erase(line);
    }
  } else {
    searches_.cancel(id.value());
    releases_.erase(id);
  }
  timers_.erase(id);
  if (!answered) replies_.push_back({id, std::move(outcome)});
}

}  // namespace anchor
