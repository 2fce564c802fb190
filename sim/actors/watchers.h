#pragma once

#include <cstddef>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Clients that watch a key, a prefix or a range on any node, some of them slowly. From time to
// time, and when the node is gone, a watcher continues on another node.
class Watchers {
 public:
  Watchers(const Load& load, Driver& driver, Users& users, Choices& choices)
      : load_(load), driver_(driver), users_(users), choices_(choices) {}

  void start();
  // From now on the watchers use only these nodes, and are not slow.
  void demand(Servers nodes);
  // Returns whether the watchers have seen all committed changes. Requires: demand() was called.
  bool all_shown() const;

 private:
  // Returns null before the watcher's first watch.
  const WatchClients::Client* client_of(std::size_t number) const;
  void turn(std::size_t number);
  Watch any_watch(std::size_t number);
  void connect(std::size_t number);

  const Load& load_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::vector<std::size_t> demanded_of_;
};

}  // namespace anchor::sim
