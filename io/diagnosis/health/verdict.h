#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/diagnosis/health/known_cluster.h"
#include "io/diagnosis/health/quorum_status.h"
#include "io/text/human_text.h"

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

  // Returns `next` for a user of `anchorctl top` or the console, which show the progress.
  std::string next_on_screen() const { return catches_up ? "wait until it has caught up" : next; }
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
  // Returns the first finding that recommends an action; an empty one if there is none.
  Finding first_with_next_step() const;
  std::string next_step() const { return first_with_next_step().next; }
};

Diagnosis diagnose(const Cluster& cluster);

}  // namespace anchor::monitor
