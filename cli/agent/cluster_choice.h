#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/agent/agent_state.h"
#include "cli/backup/object_names.h"
#include "cli/process/boot_clock.h"
#include "cli/process/failure.h"

namespace anchor::cli::backup {

// What a server says about its cluster.
struct Position {
  raft::ClusterId cluster_id;
  std::uint64_t applied_index = 0;
  std::uint64_t revision = 0;
  Layout layout = Layout::kFirst;  // for the server's level, and so for all entries that it sends
  std::uint64_t asked_ms = 0;
};

// The last answer of an endpoint; nullopt before the first.
struct Sighting {
  std::string endpoint;
  std::optional<std::expected<Position, Failure>> answer{};
};

// Decides which cluster to back up. An address may come to serve another one: after a restore, or
// by accident.
class ClusterChoice {
 public:
  // `agent` must outlive this object.
  explicit ClusterChoice(AgentState& agent) : agent_(agent) {}

  // Returns the position of that cluster, and sets the agent's endpoints. Returns nullopt while
  // there is none, and fails if access is denied.
  std::expected<std::optional<Position>, Failure> choose(const std::vector<Sighting>& sightings);
  // Lets later agents know it if the chosen cluster is a stranger. Call when its backup has begun.
  void mark_if_stranger();
  // Returns the cluster that is probably meant, if choose() has failed to read the URL.
  std::optional<raft::ClusterId> guess() const { return guess_; }

 private:
  struct Candidate {
    Position position;
    std::vector<std::string> endpoints{};
  };

  static std::vector<Candidate> candidates_in(const std::vector<Sighting>& sightings);
  Result<void> read_url(const std::vector<Candidate>& candidates);
  bool learn_known(const std::vector<Candidate>& candidates);
  bool is_related(raft::ClusterId id) const;
  const Candidate& best_of(const std::vector<Candidate>& candidates) const;
  bool has_waited_for_others(const Candidate& best, const std::vector<Sighting>& sightings);
  void adopt(const Candidate& best, const std::vector<Sighting>& sightings);

  AgentState& agent_;
  std::optional<raft::ClusterId> current_;
  // The clusters at the URL, as they were when these answered.
  std::set<raft::ClusterId> known_;
  std::set<raft::ClusterId> listed_for_;
  std::set<raft::ClusterId> strangers_;
  std::set<raft::ClusterId> marked_;  // as strangers, in their folders
  std::optional<raft::ClusterId> guess_;
  std::optional<BootClock::time_point> waits_since_;
};

}  // namespace anchor::cli::backup
