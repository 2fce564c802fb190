#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/diagnosis/health/known_cluster.h"

namespace anchor::monitor {

// A set of voters that needs a majority, and how many of them are up.
struct Quorum {
  int voters = 0;
  int up = 0;
  std::string_view set{};              // "old " or "new " in a joint configuration, otherwise empty
  std::vector<std::string> missing{};  // the voters that are not up
  // The pairs of voters that are up and cannot reach each other, and how many failures fewer are
  // tolerated because of them.
  std::vector<std::pair<std::string, std::string>> cut_links{};
  int lost_to_cuts = 0;

  int majority() const { return voters / 2 + 1; }
  // Returns how many more voters may fail before writes stop; negative if they have stopped.
  int tolerates() const { return up - majority() - lost_to_cuts; }
};

// Returns the set of voters or, in a joint configuration, the old and the new set, beginning with
// the one that tolerates fewer failures.
std::vector<Quorum> quorums_of(const Cluster& cluster);
// Returns the first set of quorums_of().
Quorum quorum_of(const Cluster& cluster);

// Returns whether the node is a voter, according to the answers so far.
bool votes(const Cluster& cluster, const Node& node);
// Returns whether a server takes part in the cluster: the leader hears it or, without a leader, it
// answers or grants its vote.
bool takes_part(const Cluster& cluster, std::string_view id);
// Returns a server that hears a node which does not answer here: the leader or, without a leader, a
// server that gets its vote. Null if there is none. After a server has failed, the leader may take
// some seconds to notice.
const Node* heard_by(const Cluster& cluster, const Node& node);

// "1 of 3 voters answers"
std::string share_up(const Quorum& quorum);
// Returns how many more failures are tolerated, or why writes have stopped: "one more failure stops
// writes".
std::string consequence(const Quorum& quorum);

}  // namespace anchor::monitor
