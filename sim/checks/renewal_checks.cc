#include "sim/checks/renewal_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {

void RenewalChecks::stepping(const Node& node, const std::vector<Input>& inputs) {
  if (node.is_copy) return;
  const raft::Raft& raft = node.replica->raft();
  const auto* follower = std::get_if<raft::Follower>(&raft.role());
  before_ = {.last_index = raft.log().last().index,
             .term = raft.term(),
             .clock = raft.state().now,
             .leads = node.leads(),
             .follows = follower != nullptr && follower->leader,
             .has_applied_all = node.replica->applied_index() == raft.commit_index()};
  const kv::Store& store = node.replica->store();
  for (const Input& input : inputs) {
    const auto* request = std::get_if<ClientRequest>(&input);
    const auto* query = request != nullptr ? std::get_if<kv::LeaseQuery>(&request->body) : nullptr;
    if (query == nullptr || !query->keep_alive) continue;
    Renewal renewal{node.number, query->id};
    const auto lease = store.leases().find(query->id);
    if (before_.leads && lease && !store.access().check_use(request->caller, lease->owner))
      renewal.held_in = before_.term;
    renewals_.insert_or_assign(request->id, renewal);
  }
}

void RenewalChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                            const Output& output) {
  if (node.is_copy) return;
  for_each_message(output, [&](const raft::Message& message) { note_forward(node, message); });
  for (const Reply& reply : output.replies) check_answer(node, reply);
  const Grace& grace = follow_pauses(node);
  if (before_.leads && (!renewals_.empty() || grace.left > Duration())) check_expiries(node);
}

void RenewalChecks::note_forward(const Node& node, const raft::Message& message) {
  const auto* request = std::get_if<raft::ForwardRequest>(&message.body);
  if (request == nullptr || request->withdraws) return;
  const auto* encoded = std::get_if<raft::Query>(&request->proposal);
  if (encoded == nullptr) return;
  const kv::LeaseQuery query = kv::decode_lease_query(encoded->payload).value();
  for (auto& [id, renewal] : renewals_) {
    if (query.keep_alive && renewal.node == node.number && renewal.lease == query.id)
      renewal.forwarded_in = request->leader_term;
  }
}

void RenewalChecks::check_answer(const Node& node, const Reply& reply) {
  const auto renewal = renewals_.extract(reply.id);
  if (!renewal || !before_.follows || !std::holds_alternative<OutcomeUnknown>(reply.outcome))
    return;
  check(renewal.mapped().forwarded_in.value_or(before_.term) >= before_.term,
        "renewal-follows-leader",
        node.id.name() + " lets a keep-alive time out without sending it to the new leader");
}

// After a pause, a leader waits for as long again, but at most four election timeouts. Only the
// time in which it runs counts.
auto RenewalChecks::follow_pauses(const Node& node) -> const Grace& {
  const raft::State& state = node.replica->raft().state();
  const Duration gap = state.now - before_.clock;
  const Duration usual = 2 * state.options.heartbeat_interval;
  Grace& grace = graces_[node.number];
  grace.left = before_.leads ? grace.left - std::min(gap, usual) : Duration();
  if (before_.leads && gap > usual) {
    grace.paused = grace.stepped;
    grace.left = std::min(gap, 4 * state.options.election_timeout);
  }
  grace.stepped = world_.now();
  return grace;
}

void RenewalChecks::check_expiries(const Node& node) const {
  const raft::Log& log = node.replica->raft().log();
  const raft::Index first = std::max(before_.last_index, log.released_index()).next();
  for (raft::Index index = first; index <= log.last().index; ++index) {
    const raft::Entry& entry = log.at(index);
    const auto* encoded = std::get_if<raft::Command>(&entry.payload);
    if (encoded == nullptr || entry.term != before_.term) continue;
    const auto command = kv::command_to_apply(encoded->payload, entry.term.value());
    const auto* expire = command ? std::get_if<kv::ExpireLeases>(&command->body) : nullptr;
    if (expire == nullptr) continue;
    for (const kv::LeaseId lease : expire->leases) check_expiry(node, lease);
  }
}

void RenewalChecks::check_expiry(const Node& node, kv::LeaseId lease) const {
  const std::string what = node.id.name() + " lets lease " + std::to_string(lease.value());
  const bool waits = std::ranges::any_of(renewals_, [&](const auto& each) {
    const Renewal& renewal = each.second;
    return renewal.node == node.number && renewal.held_in == before_.term && renewal.lease == lease;
  });
  check(!waits, "renewal-in-time-counts", what + " expire, although its keep-alive is waiting");
  // A successor may have renewed the lease, and this entry is then never committed.
  const bool is_deposed = std::ranges::any_of(world_.nodes(), [&](const Node& other) {
    return other.up() && other.replica->raft().term() > before_.term;
  });
  // The expiry may also be that of an earlier lease with the same id.
  if (is_deposed || !before_.has_applied_all) return;
  const Grace& grace = graces_.at(node.number);
  check(grace.left <= Duration() || !leases_.had_time_left(lease, grace.paused),
        "lease-outlasts-pause",
        what + " expire after a pause, before it can have read the keep-alives from that time");
}

}  // namespace anchor::sim
