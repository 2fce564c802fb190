#include "sim/checks/etcd_layer_checks.h"

namespace anchor::sim {
namespace {

template <typename Done>
std::optional<kv::Revision> revision_within(const Done& done) {
  if constexpr (std::same_as<Done, WriteApplied>) {
    return std::visit([](const auto& result) { return revision_within(result); }, done.result);
  } else if constexpr (requires { done.revision; }) {
    return done.revision;
  }
  return std::nullopt;
}

}  // namespace

void EtcdLayerChecks::take(const EtcdEvent& event, Instant now) {
  process_.now = process_.node.clock.at(now);
  std::visit([&](const auto& what) { on(event.client, what); }, event.what);
}

// --- The layer's own requests -------------------------------------------------------------------

bool EtcdLayerChecks::requested(const ClientRequest& request) {
  if (request.id != submitting_) return false;
  const auto* read = std::get_if<Read>(&request.body);
  const bool catches_up = read != nullptr && std::holds_alternative<std::string>(read->of);
  own_requests_.emplace(request.id, catches_up);
  if (catches_up) {
    ++process_.open_catch_ups;
  } else {
    process_.at_rest = false;
    queues_.requested(request);
  }
  return true;
}

void EtcdLayerChecks::answered(RequestId id, const Outcome& outcome) {
  const auto own = own_requests_.extract(id);
  if (own.empty()) return;
  if (own.mapped()) {
    --process_.open_catch_ups;
    if (has_no_result(outcome)) ++process_.failed_catch_ups;
    return;
  }
  quiet_ticks_ = 0;
  queues_.settled(id, outcome);
  if (has_no_result(outcome) || budget_revision_ != process_.revision()) renew_budget();
  if (std::holds_alternative<RangeRead>(outcome) && budget_-- == 0)
    violated(ExitCode::kLiveness, "comes-to-rest",
             process_.node.id.name() + " keeps reading a queue that does not change");
}

void EtcdLayerChecks::renew_budget() {
  budget_ = 4 * (2 + queues_.call_count() + observers_.size() + own_requests_.size());
  budget_revision_ = process_.revision();
}

// --- Calls --------------------------------------------------------------------------------------

void EtcdLayerChecks::on(std::uint64_t client, const EtcdEvent::Called& called) {
  const auto& [method, caller] = called;
  if (const auto* lock = std::get_if<EtcdLock>(&method)) {
    queues_.called(client, *lock, caller);
  } else if (const auto* observe = std::get_if<EtcdObserve>(&method)) {
    observers_.try_emplace(client, process_, client, observe->name, caller);
  } else if (const auto* command = std::get_if<etcd::WatchCommand>(&method)) {
    streams_.try_emplace(client, process_, client, caller).first->second.sent(*command);
  } else if (std::holds_alternative<EtcdLeave>(method)) {
    queues_.left(client);
  } else {
    calls_.emplace(client, Call{method, process_.moment()});
  }
  renew_budget();
}

void EtcdLayerChecks::on(std::uint64_t client, const EtcdEvent::Answered& answer) {
  const Call call = calls_.extract(client).mapped();
  if (!answer.header) return;
  const auto* request = std::get_if<EtcdRequest>(&call.method);
  const RequestBody* body = request != nullptr ? &request->body : nullptr;
  const auto* read = std::get_if<Read>(body);
  const auto* query = std::get_if<kv::LeaseQuery>(body);
  const bool local = etcd::result_in<kv::LoggedIn>(answer.outcome) != nullptr ||
                     (read != nullptr && read->consistency == Consistency::kStale) ||
                     (query != nullptr && query->keep_alive);
  process_.check_header(client, *answer.header,
                        local ? call.at.known : process_.model.revision(call.at.committed));
  const auto own =
      std::visit([](const auto& done) { return revision_within(done); }, answer.outcome);
  process_.require(!own || own == answer.header, "header-revision", client,
                   "is not told the revision of its own request");
  if (const auto* lead = std::get_if<EtcdLead>(&call.method))
    return check_lead(client, *lead, *etcd::result_in<kv::TransactionDone>(answer.outcome));
  if (etcd::result_in<kv::CompactionDone>(answer.outcome) == nullptr) return;
  const kv::Revision asked = std::get<kv::Compact>(std::get<kv::Command>(*body).body).revision;
  process_.require(process_.node.replica->store().compaction() >= asked ||
                       process_.failed_catch_ups > call.at.failed_catch_ups,
                   "compaction-matches-log", client, "is answered before its server has compacted");
}

void EtcdLayerChecks::check_lead(std::uint64_t client, const EtcdLead& lead,
                                 const kv::TransactionDone& done) const {
  const Model& model = process_.model;
  const etcd::LeaderKey& leader = lead.leader;
  const raft::Index index = model.index_of(done.revision);
  const auto after = model.find(leader.key, index);
  const auto before = done.succeeded ? model.find(leader.key, index.previous()) : after;
  bool right = done.succeeded == (before && before->create_revision == leader.created);
  if (right && done.succeeded) {
    const kv::LeaseId lease = leader.lease != kv::LeaseId() ? leader.lease : before->lease;
    right = model.changed_at(done.revision) == std::vector{leader.key} &&
            (lead.value ? after && after->value == *lead.value && after->lease == lease : !after);
  }
  process_.require(right, "only-leader-acts", client, "proclaims or resigns with a wrong effect");
}

// --- Streams and turns --------------------------------------------------------------------------

void EtcdLayerChecks::on(std::uint64_t client, EtcdEvent::Served /*served*/) {
  std::size_t count = 0;
  for (const auto& [number, stream] : streams_) count += stream.watch_count();
  streams_.at(client).served(count >= process_.limits.watches.watches);
}

void EtcdLayerChecks::on(std::uint64_t client, EtcdEvent::Drained /*drained*/) {
  streams_.contains(client) ? streams_.at(client).drained() : observers_.at(client).drained();
}

void EtcdLayerChecks::on(std::uint64_t client, EtcdEvent::Closed /*closed*/) {
  streams_.erase(client);
  observers_.erase(client);
}

void EtcdLayerChecks::on(std::uint64_t /*client*/, EtcdEvent::Unavailable /*unavailable*/) {
  queues_.unavailable();
  process_.told = {};
  for (auto& [client, call] : calls_) call.at.known = {};
}

void EtcdLayerChecks::on(std::uint64_t /*client*/, EtcdEvent::Ticked ticked) {
  ++process_.ticks;
  // Removals wait for a leader, without a request.
  const Replica& replica = *process_.node.replica;
  if (!replica.raft().leader() || !replica.serves()) quiet_ticks_ = 0;
  const bool quiet = own_requests_.size() == process_.open_catch_ups && !ticked.pump_has_work;
  process_.at_rest = quiet && ++quiet_ticks_ >= 2;
  queues_.ticked();
  std::size_t most = queues_.call_count() + observers_.size();
  for (const auto& [client, stream] : streams_) most += stream.watch_count();
  check(ticked.watches <= most, "watch-protocol", "the pump keeps a watch that has ended");
  if (!process_.node.requests.empty()) return;
  for (const auto& [client, call] : calls_)
    process_.require(false, "waiter-is-answered", client, "gets no answer");
}

}  // namespace anchor::sim
