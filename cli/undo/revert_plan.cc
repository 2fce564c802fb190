#include "cli/undo/revert_plan.h"

#include <string>

namespace anchor::cli::undo {

std::expected<RevertPlan::Skip, Failure> RevertPlan::add(const Difference& difference) {
  if (is_lock(difference.before) || is_lock(difference.after)) return Skip::kLock;
  if (!difference.after && !deletes_) return Skip::kNewer;
  auto skip = check_lease(difference.after ? difference.after->lease : 0);
  if (skip == Skip::kNone) writes_.add(difference);
  return skip;
}

std::expected<RevertPlan::Skip, Failure> RevertPlan::check_lease(std::uint64_t lease) {
  if (const auto known = leases_.find(lease); known != leases_.end()) return known->second;
  if (skips_leased_) return Skip::kOtherCluster;
  const auto shown = client_.send({.target = "/lease/" + std::to_string(lease)});
  if (shown) return leases_[lease] = Skip::kNone;
  if (shown.error().code == ExitCode::kNotFound) return leases_[lease] = Skip::kLeaseEnded;
  if (shown.error().forbidden()) return leases_[lease] = Skip::kForeignLease;
  return std::unexpected(shown.error());
}

}  // namespace anchor::cli::undo
