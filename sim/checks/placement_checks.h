#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Checks when a leader hands over by itself (docs/reference/leadership.md). It does so for a better
// voter only after many rounds of pings, and not against an operator's choice. With Setup::steady,
// it also chooses no server that rests, and does not stay with a stalled disk.
class PlacementChecks final : public Witness {
 public:
  // `world` must outlive this object.
  explicit PlacementChecks(const World& world) : world_(world) {}

  void performing(const Action& action, RequestId first) override;
  void stopped(const Node& node) override {
    if (!node.is_copy) servers_[node.number] = {};
  }
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  struct Record {
    // Of the last term in which the server has led, by its own clock.
    Instant elected{};
    Instant committed{};
    raft::Index commit_index{};
    bool has_tried_transfer = false;
    bool is_unfit = false;  // the reason for its last transfer
    // When it has last asked a successor to campaign for that reason, by the world's clock.
    std::optional<Instant> yielded{};
  };

  void check_move(const Node& leader, const raft::TransferStarted& move);
  void check_disk(const Node& leader) const;

  const World& world_;
  std::array<Record, kMostServers> servers_;
  std::size_t faults_ = 0;  // after the start
};

}  // namespace anchor::sim
