#include "sim/lease_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "sim/violation.h"

namespace anchor::sim {

bool LeaseChecks::over(const Open& lease, Instant now) const {
  constexpr std::int64_t kMillion = 1'000'000;
  return (now - lease.kept) * (kMillion - *max_drift_) >= lease.ttl * kMillion;
}

void LeaseChecks::committed(const kv::Command& command, const kv::CommandResult& result,
                            const Model& model, raft::Index index, Instant now) {
  const auto existed = [&](kv::LeaseId id) { return model.lease_owner(id, index.previous()); };
  const auto open = [&](kv::LeaseId id, Duration ttl) {
    open_[id] = {.ttl = ttl, .kept = now};
    granted_[id] = now;
    gone_.erase(id);
  };
  if (const auto* granted = std::get_if<kv::LeaseGranted>(&result)) {
    open(granted->id, granted->ttl);
  } else if (const auto* done = std::get_if<kv::PutDone>(&result)) {
    // A retry in a session gets the first result again, and grants nothing.
    if (model.has_lease(done->lease) && !existed(done->lease)) {
      open(done->lease, std::get<kv::Put>(command.body).ttl);
    }
  } else if (std::holds_alternative<kv::LeaseRevoked>(result)) {
    open_.erase(std::get<kv::RevokeLease>(command.body).id);
  } else if (std::holds_alternative<kv::LeasesExpired>(result)) {
    for (const kv::LeaseId id : std::get<kv::ExpireLeases>(command.body).leases) {
      const auto lease = open_.find(id);
      if (lease == open_.end() || !existed(id) || model.has_lease(id)) continue;
      check(!max_drift_ || over(lease->second, now), "lease-ends-too-early",
            "lease " + std::to_string(id.value()));
      open_.erase(lease);
    }
  }
}

void LeaseChecks::told(const kv::LeaseQuery& query, const kv::LeaseAnswer& answer, bool exists,
                       Instant asked, Instant now) {
  // The answer may be about either of two leases with this id.
  if (const auto last = granted_.find(query.id); last != granted_.end() && last->second >= asked) {
    return;
  }
  const std::string what = "lease " + std::to_string(query.id.value());
  if (!answer) gone_.try_emplace(query.id, now);
  const auto gone = gone_.find(query.id);
  check(!answer || gone == gone_.end() || asked < gone->second, "lease-stays-gone", what);
  const auto lease = open_.find(query.id);
  if (lease == open_.end()) return;
  if (!answer) {
    check(!exists || !max_drift_ || over(lease->second, now), "lease-told-gone-too-early", what);
    return;
  }
  check(answer->ttl == lease->second.ttl, "lease-told-as-it-is", what);
  if (query.keep_alive) lease->second.kept = std::max(lease->second.kept, asked);
}

bool any_as_short(const kv::Store& store, Duration ttl) {
  const auto any = [&](const kv::NumberedTable& table, const auto& read) {
    for (auto at = table.tree().begin(); at.valid(); at.next()) {
      if (read(*at.item())->ttl <= ttl) return true;
    }
    return false;
  };
  return any(store.sessions().table(), kv::Sessions::session_of) ||
         any(store.leases().table(), kv::Leases::lease_of);
}

}  // namespace anchor::sim
