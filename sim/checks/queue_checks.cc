#include "sim/checks/queue_checks.h"

#include <vector>

namespace anchor::sim {
namespace {

void add_put_keys(const kv::Transaction& transaction, std::vector<std::string>& keys) {
  for (const auto* branch : {&transaction.success, &transaction.failure}) {
    for (const kv::Operation& operation : *branch) {
      if (const auto* put = std::get_if<kv::PutOperation>(&operation)) keys.push_back(put->key);
      if (const auto* nested = std::get_if<kv::Transaction>(&operation))
        add_put_keys(*nested, keys);
    }
  }
}

// Returns the keys that the request may create.
std::vector<std::string> keys_created_by(const RequestBody& body) {
  std::vector<std::string> keys;
  const auto* command = std::get_if<kv::Command>(&body);
  if (command == nullptr) return keys;
  const auto* put = std::get_if<kv::Put>(&command->body);
  if (put != nullptr && !std::holds_alternative<kv::IfModRevision>(put->condition))
    keys.push_back(put->key);
  if (const auto* transaction = std::get_if<kv::Transaction>(&command->body))
    add_put_keys(*transaction, keys);
  return keys;
}

}  // namespace

// --- All servers --------------------------------------------------------------------------------

void QueueLedger::requested(const ClientRequest& request, bool own) {
  const std::vector<std::string> keys = keys_created_by(request.body);
  for (const std::string& key : keys) ++puts_[key];
  const auto* command = std::get_if<kv::Command>(&request.body);
  if (!own || command == nullptr || !keys.empty()) return;
  own_commands_.emplace(command_hash(kv::encode_command(*command, request.caller)),
                        std::holds_alternative<kv::Put>(command->body));
}

void QueueLedger::acquired(const etcd::LeaderKey& leader) {
  check(!removed_.contains({leader.key, leader.created}), "held-key-stays",
        leader.key + " is acquired although a failed call has removed it");
  acquired_.emplace(leader.key, leader.created);
}

void QueueLedger::follow_commits() {
  const Model& model = checker_.model();
  while (followed_ < checker_.commit_index()) {
    const raft::Index index = ++followed_;
    const auto own = own_commands_.find(checker_.committed_at(index).command);
    if (own == own_commands_.end() || model.revision(index) == model.revision(index.previous()))
      continue;
    for (const std::string& key : model.changed_at(model.revision(index)))
      check_own_change(key, index, own->second);
  }
}

void QueueLedger::check_own_change(const std::string& key, raft::Index index, bool claims) {
  const Model& model = checker_.model();
  const Model::KeyValue before = *model.find(key, index.previous());
  if (claims) {
    const Model::KeyValue after = *model.find(key, index);
    return check(after.value == before.value && after.lease == before.lease, "queue-key-as-asked",
                 key + " changes its value or lease when it is acquired");
  }
  // If the key was the oldest when it was written again, its creator may hold it.
  const auto queue = model.range(kv::KeyRange::of_prefix(key.substr(0, key.rfind('/') + 1)),
                                 model.index_of(before.mod_revision));
  const bool waited = std::ranges::any_of(queue, [&](const auto& other) {
    return std::tie(other.second.create_revision, other.first) <
           std::tie(before.create_revision, key);
  });
  check((before.version == 1 || waited) && !was_acquired(key, before.create_revision),
        "held-key-stays", "a failed call removes " + key + ", which another call may hold");
  removed_.emplace(key, before.create_revision);
}

// --- One process --------------------------------------------------------------------------------

std::string QueueChecks::key_of(const Call& call) {
  return kv::key_in_queue(call.asked.name, kv::etcd_id_of(call.asked.lease));
}

void QueueChecks::called(std::uint64_t client, const EtcdLock& lock, const Caller& caller) {
  const std::size_t others = std::ranges::count_if(calls_, [&](const auto& each) {
    return EtcdLimits::connection_of(each.first) == EtcdLimits::connection_of(client);
  });
  calls_.emplace(client, Call{lock, caller, process_.checker.commit_index(),
                              lock.timeout ? process_.now + *lock.timeout : Instant::max(),
                              others >= process_.limits.queues.calls_of_connection});
  entering_ = client;
}

void QueueChecks::left(std::uint64_t client) {
  if (calls_.contains(client)) calls_.at(client).left = true;
}

void QueueChecks::requested(const ClientRequest& request) {
  const std::vector<std::string> keys = keys_created_by(request.body);
  if (const auto client = std::exchange(entering_, std::nullopt)) {
    Call& call = calls_.at(*client);
    process_.require(request.caller == call.caller, "lock-rights", *client,
                     "enters a queue as another caller");
    process_.require(!call.over_limit, "queue-fails-for-a-reason", *client,
                     "exceeds the limit of its connection");
    if (!keys.empty()) call.put = request.id;
  }
  if (keys.empty()) return;
  Put put{keys.front(), process_.newest()};
  put.snapshots = process_.node.snapshots_installed;
  puts_.emplace(request.id, std::move(put));
}

void QueueChecks::settled(RequestId id, const Outcome& outcome) {
  if (!puts_.contains(id) || std::holds_alternative<OutcomeUnknown>(outcome)) return;
  const auto* done = etcd::result_in<kv::TransactionDone>(outcome);
  if (done == nullptr) return void(puts_.erase(id));
  const kv::Revision written = done->revision;
  puts_.at(id).written = written;
  for (auto& [client, call] : calls_) {
    if (call.put != id) continue;
    call.written = written;
    const auto state = process_.model.find(key_of(call), process_.model.index_of(written));
    process_.require(state && state->value == call.asked.value && state->lease == call.asked.lease,
                     "queue-key-as-asked", client, "has a wrong key, value or lease in the queue");
  }
}

void QueueChecks::answered(std::uint64_t client, const etcd::Queues::Answer& answer) {
  entering_.reset();
  const Call call = calls_.extract(client).mapped();
  if (const auto* acquired = std::get_if<etcd::Queues::Acquired>(&answer))
    return check_acquired(client, call, *acquired);
  if (const auto* failure = std::get_if<etcd::Queues::Failure>(&answer))
    return process_.require(explains(call, *failure), "queue-fails-for-a-reason", client,
                            "gets a wrong error");
  // Once the key is in the queue, the call outlasts the loss of a leader.
  const auto& outcome = std::get<Outcome>(answer);
  const bool passes = (has_no_result(outcome) && call.written != kv::Revision()) ||
                      etcd::result_in<kv::ConditionFailed>(outcome) != nullptr;
  process_.require(!passes, "queue-fails-for-a-reason", client, "fails instead of waiting");
}

// The keys of a queue have one order, so only one call's key is the oldest at a revision.
void QueueChecks::check_acquired(std::uint64_t client, const Call& call,
                                 const etcd::Queues::Acquired& acquired) {
  const Model& model = process_.model;
  const auto& [key, created, lease] = acquired.leader;
  process_.check_header(client, acquired.revision, model.revision(call.committed));
  const raft::Index index = model.index_of(acquired.revision);
  const Model::KeyValues queue = process_.queue(call.asked.name, index);
  process_.require(!queue.empty() && queue.front().first == key, "one-holder", client,
                   "acquires a lock although its key is not the oldest");
  const bool right_lease =
      call.asked.lease != kv::LeaseId()
          ? lease == call.asked.lease
          : lease != kv::LeaseId() && (!model.has_lease(lease) || model.leases().at(lease).chosen ||
                                       model.leases().at(lease).ttl == 60s);
  process_.require(right_lease && created == queue.front().second.create_revision &&
                       key == kv::key_in_queue(call.asked.name, kv::etcd_id_of(lease)),
                   "queue-key-as-asked", client, "is told a wrong key, revision or lease");
  // Otherwise the call that has written the key last could remove it.
  const kv::Revision modified = queue.front().second.mod_revision;
  const bool wrote_last =
      call.put == RequestId() || modified == call.written || modified == acquired.revision;
  process_.require(wrote_last, "held-key-stays", client,
                   "acquires a key that another call has written last");
  const auto allows = [&](raft::Index at) {
    return process_.may_read(call.caller, kv::KeyRange::of_prefix(call.asked.name + "/"), at);
  };
  process_.require(process_.ever_since(call.committed, allows), "lock-rights", client,
                   "is wrongly allowed");
  ledger_.acquired(acquired.leader);
}

bool QueueChecks::explains(const Call& call, etcd::Queues::Failure failure) const {
  using enum etcd::Queues::Failure;
  const Model& model = process_.model;
  const Replica& replica = *process_.node.replica;
  switch (failure) {
    case kKeyGone:
      return process_.ever_since(model.index_of(call.written),
                                 [&](raft::Index at) { return !model.find(key_of(call), at); });
    case kTooManyKeys:
      return process_.queue_was_too_long(call.asked.name, call.committed);
    case kTooManyCalls:
      return call.over_limit;
    case kDeadline:
      return process_.now >= call.deadline;
    case kAbandoned:
      return call.left;
    case kDismissed:
      break;
  }
  return !replica.serves() || !replica.rights_known() || replica.raft().state().removed ||
         (call.asked.needs_leader && !replica.raft().leader());
}

void QueueChecks::unavailable() const {
  for (const auto& [client, call] : calls_)
    process_.require(false, "waiter-is-answered", client, "waits at a server that does not serve");
}

void QueueChecks::ticked() {
  const bool has_leader = process_.node.replica->raft().leader().has_value();
  for (const auto& [client, call] : calls_) {
    process_.require(
        !call.left && process_.now < call.deadline && (has_leader || !call.asked.needs_leader),
        "waiter-is-answered", client, "still waits although its call should have failed");
    if (!process_.at_rest) continue;
    const Model::KeyValues queue = process_.queue(call.asked.name, process_.applied());
    process_.require(!queue.empty() && queue.front().first != key_of(call), "waiter-is-answered",
                     client, "still waits although no key is before its own");
    if (puts_.contains(call.put)) puts_.at(call.put).waited = true;
  }
  if (process_.at_rest)
    std::erase_if(puts_, [this](const auto& each) { return check_removed(each.second); });
}

bool QueueChecks::check_removed(const Put& put) const {
  const bool known = put.written != kv::Revision();
  // A snapshot may have replaced the entry that proves who has created the key.
  if (!known &&
      (put.snapshots != process_.node.snapshots_installed || ledger_.puts_of(put.key) > 1))
    return true;
  const auto state = process_.model.find(put.key, process_.checker.commit_index());
  if (!state) return known;
  if (!known && (state->mod_revision <= put.after || state->mod_revision > process_.revision()))
    return false;
  if ((known && state->mod_revision != put.written) ||
      ledger_.was_acquired(put.key, state->create_revision))
    return true;
  const bool in_use = std::ranges::any_of(calls_, [&](const auto& each) {
    const Call& call = each.second;
    return call.put == RequestId() ? put.key.starts_with(call.asked.name + "/")
                                   : key_of(call) == put.key;
  });
  check(in_use || (state->version > 1 && !put.waited), "failed-call-leaves-queue",
        [&] { return process_.node.id.name() + " leaves " + put.key + " in its queue"; });
  return !in_use;
}

}  // namespace anchor::sim
