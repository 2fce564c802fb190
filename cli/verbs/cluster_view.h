#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/context.h"
#include "cli/http/client.h"

namespace anchor::cli {

// The state of a node, as reported by itself or by other nodes.
struct NodeView {
  std::string endpoint{};  // empty if unknown
  std::string id{};        // empty if the node was not reached and no other node names it
  // The node's reply to GET /status; nullopt if it did not answer.
  std::optional<nlohmann::ordered_json> status{};
  // The node's reply to GET /members; empty if it did not answer.
  std::string members{};
  bool ready = false;
  // Why the node is not ready or was not reached, in one line.
  std::string problem{};
  // Set if the node refused the credentials.
  std::optional<Failure> denial{};
  std::string tls_hint{};  // see NoReply
  bool withholds = false;  // the node runs, but cannot check the credentials now
  bool removed = false;    // the node is no longer a member
  bool foreign = false;  // the node belongs to another cluster than the first endpoint that answers
  raft::ClusterId other_cluster{};  // of a foreign node that was not asked for its status
  bool given = false;               // the node is named in --endpoints
};

// Queries all endpoints, then the peers that their replies name, in parallel in each round. A node
// is listed once, even if it has several endpoints.
std::vector<NodeView> view_cluster(const Context& context);

}  // namespace anchor::cli
