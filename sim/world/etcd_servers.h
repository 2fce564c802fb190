#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/world/request_desk.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Runs core/etcd in the nodes' processes, as server/etcd does. A process has that layer from its
// first EtcdCall on.
class EtcdServers final : private Witness {
 public:
  EtcdServers(WorldState& state, RequestDesk& desk);
  ~EtcdServers() override;

  // Returns why the call cannot be made now; an empty text if it can.
  std::string obstacle_to(const EtcdCall& call) const;
  void perform(const EtcdCall& call);
  // Returns the node at which the client has a call or a stream open; null if there is none.
  const Node* node_of(std::uint64_t client) const;

 private:
  class Layer;

  Layer* layer_of(const Node& node) const;
  void stopped(const Node& node) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;

  WorldState& state_;
  RequestDesk& desk_;
  std::vector<std::unique_ptr<Layer>> layers_;  // by node; empty before the first call
};

}  // namespace anchor::sim
