#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "io/http/http_message.h"

// The requests that compare docs/reference/openapi.yaml with real servers.
namespace anchor::cluster {

// A request, sent once with each of the methods, and the expected status. "{token}" in its target
// stands for the token of the lock that was acquired last.
struct Exchange {
  std::vector<io::HttpMethod> methods;
  std::string target;
  int status = 0;
  std::string header_lines{};
  std::string body{};
  // For an answer that does not end: reading stops when it contains this text.
  std::string until{};
};
using Exchanges = std::vector<Exchange>;

// For a server that is not a member of a cluster.
extern const Exchanges kWithoutCluster;
extern const Exchanges kReads;
// Requires that the first session created here gets ID 1.
extern const Exchanges kWrites;
extern const Exchanges kTransactions;
// Past events include keys that have been deleted.
extern const Exchanges kWatches;
// Requires that the first lease created here gets ID 1.
extern const Exchanges kLeases;
// The lock that is acquired last stays held, for kWithSlowDisks.
extern const Exchanges kLocks;
// Reaches the limits of sessions, leases and stored bytes, and removes the history.
extern const Exchanges kBounds;
// For a cluster of n1, n2 and n3. No server runs at the address of n4.
extern const Exchanges kAdministration;
// For the leader, since only it reports the progress of the others. n4 never catches up.
extern const Exchanges kOnLeader;
// For feature level 7. Requires that n4 is still a member, and removes it.
extern const Exchanges kBelowFeatureLevel;
extern const Exchanges kCompaction;
// Requires that access control is on, and that root is the only user and has one token.
extern const Exchanges kUsersAndRoles;
// For a server alone, and a client with the token of root.
extern const Exchanges kOwnCredentials;
// For a server alone at feature level 6. Raises the level to 8.
extern const Exchanges kCompression;
// For such a server at level 8, with the user root.
extern const Exchanges kQuotas;
// For a server with access control that knows no leader, and a client with an unknown token.
extern const Exchanges kUnconfirmedToken;
// For a follower whose leader has just stopped responding.
extern const Exchanges kWithoutLeader;
// For such a follower if no other leader can be elected.
extern const Exchanges kWithoutSuccessor;
// For a leader whose followers respond but cannot store entries. It keeps leading, so it accepts
// each write however late that arrives, but commits none.
extern const Exchanges kWithSlowDisks;
// For a leader whose followers do not respond.
extern const Exchanges kWithoutQuorum;

}  // namespace anchor::cluster
