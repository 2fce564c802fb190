#include "sim/checks/neighbour_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {

void NeighbourChecks::stepping(const Node& node, const std::vector<Input>& inputs) {
  const kv::Store& store = node.replica->store();
  last_index_ = node.replica->raft().log().last().index;
  revision_ = store.revision();
  if (node.is_copy || !node.leads()) return;
  for (const Input& input : inputs) {
    const auto* request = std::get_if<ClientRequest>(&input);
    const auto* query = request != nullptr ? std::get_if<kv::LeaseQuery>(&request->body) : nullptr;
    if (query == nullptr || !query->keep_alive) continue;
    const auto lease = store.leases().find(query->id);
    if (lease && !store.access().check_use(request->caller, lease->owner))
      renewals_[request->id] = {node.number, node.replica->raft().term(), query->id};
  }
}

void NeighbourChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                              const Output& output) {
  if (node.is_copy) return;
  for (const auto& reply : output.replies) renewals_.erase(reply.id);
  if (!renewals_.empty() && node.leads()) check_expiries(node);
  check_history(node, inputs);
}

void NeighbourChecks::check_expiries(const Node& node) const {
  const raft::Log& log = node.replica->raft().log();
  const raft::Index first = std::max(last_index_, log.released_index()).next();
  for (raft::Index index = first; index <= log.last().index; ++index) {
    const raft::Entry& entry = log.at(index);
    const auto* encoded = std::get_if<raft::Command>(&entry.payload);
    if (encoded == nullptr) continue;
    const auto command = kv::command_to_apply(encoded->payload, entry.term.value());
    const auto* expire = command ? std::get_if<kv::ExpireLeases>(&command->body) : nullptr;
    if (expire == nullptr) continue;
    for (const auto& [id, renewal] : renewals_) {
      check(renewal.node != node.number || renewal.term != entry.term ||
                std::ranges::count(expire->leases, renewal.lease) == 0,
            "renewal-in-time-counts",
            node.id.name() + " lets lease " + std::to_string(renewal.lease.value()) +
                " expire, although its keep-alive is waiting");
    }
  }
}

void NeighbourChecks::check_history(const Node& node, const std::vector<Input>& inputs) const {
  const kv::Store& store = node.replica->store();
  if (store.history().compacted() <= revision_) return;
  const auto is_snapshot = [](const Input& input) {
    return std::holds_alternative<SnapshotReceived>(input);
  };
  const kv::Settings& settings = store.settings();
  const bool keeps_none = settings.history_revisions == 0 || settings.history_bytes == 0;
  const bool is_alone_too_large =
      store.revision() == revision_.next() && !settings.has(kv::Capability::kKeepsNewestRevision);
  check(keeps_none || is_alone_too_large || std::ranges::any_of(inputs, is_snapshot),
        "watches-see-each-change",
        node.id.name() + " compacts revision " + std::to_string(revision_.next().value()) +
            " in the step that applies it");
}

}  // namespace anchor::sim
