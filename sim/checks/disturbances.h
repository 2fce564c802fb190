#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "sim/checks/cluster_checker.h"
#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Follows which servers and links are disturbed, so that checks can demand service from the others
// while faults go on. A server is disturbed from a fault, an election or a change of the members
// until it has caught up. A link is disturbed when it loses a message, or may delay one.
class Disturbances final : public Witness {
 public:
  // Both must outlive this object, and `checker` must be told of each step first.
  Disturbances(const World& world, const ClusterChecker& checker);

  // Returns since when the node, its leader and a quorum have had no reason to be slow: an election
  // timeout after their last disturbance. Returns nullopt if they have one now.
  std::optional<Instant> quiet_since(const Node& node) const;
  // Returns a generous time for undisturbed servers to do something that waits behind all open
  // requests, and behind `more` entries.
  Duration patience(std::size_t more = 0) const;
  // Returns the longest time that can pass while a node's clock measures `own`.
  Duration at_most(Duration own) const;

  void performing(const Action& action, RequestId first) override;
  void stopped(const Node& node) override { servers_[node.number].since = Instant::max(); }
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void passed(const Passage& passage) override;

 private:
  struct Record {
    Instant since = Instant::max();  // the end of the last disturbance
    Instant polled{};
  };

  Instant& link(std::size_t one, std::size_t other) { return links_[slot_of(one, other)]; }
  std::size_t slot_of(std::size_t one, std::size_t other) const {
    return std::min(one, other) * servers_.size() + std::max(one, other);
  }
  void disturb_links(Servers first, Servers second, Lasting lasts, Duration afterwards);
  void note_transfers(const raft::Raft& leader);
  bool is_sound(const Node& node) const;
  bool has_caught_up(const Node& node) const;

  const World& world_;
  const ClusterChecker& checker_;
  const Background& background_;
  // The longest write of an undisturbed disk.
  const Duration write_most_;
  std::vector<Record> servers_;
  std::vector<Instant> links_;  // the end of the last disturbance, in either direction
  bool is_calm_ = false;
};

}  // namespace anchor::sim
