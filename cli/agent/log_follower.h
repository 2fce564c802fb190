#pragma once

#include <atomic>
#include <expected>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "cli/agent/backup_progress.h"
#include "cli/http/client.h"
#include "cli/process/boot_clock.h"

namespace anchor::cli::backup {

// Returns the request for the entries from this one on; zero asks only for the position.
HttpRequestOut log_request(std::uint64_t from, const std::stop_token& stop = {});
std::expected<Position, Failure> position_in(const std::expected<HttpReplyIn, Failure>& reply,
                                             std::uint64_t asked_ms);

// Reads the log of a cluster from the agent's usable endpoints.
class LogFollower {
 public:
  // `agent` must outlive this object.
  LogFollower(AgentState& agent, raft::ClusterId cluster_id)
      : agent_(agent), cluster_id_(cluster_id) {}

  // Adds the cluster's entries to `progress` until `stop` is requested, and then those that remain.
  // Fails if the cluster has another history.
  std::expected<void, Failure> follow(Progress& progress, const std::stop_token& stop);
  // Returns whether follow() has not reached the cluster for that time. Thread-safe.
  bool has_failed_for(Duration time) const;

 private:
  static constexpr BootClock::time_point kNotFailing = BootClock::time_point::max();

  std::uint64_t checked_time(std::uint64_t asked_ms, const HttpReplyIn& reply);
  std::expected<Excerpt, Failure> ask(std::uint64_t from);
  // Reads the next entries, or skips a gap. Returns the pause before the next call.
  std::expected<Duration, Failure> step(Progress& progress);

  AgentState& agent_;
  const raft::ClusterId cluster_id_;
  std::vector<std::string> endpoints_;  // of the client
  std::optional<Client> client_;
  std::atomic<BootClock::time_point> failing_since_ = kNotFailing;
};

}  // namespace anchor::cli::backup
