#include "sim/checks/etcd_checks.h"

#include <string>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {

void EtcdChecks::applied(raft::Index index, const kv::Command& command,
                         const kv::CommandResult& result, const kv::Store& store,
                         std::uint64_t digest) {
  count(command, result, store);
  const auto* compact = std::get_if<kv::Compact>(&command.body);
  if (std::holds_alternative<kv::DropHistory>(command.body)) return check_state(index, store);
  const bool compacts =
      std::holds_alternative<kv::CompactionDone>(result) && compact->revision != kv::Revision();
  if (!compacts && !std::holds_alternative<kv::LoggedIn>(result)) return;
  // A renewal may leave the expiry as it is.
  const bool may_renew = !compacts && std::get<kv::LogIn>(command.body).renews != 0;
  check(store.digest() != digest || may_renew,
        compacts ? "compaction-matches-log" : "logins-match-log",
        "index " + std::to_string(index.value()) + " leaves the digest unchanged");
  check_state(index, store);
}

void EtcdChecks::restored(const Replica& replica) {
  const kv::Store& store = replica.store();
  check_state(replica.applied_index(), store);
  if (store.logins().table().size() > 0 || store.compaction() != kv::Revision()) {
    ++counts_.of[EtcdCounts::kRestores];
  }
}

void EtcdChecks::check_state(raft::Index index, const kv::Store& store) const {
  const Model& model = checker_.model();
  const std::string where = "index " + std::to_string(index.value());
  check(store.oldest_readable() == model.oldest_readable(index) &&
            store.history().compacted() == model.compacted(index),
        "compaction-matches-log", where);
  const Model::Logins& logins = model.logins(index);
  bool right = store.logins().table().size() == logins.size();
  for (const auto& [number, login] : logins) {
    const auto& [hash, expires_s, caller] = login;
    right &= expires_s == 0 || store.logins().find(number, hash, expires_s - 1) == caller;
    right &= !store.logins().find(number, hash, expires_s);
    std::string wrong_hash = hash;
    ++wrong_hash.back();
    right &= !store.logins().find(number, wrong_hash, 0);
  }
  check(right, "logins-match-log", where);
}

void EtcdChecks::count(const kv::Command& command, const kv::CommandResult& result,
                       const kv::Store& store) {
  using enum EtcdCounts::Case;
  auto& of = counts_.of;
  if (const auto* granted = std::get_if<kv::LeaseGranted>(&result)) {
    if (!granted_.insert(granted->id).second) ++of[kReusedIds];
  }
  if (std::holds_alternative<kv::LeasesExpired>(result)) {
    for (const kv::LeaseId id : std::get<kv::ExpireLeases>(command.body).leases) {
      if (store.leases().find(id)) ++of[kSparedLeases];
    }
  }
  if (!is_of_etcd_level(command.body)) return;
  if (std::holds_alternative<kv::TransactionDone>(result)) ++of[kTransactions];
  if (std::holds_alternative<kv::Unmet>(result)) ++of[kUnmet];
  if (std::holds_alternative<kv::CompactionDone>(result)) ++of[kCompactions];
  if (std::holds_alternative<kv::LoggedIn>(result)) ++of[kLogins];
}

void EtcdChecks::answered(const RequestBody& request, const Outcome& outcome, bool follows) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr) return;
  if (std::holds_alternative<Read>(request)) {
    ++counts_.of[EtcdCounts::kReadTransactions];
  } else if (follows && !kv::fits_reply(applied->result)) {
    ++counts_.of[EtcdCounts::kLargeViews];
  }
}

}  // namespace anchor::sim
