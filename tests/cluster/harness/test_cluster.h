#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/cluster/harness/eventually.h"
#include "tests/cluster/harness/test_node.h"
#include "tests/io/temporary_directory.h"

namespace anchor::cluster {

// Options for a new cluster that stays at feature level 1 until a test raises the level.
inline const std::vector<std::string> kAtFirstLevel{"--feature-level", "1"};

// Servers "n1", "n2", ... with data directories in one temporary directory. None runs at first.
class Cluster {
 public:
  explicit Cluster(std::size_t size = 3);

  std::size_t size() const { return nodes_.size(); }
  Node& operator[](std::size_t i) const { return *nodes_[i]; }
  const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
  std::string path_of(const std::string& name) const { return temporary_.path_of(name); }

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

  io::TemporaryDirectory temporary_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace anchor::cluster
