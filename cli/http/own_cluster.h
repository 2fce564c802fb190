#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "cli/http/security.h"
#include "core/raft/types/raft_types.h"

namespace anchor::cli {

// The cluster that the clients of one program use: the one that they reached first, or a successor
// of it while it is gone (docs/use/consistency.md). Thread-safe.
class OwnCluster {
 public:
  using Endpoints = std::vector<std::string>;

  // Both return zero until a server has shown its cluster.
  raft::ClusterId first() const;
  raft::ClusterId current() const;
  // Makes `id` the first cluster, unless there is one.
  void reach(raft::ClusterId id);

  // Returns whether the clients have used another cluster than the first.
  bool has_followed() const { return has_followed_; }
  // Returns whether a request of the clients has ever succeeded.
  bool has_served() const { return has_served_; }
  void served() { has_served_ = true; }

  // Returns the HTTP addresses that the members of cluster `id` advertise.
  Endpoints members(raft::ClusterId id) const;
  void set_members(raft::ClusterId id, Endpoints members);
  // Returns whether the caller should ask for the members now. Others then need not for a while.
  bool claim_member_update(raft::ClusterId id);

  // Returns whether `id` is a successor of the current cluster or of an earlier one, and no server
  // of those answers at the `given` endpoints or at a member's address. May take a few seconds.
  bool is_replaced_by(raft::ClusterId id, const Endpoints& given, const Security& security,
                      const std::stop_token& stop) const;
  // Makes the successor `id` the current cluster, until an earlier one serves again.
  void follow(raft::ClusterId id, const Endpoints& given, const Security& security);

 private:
  struct Generation {
    raft::ClusterId id;
    Endpoints members{};
    std::optional<std::chrono::steady_clock::time_point> members_asked{};
  };

  std::vector<Generation> lineage() const;
  void return_if_served(const Endpoints& given, const Security& security,
                        const std::stop_token& stop);

  std::atomic<bool> has_followed_ = false;
  std::atomic<bool> has_served_ = false;
  mutable std::mutex mutex_;
  std::vector<Generation> lineage_;  // from the first cluster to the current one
  std::jthread lookout_;             // asks for the earlier clusters
};

}  // namespace anchor::cli
