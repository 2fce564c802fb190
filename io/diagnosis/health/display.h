#pragma once

// The texts that both `anchorctl top` and the web console show.

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/diagnosis/health/known_cluster.h"
#include "io/text/human_text.h"

namespace anchor::monitor {

struct TonedText {
  std::string text{};
  Tone tone = Tone::kPlain;
};

// Returns "LEADER", "FOLLOWER", "CANDIDATE", "LEARNER", "REMOVED", "DOWN" or, before the first
// reply, "ASKING".
std::string role_of(const Cluster& cluster, const Node& node);

inline constexpr std::array kNodeColumns{"NODE",      "ROLE",     "TERM",     "COMMIT",  "APPLIED",
                                         "MATCH-LAG", "LASTCONT", "FSYNCp99", "VERSION", "OPS/s"};
using NodeRow = std::array<TonedText, kNodeColumns.size()>;
NodeRow row_of(const Cluster& cluster, const Node& node, Instant now);

struct ReplicationRow {
  TonedText state{};
  double progress = 0;     // the length of a bar, from 0 to 1
  std::string snapshot{};  // the progress of a snapshot; empty if none is being sent
};
// Requires: `peer` is from the leader's status.
ReplicationRow replication_row(const Node& leader, const Peer& peer);

// The writes or the reads of all nodes. Each node counts those that it has answered itself.
struct Traffic {
  const char* name;
  std::optional<double> per_second{};
  std::uint64_t p50_us = 0;  // of the node with the most requests
  std::uint64_t p99_us = 0;  // of the slowest node that has requests

  std::string rate() const { return per_second ? short_number(*per_second) + "/s" : "-"; }
};
// Returns the writes, then the reads.
std::array<Traffic, 2> traffic_of(const Cluster& cluster);

struct Fact {
  const char* name;
  std::string text;
};
// Returns figures about the store and the leader; none if no node answers.
std::vector<Fact> facts_of(const Cluster& cluster);

}  // namespace anchor::monitor
