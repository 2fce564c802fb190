#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/backup/object_names.h"
#include "cli/process/boot_clock.h"
#include "core/base/time.h"

namespace anchor::cli::backup {

// Decides which of several agents works for a cluster. The agents compare no clocks: one that waits
// takes over when the newest ClaimObject has stayed the same for too long. Two may work together
// for a moment, which does no harm, since both store the same committed entries.
class Claim {
 public:
  // `store` must outlive this object.
  Claim(ObjectStore& store, raft::ClusterId cluster_id, Duration lasts);

  // Looks at the newest claim. Returns whether its agent has stopped renewing it.
  Result<bool> is_vacant();
  // Returns the claim that is_vacant() has last seen.
  const std::optional<ClaimObject>& seen() const { return seen_; }
  // Writes the next claim, with the progress that `claim` has. Unless `takes_over` is set, returns
  // false instead if the newest claim is not this agent's last: another agent works, or the
  // store has lost objects.
  Result<bool> renew(ClaimObject claim, bool takes_over);
  // Returns whether the last renewal is so recent that no waiting agent has taken over.
  // Thread-safe.
  bool holds() const;

 private:
  ObjectStore& store_;
  const std::string folder_;
  const Duration lasts_;
  const std::uint64_t agent_;
  // The last claim that was written. A write that seemed to fail may have added a later one.
  std::uint64_t written_ = 0;
  std::uint64_t attempted_ = 0;
  std::optional<ClaimObject> seen_;
  BootClock::time_point seen_since_;
  std::atomic<BootClock::time_point> holds_until_{};
};

}  // namespace anchor::cli::backup
