#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/cluster/harness/eventually.h"
#include "tests/cluster/harness/test_node.h"
#include "tests/io/temporary_directory.h"

namespace anchor::cluster {

// Options for a new cluster that stays at the lowest feature level until a test raises the level.
inline const std::vector<std::string> kAtLowestLevel{"--feature-level", "6"};

// Servers with their data directories and logs in one directory. None runs at first.
class Cluster {
 public:
  // Has the servers "n1", "n2", ... in a temporary directory.
  explicit Cluster(std::size_t size = 3);
  // Has no servers yet. Creates the directory, which remains afterwards.
  explicit Cluster(std::string directory);

  Node& add(const std::string& id, NodeSetup setup = {});

  std::size_t size() const { return nodes_.size(); }
  Node& operator[](std::size_t i) const { return *nodes_[i]; }
  const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
  std::string path_of(const std::string& name) const { return directory_ + "/" + name; }

  // Returns the peer addresses of all servers, as a value for --peers.
  std::string peers() const;
  // Returns the options with which the servers bootstrap one cluster.
  std::vector<std::string> founding_options() const;
  // Starts all servers, which bootstrap a cluster or continue with theirs. Returns false if they do
  // not become ready. `more` are further options.
  bool start(const std::vector<std::string>& more = {});
  // Waits until all servers that serve are ready and agree on a leader among them.
  bool wait_until_ready() const;
  // Returns the leader. Waits until all servers that serve agree on it.
  Node& leader() const;
  // Returns a server that serves and is not the leader.
  Node& follower() const;
  // Returns all servers except `node`.
  std::vector<Node*> others(const Node& node) const;

  // Waits until all servers have the same applied index and the same data. Requires: all serve.
  bool wait_until_equal() const;

 private:
  // Returns null if the servers do not agree at the moment.
  Node* agreed_leader() const;

  std::optional<io::TemporaryDirectory> temporary_;
  std::string directory_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace anchor::cluster
