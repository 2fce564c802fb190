#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/monitor/format.h"
#include "io/monitor/known_cluster.h"
#include "io/monitor/quorum_status.h"

namespace anchor::monitor {

enum class Health : std::uint8_t {
  kAsking,  // no reply and no failure yet
  kHealthy,
  kDegraded,
  kNoLeader,
  kNoQuorum,
  kUnreachable,
};

std::string_view name_of(Health health);
Tone tone_of(Health health);

// A fact that the operator should know, in one line.
struct Finding {
  Tone tone = Tone::kWarning;
  std::string text{};
  std::string next{};       // recommended action; empty if none is needed or it is obvious
  bool catches_up = false;  // the finding is about a node that only needs time
};

// The state of the cluster, derived from the replies of all nodes.
struct Diagnosis {
  Health health = Health::kAsking;
  std::string leader_id{};  // empty if there is none
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  Quorum quorum{};
  std::vector<Finding> findings{};  // the most severe first
  // One for each continuous backup. They affect neither the health nor the verdict.
  std::vector<Finding> backups{};

  // Returns the health and its reason in one sentence: "DEGRADED: n3 does not answer; one more
  // failure stops writes".
  std::string verdict() const;
  // Returns the first recommended action; empty if there is none.
  std::string next_step() const;
};

Diagnosis diagnose(const Cluster& cluster);

}  // namespace anchor::monitor
