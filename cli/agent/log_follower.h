#pragma once

#include <atomic>
#include <expected>
#include <optional>
#include <stop_token>

#include "cli/agent/backup_progress.h"
#include "cli/http/client.h"
#include "cli/process/boot_clock.h"

namespace anchor::cli::backup {

// Reads the log of the cluster at the endpoints.
class LogFollower {
 public:
  // `agent` must outlive this object.
  explicit LogFollower(AgentState& agent);

  // Returns the cluster's position, without entries.
  std::expected<Excerpt, Failure> position() { return ask(0); }
  // Adds the cluster's entries to `progress` until `stop` is requested, and then those that remain.
  // Ends earlier if another cluster answers, or with a failure if access is denied or the
  // cluster has another history.
  std::expected<void, Failure> follow(raft::ClusterId cluster_id, Progress& progress,
                                      const std::stop_token& stop);
  // Returns whether follow() has not reached the cluster for that time. Thread-safe.
  bool has_failed_for(Duration time) const;

 private:
  static constexpr BootClock::time_point kNotFailing = BootClock::time_point::max();

  std::uint64_t checked_time(std::uint64_t asked_ms, const HttpReplyIn& reply);
  std::expected<Excerpt, Failure> ask(std::uint64_t from);
  // Reads the next entries, or skips a gap. Returns the pause before the next call; nullopt if
  // another cluster has answered.
  std::expected<std::optional<Duration>, Failure> step(raft::ClusterId cluster_id,
                                                       Progress& progress);

  AgentState& agent_;
  Client client_;
  std::atomic<BootClock::time_point> failing_since_ = kNotFailing;
};

}  // namespace anchor::cli::backup
