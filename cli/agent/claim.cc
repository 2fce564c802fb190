#include "cli/agent/claim.h"

#include <random>

namespace anchor::cli::backup {

Claim::Claim(ObjectStore& store, raft::ClusterId cluster_id, Duration lasts)
    : store_(store),
      folder_(cluster_folder(cluster_id)),
      lasts_(lasts),
      agent_(std::random_device()()) {}

Result<bool> Claim::is_vacant() {
  const auto claims = list_objects<ClaimObject>(store_, folder_ + kClaimFolder);
  if (!claims) return std::unexpected(claims.error());
  if (claims->empty() || claims->back().agent == agent_) return true;
  if (!seen_ || seen_->name() != claims->back().name()) {
    seen_ = claims->back();
    seen_since_ = BootClock::now();
  }
  return BootClock::now() - seen_since_ > lasts_;
}

Result<bool> Claim::renew(ClaimObject claim, bool takes_over) {
  // The process may be paused at any point after this.
  const auto began = BootClock::now();
  const auto claims = list_objects<ClaimObject>(store_, folder_ + kClaimFolder);
  if (!claims) return std::unexpected(claims.error());
  const bool is_own = !claims->empty() && claims->back().agent == agent_ &&
                      claims->back().number >= written_ && claims->back().number <= attempted_;
  if (!takes_over && !is_own) {
    holds_until_ = BootClock::time_point();
    return false;
  }
  // A takeover skips numbers, so that it wins against renewals that are written meanwhile.
  constexpr std::uint64_t kSkipped = 1000;
  claim.number = claims->empty() ? 1 : claims->back().number + (takes_over ? kSkipped : 1);
  claim.agent = agent_;
  attempted_ = claim.number;
  if (auto written = store_.write(folder_ + claim.name(), ""); !written)
    return std::unexpected(written.error());
  written_ = claim.number;
  holds_until_ = began + lasts_;
  // The previous claim stays, so that a listing in progress finds at least one.
  for (std::size_t at = 0; at + 1 < claims->size() && holds(); ++at) {
    if (auto removed = store_.remove(folder_ + (*claims)[at].name()); !removed)
      return std::unexpected(removed.error());
  }
  return true;
}

bool Claim::holds() const {
  return BootClock::now() < holds_until_.load();
}

}  // namespace anchor::cli::backup
