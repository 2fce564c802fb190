#include "sim/checks/expiry_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/base/text.h"
#include "core/raft/blockage.h"
#include "core/replica/deadlines.h"
#include "sim/world/violation.h"

namespace anchor::sim {

void ExpiryChecks::requested(const Node& node, const ClientRequest& request) {
  if (std::holds_alternative<AcquireLock>(request.body))
    lock_requests_[node.number].insert(request.id);
}

void ExpiryChecks::take(const kv::Command& command) {
  if (command.session) sessions_[command.session->session] = {world_.now()};
}

void ExpiryChecks::take(const Input& input) {
  const auto renew = [this](const kv::LeaseQuery& query) {
    if (query.keep_alive) leases_[query.id] = {world_.now()};
  };
  if (const auto* request = std::get_if<ClientRequest>(&input)) {
    if (const auto* query = std::get_if<kv::LeaseQuery>(&request->body)) renew(*query);
    if (const auto* command = std::get_if<kv::Command>(&request->body)) take(*command);
  }
  const auto* received = std::get_if<PeerMessage>(&input);
  const auto* forward =
      received != nullptr ? std::get_if<raft::ForwardRequest>(&received->message.body) : nullptr;
  if (forward == nullptr || forward->withdraws) return;
  if (const auto* query = std::get_if<raft::Query>(&forward->proposal))
    renew(kv::decode_lease_query(query->payload).value());
  const auto* command = std::get_if<raft::Command>(&forward->proposal);
  if (command != nullptr && !checker_.model().sessions().empty())
    take(kv::decode_command(command->payload).value());
}

// An id may be granted again, and a key with a TTL may be written again.
void ExpiryChecks::follow_commits() {
  const auto& open = checker_.model().leases();
  while (followed_ < checker_.commit_index()) {
    const kv::CommandResult& result = checker_.committed_at(++followed_).expected;
    if (const auto* granted = std::get_if<kv::LeaseGranted>(&result)) leases_.erase(granted->id);
    const auto* put = std::get_if<kv::PutDone>(&result);
    if (put != nullptr && open.contains(put->lease) && open.at(put->lease).of_key)
      leases_.erase(put->lease);
  }
}

// A step judges the paths by what the leader knew before it.
void ExpiryChecks::stepping(const Node& node, const std::vector<Input>& /*inputs*/) {
  const raft::Raft& raft = node.replica->raft();
  if (raft.is_leader() && raft::forwards_held_up_since(raft.state(), *raft.leading()))
    held_up_ = world_.now();
}

void ExpiryChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                           const Output& output) {
  constexpr Duration kBetweenChecks = 50ms;
  if (node.is_copy || !node.leads()) return;
  if (has_event<raft::BecameLeader>(output) || has_event<raft::StateTrusted>(output))
    restarted_ = world_.now();
  for (const Input& input : inputs) take(input);
  follow_commits();
  if (!lock_requests_[node.number].empty()) {
    for (const auto& [id, lease] : checker_.model().leases()) {
      if (lease.of_key) leases_[id] = {world_.now()};
    }
  }
  if (world_.now() < checked_ + kBetweenChecks) return;
  checked_ = world_.now();
  if (const auto quiet = disturbances_.quiet_since(node)) check_all(node, *quiet);
  check_locks(node);
}

void ExpiryChecks::check_locks(const Node& leader) {
  if (!lock_answered_ || world_.setup().damaged_states) return;
  const Duration allowed = disturbances_.at_most(kTimeToLeave) + disturbances_.patience();
  const auto has_had_time = [&](std::optional<Instant> since) {
    return since && *since + allowed <= world_.now();
  };
  if (!has_had_time(lock_answered_) || !has_had_time(disturbances_.quiet_since(leader))) return;
  Servers quiet;
  for (const Node& node : world_.nodes()) {
    if (!lock_requests_[node.number].empty()) return;
    if (node.up() && has_had_time(disturbances_.quiet_since(node))) quiet.add(node.number);
  }
  const kv::Store& store = leader.replica->store();
  if (checks_.blocked_lock(store, Servers::all()).empty()) return lock_answered_.reset();
  const std::string name = checks_.blocked_lock(store, quiet);
  check_timely(name.empty(), "lock-stays-blocked", [&] { return "lock " + name; });
}

void ExpiryChecks::check_all(const Node& leader, Instant quiet) {
  const Model& model = checker_.model();
  std::erase_if(leases_, [&](const auto& each) { return !model.has_lease(each.first); });
  std::erase_if(sessions_,
                [&](const auto& each) { return !model.sessions().contains(each.first); });
  patience_ = disturbances_.patience(model.leases().size());
  const auto expect_in_time = [&](auto& renewals, auto id, Duration ttl, const char* kind) {
    Renewal& renewal = renewals.try_emplace(id, Renewal{world_.now()}).first->second;
    check_timely(!is_overdue(renewal, ttl, leader, quiet), "expires-in-time", [&] {
      return leader.id.name() + " keeps " + kind + " " + std::to_string(id.value()) + " of " +
             duration_text(ttl) + ", which was last renewed " +
             duration_text(world_.now() - renewal.arrived) + " ago";
    });
  };
  for (const auto& [id, lease] : model.leases()) expect_in_time(leases_, id, lease.ttl, "lease");
  for (const auto& [id, expected] : model.sessions()) {
    if (const auto session = leader.replica->store().sessions().find(id))
      expect_in_time(sessions_, id, session->ttl, "session");
  }
}

bool ExpiryChecks::is_overdue(Renewal& renewal, Duration ttl, const Node& leader,
                              Instant quiet) const {
  // After a path has dropped large messages.
  constexpr Duration kAfterBlockage = 2s;
  constexpr Duration kLongestDelay = 15s;
  if (!renewal.is_served) renewal.arrived = std::max(renewal.arrived, quiet);
  renewal.is_served |= world_.now() >= renewal.arrived + patience_;
  // Requests from before an election wait for the new leader.
  if (restarted_ > renewal.arrived) renewal = {restarted_};
  const raft::State& state = leader.replica->raft().state();
  const Duration life = lengthened(ttl, state.options.max_clock_drift_ppm);
  const Duration grace = std::max(8 * state.timeout, kAfterBlockage);
  const Instant due = std::max(renewal.arrived + patience_ + disturbances_.at_most(life),
                               quiet + disturbances_.at_most(grace));
  // The blocked path may be that of a server which no quorum needs.
  const Instant delayed = std::clamp(held_up_ + disturbances_.at_most(kAfterBlockage), due,
                                     due + disturbances_.at_most(kLongestDelay));
  return world_.now() > delayed + patience_;
}

}  // namespace anchor::sim
