#include "sim/checks/lease_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/base/text.h"
#include "core/replica/deadlines.h"
#include "sim/world/violation.h"

namespace anchor::sim {

bool LeaseChecks::over(const Open& lease, Instant now) const {
  constexpr std::int64_t kMillion = 1'000'000;
  const auto passed = [&](Instant since, Duration time) {
    return now - since >= time + share(time, *max_drift_, kMillion - *max_drift_) - 2us;
  };
  return passed(lease.kept, lease.ttl) &&
         (!lease.told || passed(lease.told->asked, lease.told->remaining));
}

bool LeaseChecks::had_time_left(kv::LeaseId id, Instant at) const {
  const auto lease = open_.find(id);
  return max_drift_ && lease != open_.end() && lease->second.renewed <= at &&
         at < lease->second.kept + lease->second.ttl;
}

void LeaseChecks::granted(kv::LeaseId id, Duration ttl, Instant now) {
  open_[id] = {.ttl = ttl, .kept = now, .renewed = now};
  granted_[id] = now;
  gone_.erase(id);
}

void LeaseChecks::holds_lock(kv::LeaseId id, Instant now) {
  const auto lease = open_.find(id);
  if (!max_drift_ || lease == open_.end()) return;
  const Duration ttl = lease->second.ttl;
  // The tenth is measured by a clock that may be slow.
  const Duration passed = ttl / 10 + share(ttl, *max_drift_, 1'000'000);
  lease->second.kept = std::max(lease->second.kept, now - passed);
}

void LeaseChecks::asked(const kv::LeaseQuery& query) {
  if (query.keep_alive) ++renewing_[query.id];
}

// On every clock, the remaining time falls at most as fast as real time passes, and at least half
// as fast.
void LeaseChecks::check_remaining(kv::LeaseId id, const Open& lease, const Told& told) const {
  constexpr Duration kRounding = 10us;
  constexpr std::uint32_t kHalfAsFast = 200'000;
  const auto what = [&] {
    return "lease " + std::to_string(id.value()) + " of " + duration_text(lease.ttl) +
           " is said to have " + duration_text(told.remaining) + " left";
  };
  check(told.remaining <= lease.ttl + kRounding, "lease-time-told", what);
  if (!max_drift_ || lease.renewed >= told.asked) return;
  check(told.remaining + kRounding >= lease.ttl - (told.answered - lease.kept), "lease-time-told",
        what);
  // Servers renew the leases of locks themselves.
  const auto renewing = renewing_.find(id);
  if (!lease.told || lease.of_key || *max_drift_ > kHalfAsFast ||
      (renewing != renewing_.end() && renewing->second > 0))
    return;
  const Told& before = *lease.told;
  if (before.asked <= std::max(lease.renewed, leader_since_) || before.answered >= told.asked)
    return;
  const Duration most = std::max(Duration(), before.remaining - (told.asked - before.answered) / 2);
  check(told.remaining <= most + kRounding, "lease-time-told", what);
}

void LeaseChecks::committed(const kv::Command& command, const kv::CommandResult& result,
                            const Model& model, raft::Index index, Instant now) {
  const auto existed = [&](kv::LeaseId id) { return model.lease_owner(id, index.previous()); };
  if (const auto* grant = std::get_if<kv::LeaseGranted>(&result)) {
    granted(grant->id, grant->ttl, now);
  } else if (const auto* done = std::get_if<kv::PutDone>(&result)) {
    // A retry in a session gets the first result again, and grants nothing.
    if (model.has_lease(done->lease) && !existed(done->lease)) {
      granted(done->lease, std::get<kv::Put>(command.body).ttl, now);
      open_[done->lease].of_key = true;
    }
  } else if (std::holds_alternative<kv::LeaseRevoked>(result)) {
    open_.erase(std::get<kv::RevokeLease>(command.body).id);
  } else if (std::holds_alternative<kv::LeasesRevoked>(result)) {
    std::erase_if(open_, [&](const auto& each) { return !model.has_lease(each.first); });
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
  if (query.keep_alive && renewing_[query.id] > 0) --renewing_[query.id];
  // The answer may be about either of two leases with this id.
  if (const auto last = granted_.find(query.id); last != granted_.end() && last->second >= asked) {
    if (query.keep_alive && open_.contains(query.id)) open_[query.id].renewed = now;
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
  Open& open = lease->second;
  // No lease here has as many keys as an answer takes.
  check(answer->ttl == open.ttl && (!answer->more_keys || answer->keys.size() > 100),
        "lease-told-as-it-is", what);
  const Told told{answer->remaining, asked, now};
  if (query.keep_alive) {
    check(std::chrono::abs(told.remaining - open.ttl) <= 10us, "lease-time-told",
          what + " is not said to have its whole time after a keep-alive");
    open.kept = std::max(open.kept, asked);
    open.renewed = now;
  } else {
    check_remaining(query.id, open, told);
    open.told = told;
  }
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
