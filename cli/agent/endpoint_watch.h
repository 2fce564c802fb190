#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

#include "cli/agent/agent_state.h"
#include "cli/agent/cluster_choice.h"
#include "cli/http/client.h"

namespace anchor::cli::backup {

// Keeps asking each endpoint which cluster it serves, and tells the servers how old their backup
// is. Each endpoint has a thread, so that a silent one delays no other.
class EndpointWatch {
 public:
  // `agent` must outlive this object.
  explicit EndpointWatch(AgentState& agent);
  ~EndpointWatch() { stop_.request_stop(); }
  EndpointWatch(const EndpointWatch&) = delete;
  EndpointWatch& operator=(const EndpointWatch&) = delete;

  std::vector<Sighting> sightings() const;
  // Sets the cluster that the meters describe; nullopt ends the reports.
  void report_to(std::optional<raft::ClusterId> id) { reported_ = id ? id->value() : 0; }

 private:
  void watch(std::size_t number);
  void report(Client& client, const std::string& endpoint, raft::ClusterId cluster_id);

  AgentState& agent_;
  mutable std::mutex mutex_;
  std::vector<Sighting> sightings_;
  std::atomic<std::uint64_t> reported_ = 0;
  std::stop_source stop_;
  std::vector<std::jthread> threads_;
};

}  // namespace anchor::cli::backup
