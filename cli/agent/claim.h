#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <stop_token>
#include <string>

#include "cli/agent/agent_state.h"
#include "cli/agent/reserve.h"
#include "cli/backup/object_names.h"
#include "cli/process/boot_clock.h"

namespace anchor::cli::backup {

// Decides which of several agents works for a cluster. The agents compare no clocks: one that waits
// takes over when the newest ClaimObject has stayed the same for too long. While the backup has all
// writes, that is much longer, so that both need few requests. Two may work together for a moment,
// which does no harm, since both store the same committed entries.
class Claim {
 public:
  // `agent` and `reserve` must outlive this object.
  Claim(AgentState& agent, raft::ClusterId cluster_id, Reserve& reserve);

  // --- While another agent works ---
  // Returns whether that one has stopped. Takes the last entry that the cluster has applied.
  Result<bool> is_vacant(std::uint64_t applied_index);
  // Returns the time before which the backup has all writes, if the cluster had applied up to this
  // index at `applied_ms`. `known_ms` is the last result. Requires: is_vacant() has returned false.
  std::uint64_t complete_ms(std::uint64_t index, std::uint64_t applied_ms,
                            std::uint64_t known_ms) const;
  // Writes a claim with this progress, which replaces that of any other agent.
  Result<void> take(const ClaimObject& progress);

  // --- While this agent works ---
  // Returns whether to call renew(). `is_busy`: something waits to be stored.
  bool is_due(const ClaimObject& progress, bool is_busy);
  enum class Renewal : std::uint8_t { kDone, kTakenOver, kVanished };
  // Writes the next claim, unless the newest one is not this agent's last.
  Result<Renewal> renew(const ClaimObject& progress);
  // Waits until a renewal is so recent that no other agent has taken over for lack of one. Returns
  // false if none comes in time. Only this function is thread-safe.
  bool await_fresh(const std::stop_token& stop);

 private:
  // Returns whether the backup restores this entry, by the claim that was last seen.
  bool covers(std::uint64_t index) const;
  Result<void> look();
  Result<void> write(ClaimObject claim, std::uint64_t number, BootClock::time_point began);
  void remove_old_claims();

  AgentState& agent_;
  ObjectStore& store_;
  Reserve& reserve_;
  const raft::ClusterId cluster_id_;
  const std::string folder_;
  const Duration idle_period_;
  const std::uint64_t own_id_;

  std::optional<ClaimObject> seen_;
  BootClock::time_point seen_since_;
  BootClock::time_point looked_;
  std::optional<BootClock::time_point> uncovered_since_;

  // The last claim that was written. A write that seemed to fail may have added a later one.
  ClaimObject written_;
  std::uint64_t attempted_number_ = 0;
  BootClock::time_point attempted_;
  bool has_failed_ = false;
  // The time of the last progress that is_due() was given, and since when it has not changed.
  std::uint64_t progress_ms_ = 0;
  BootClock::time_point progress_since_;
  BootClock::time_point next_use_of_reserve_;
  std::deque<std::string> old_names_;
  std::atomic<bool> is_awaited_ = false;
  std::atomic<BootClock::time_point> fresh_until_{};
};

}  // namespace anchor::cli::backup
