#pragma once

#include <cstdint>
#include <map>

#include "sim/world/world_state.h"

namespace anchor::sim {

// The clients of Watch actions. They read from their nodes, and remember where to continue.
class WatchClients {
 public:
  struct Client {
    Watch watch{};
    // The client has seen every revision before this one completely.
    kv::Revision next{2};
    // Whether the last watch ended because its changes were compacted.
    bool missed = false;
    const Node* node = nullptr;
    std::uint64_t process_number = 0;
    WatchId id{};

    bool connected() const {
      return node != nullptr && node->process_number == process_number && node->replica->serves();
    }
  };

  explicit WatchClients(WorldState& state) : state_(state) {}

  // Requires: the node is up, serves, and knows the rights.
  void open(Node& node, Watch watch);
  const std::map<std::uint64_t, Client>& all() const { return clients_; }

 private:
  void read_later(Client& client, Node& node);
  // Reads once, and returns whether there may be more.
  bool read(Client& client, Node& node);
  void leave(Client& client);

  WorldState& state_;
  std::map<std::uint64_t, Client> clients_;
};

}  // namespace anchor::sim
