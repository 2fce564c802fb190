#include "core/replica/reads/client_reads.h"

#include <iterator>
#include <utility>
#include <variant>

#include "core/kv/keys/folders.h"

namespace anchor {
namespace {

// Returns how long to wait for a read index before it is requested again. The request or its answer
// may be lost; repeating it is safe.
Duration read_retry(const ReplicaState& replica) {
  return 2 * replica.options.raft.heartbeat_interval;
}

// Returns the newest revision that the read's client knows or asks for.
kv::Revision newest_wanted(const Read& read) {
  return std::max(read.min_revision, read.at_revision.value_or(kv::Revision()));
}

// Until a leader has reported its commit index, the state may lack writes that this server
// acknowledged before it restarted. So "not found" is unreliable, unless the read names a revision.
bool may_lack_keys(const Read& read, std::optional<Duration> age) {
  return read.consistency == Consistency::kStale && !age && newest_wanted(read) == kv::Revision();
}

bool finds_nothing(const Outcome& outcome) {
  const auto* range = std::get_if<RangeRead>(&outcome);
  if (range != nullptr && !range->readable.empty())
    return kv::count_keys(range->view, range->readable) == 0;
  if (range != nullptr) return range->view.count() == 0;
  const auto* done = std::get_if<ReadDone>(&outcome);
  return done != nullptr && !done->item;
}

// The current rights apply also to reads of past revisions.
std::optional<kv::Denied> check_read(const kv::Access& access, const Read& read,
                                     const Caller& caller) {
  if (const auto* key = std::get_if<std::string>(&read.of))
    return access.check(caller, kv::Right::kRead, *key);
  if (const auto* range = std::get_if<kv::KeyRange>(&read.of)) {
    if (read.accepts_parts && !access.readable_parts(caller, *range).empty()) return std::nullopt;
    return access.check(caller, kv::Right::kRead, *range);
  }
  const auto* state = std::get_if<AccessState>(&read.of);
  return access.check(caller, state != nullptr ? state->right : kv::Right::kUser);
}

std::uint64_t work_of_answer(const kv::Store& store, const kv::KeyRange& range, const Read& read) {
  if (read.examined_keys == 0) return 0;
  if (!range.is_one_key()) {
    // The range may have had more keys in the past.
    const std::uint64_t keys =
        store.count(range) +
        (read.at_revision ? store.history().changes_after(*read.at_revision) : 0);
    return kv::Work::kPerReadItem * std::min(read.examined_keys, keys);
  }
  const kv::ItemRef* item = store.tree().find(range.start);
  return item != nullptr ? (*item)->value_size() / kv::Work::kCopiedBytes : 0;
}

bool needs_slices(const ReplicaState& replica, const Read& read) {
  const auto* transaction = std::get_if<ReadTransaction>(&read.of);
  return transaction != nullptr &&
         replica.store.work_of(**transaction) > replica.options.work_per_step;
}

}  // namespace

// --- Read indexes -------------------------------------------------------------------------------

void PendingReads::add_confirmed(RequestId read, raft::Index index) {
  if (confirmed_.empty() || confirmed_.back().index != index) confirmed_.push_back({index, {}});
  confirmed_.back().reads.push_back(read);
}

bool PendingReads::ask_leader(ReplicaState& replica, bool by_lease) {
  if (!replica.leader) return false;
  const Instant now = replica.now;
  const raft::Term term = replica.raft.term();
  if (asked_ && asked_->term == term && now < asked_->asked + read_retry(replica)) return false;
  if (!asked_ && unasked_.empty()) return false;
  const std::uint64_t context = ++replica.last_read_context;
  if (!asked_) {
    asked_ = Question{
        .first_context = context, .first_asked = now, .reads = std::exchange(unasked_, {})};
  }
  asked_->asked = now;
  asked_->term = term;
  replica.raft.request_read_index(context, by_lease);
  return true;
}

std::optional<Instant> PendingReads::deadline(const ReplicaState& replica) const {
  if (!asked_ || !replica.leader) return std::nullopt;
  return asked_->asked + read_retry(replica);
}

std::optional<raft::Freshness> PendingReads::confirm(const raft::ConfirmedRead& answer) {
  if (!asked_ || answer.context < asked_->first_context) return std::nullopt;
  const raft::Freshness fresh{answer.read_index, asked_->first_asked};
  confirmed_.push_back({answer.read_index, std::move(asked_->reads)});
  asked_.reset();
  return fresh;
}

std::vector<RequestId> PendingReads::take_confirmed(raft::Index applied) {
  std::vector<RequestId> taken;
  std::erase_if(confirmed_, [&](const Confirmed& batch) {
    if (batch.index > applied) return false;
    std::ranges::copy(batch.reads, std::back_inserter(taken));
    return true;
  });
  return taken;
}

void PendingReads::forget(const std::function<bool(RequestId)>& answered) {
  std::erase_if(unasked_, answered);
  if (asked_) std::erase_if(asked_->reads, answered);
  std::erase_if(confirmed_, [&](Confirmed& batch) {
    std::erase_if(batch.reads, answered);
    return batch.reads.empty();
  });
}

std::size_t PendingReads::size() const {
  std::size_t count = unasked_.size() + (asked_ ? asked_->reads.size() : 0);
  for (const Confirmed& batch : confirmed_) count += batch.reads.size();
  return count;
}

// --- Reads --------------------------------------------------------------------------------------

void ClientReads::begin_step(const ReplicaState& replica) {
  work_ = kv::Work(replica.options.work_per_step);
}

void ClientReads::add(RequestId id, Consistency consistency) {
  switch (consistency) {
    case Consistency::kLinearizable:
      return linearizable_.add(id);
    case Consistency::kLease:
      return by_lease_.add(id);
    case Consistency::kStale:
      return stale_.push_back(id);
  }
}

void ClientReads::ask_leader(ReplicaState& replica, ClientRequests& requests) {
  for (PendingReads* reads : {&by_lease_, &linearizable_}) {
    if (!reads->ask_leader(replica, reads == &by_lease_)) continue;
    for (const RequestId id : reads->asked()) requests.expire_at_deadline(id);
  }
}

void ClientReads::serve_confirmed(const ReplicaState& replica, ClientRequests& requests,
                                  const std::vector<raft::ConfirmedRead>& answers) {
  age_.applied(replica.applied_index);
  for (const raft::ConfirmedRead& answer : answers) {
    // An answer by lease depends on the clock drift, so it confirms lease reads only.
    by_lease_.confirm(answer);
    if (answer.by_lease) continue;
    if (const auto fresh = linearizable_.confirm(answer)) age_.learn(*fresh);
  }
  if (const auto fresh = replica.raft.freshness()) age_.learn(*fresh);
  for (PendingReads* reads : {&linearizable_, &by_lease_}) {
    for (const RequestId id : reads->take_confirmed(replica.applied_index)) {
      const ClientRequests::Request* request = requests.find(id);
      if (request == nullptr) continue;
      const Read& read = std::get<Read>(request->body);
      if (defer(replica, requests, id, read)) continue;
      requests.answer(id, result_of(replica, read, request->caller), replica.now);
    }
  }
}

void ClientReads::serve_stale(const ReplicaState& replica, ClientRequests& requests) {
  const std::optional<Duration> age = age_.at(replica.now);
  for (const RequestId id : std::exchange(stale_, {})) {
    const ClientRequests::Request* request = requests.find(id);
    if (request == nullptr) continue;
    const Read& read = std::get<Read>(request->body);
    // A read that waits for its turn may be answered as late as its deadline.
    const bool waits = read.max_staleness && work_of(replica.store, *request) > work_.left();
    const Duration wait = waits ? request->deadline - replica.now : Duration();
    const bool fresh = !read.max_staleness || (age && wait <= *read.max_staleness - *age);
    if (!fresh || replica.store.revision() < newest_wanted(read)) {
      linearizable_.add(id);
      continue;
    }
    // Any part of a transaction's result may depend on a missing key.
    const bool unreliable = may_lack_keys(read, age) &&
                            std::holds_alternative<ReadTransaction>(read.of) &&
                            !check_read(replica.store.access(), read, request->caller);
    if (!unreliable) {
      if (defer(replica, requests, id, read)) continue;
      Outcome outcome = result_of(replica, read, request->caller);
      if (!may_lack_keys(read, age) || !finds_nothing(outcome)) {
        requests.answer(id, std::move(outcome), replica.now);
        continue;
      }
    }
    if (replica.leader) {
      linearizable_.add(id);
    } else {
      requests.answer(id, NotApplied{Refusal::kAgeUnknown}, replica.now);
    }
  }
}

std::uint64_t ClientReads::work_of(const kv::Store& store,
                                   const ClientRequests::Request& request) const {
  const Read& read = std::get<Read>(request.body);
  std::uint64_t work = 0;
  if (const auto* range = std::get_if<kv::KeyRange>(&read.of)) {
    work = work_of_answer(store, *range, read);
    if (read.at_revision) work += past_views_.work_of(store, *range, *read.at_revision);
  } else if (const auto* transaction = std::get_if<ReadTransaction>(&read.of)) {
    work = kv::cost_of(store, **transaction).work;
  } else if (std::holds_alternative<AllLeases>(read.of)) {
    work = store.leases().size();
  } else if (std::holds_alternative<AccessState>(read.of)) {
    work = kv::Work::kPerElement * (store.access().users().size() + store.access().roles().size());
  } else if (read.at_revision) {
    work = store.changes_to_read(*read.at_revision);
  }
  if (work == 0 || store.revision() < newest_wanted(read)) return 0;
  return check_read(store.access(), read, request.caller) ? 0 : work;
}

// The queue has work of its own, so that cheap reads cannot starve it.
void ClientReads::serve_deferred(ReplicaState& replica, ClientRequests& requests) {
  for (kv::Work work(replica.options.work_per_step); !deferred_.empty() && !work.exhausted();) {
    const RequestId id = deferred_.pop();
    const ClientRequests::Request* request = requests.take_turn(id, replica.now);
    if (request == nullptr) continue;
    const Read& read = std::get<Read>(request->body);
    const std::uint64_t needed = work_of(replica.store, *request);
    // The store may have grown meanwhile.
    if (needs_slices(replica, read)) {
      sliced_.add(id, request->caller.sender, needed);
      continue;
    }
    work.spend(needed);
    requests.charge(id, needed);
    Outcome outcome = result_of(replica, read, request->caller);
    if (may_lack_keys(read, age_.at(replica.now)) && finds_nothing(outcome))
      outcome = NotApplied{Refusal::kAgeUnknown};
    requests.answer(id, std::move(outcome), replica.now);
  }
  sliced_.advance(replica, requests);
  past_views_.advance(replica.now);
}

bool ClientReads::defer(const ReplicaState& replica, ClientRequests& requests, RequestId id,
                        const Read& read) {
  const ClientRequests::Request& request = *requests.find(id);
  const std::uint64_t needed = work_of(replica.store, request);
  if (needed <= work_.left()) {
    work_.spend(needed);
    requests.charge(id, needed);
    return false;
  }
  requests.await_work(id, replica.now);
  if (needs_slices(replica, read)) {
    sliced_.add(id, request.caller.sender, needed);
  } else {
    deferred_.push(request.caller.sender, needed, id);
  }
  return true;
}

Outcome ClientReads::result_of(const ReplicaState& replica, const Read& read,
                               const Caller& caller) {
  const bool stale = read.consistency == Consistency::kStale;
  const std::optional<Duration> age = stale ? age_.at(replica.now) : std::nullopt;
  const kv::Store& store = replica.store;
  const raft::Index applied_index = replica.applied_index;
  const kv::Revision revision = store.revision();
  if (auto denied = check_read(store.access(), read, caller)) return *std::move(denied);
  if (revision < newest_wanted(read)) return RevisionInFuture{revision, applied_index};
  const kv::Revision at = read.at_revision.value_or(revision);
  const auto compacted = [&](const kv::Compacted& what) {
    return RevisionCompacted{what.oldest, revision, applied_index, age};
  };
  if (const auto* transaction = std::get_if<ReadTransaction>(&read.of)) {
    return WriteApplied{store.evaluate(**transaction, caller)};
  }
  if (std::holds_alternative<AllLeases>(read.of)) {
    const bool sees_all = !store.access().check(caller, kv::Right::kOperate);
    return LeasesRead{store.leases(), revision, applied_index,
                      sees_all ? std::nullopt : std::optional(caller.user), store.access()};
  }
  if (std::holds_alternative<AccessState>(read.of)) {
    return AccessRead{store.access(), store.settings().feature_level, caller};
  }
  if (const auto* range = std::get_if<kv::KeyRange>(&read.of)) {
    auto view = past_views_.view(replica, *range, at);
    if (!view) return compacted(view.error());
    RangeRead found{*std::move(view), revision, applied_index, age};
    if (read.accepts_parts) found.readable = store.access().readable_parts(caller, *range);
    return found;
  }
  auto item = store.find(std::get<std::string>(read.of), at);
  if (!item) return compacted(item.error());
  return ReadDone{*std::move(item), revision, applied_index, age};
}

void ClientReads::forget_answered(const ClientRequests& requests) {
  for (PendingReads* reads : {&linearizable_, &by_lease_}) {
    requests.forget_answered(*reads, [&](auto answered) { reads->forget(answered); });
  }
  requests.forget_answered(deferred_, [&](auto answered) { deferred_.erase_if(answered); });
}

}  // namespace anchor
