#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/replica/watches.h"
#include "sim/choices.h"
#include "sim/cluster.h"
#include "sim/profile.h"
#include "sim/users.h"

namespace anchor::sim {

// Clients that watch a key, a prefix or a range on any node, some of them slowly. From time to
// time, and when the node is gone, a watcher continues on another node after the last revision that
// it has seen completely. The events are compared with the model. Each change must appear once, in
// order, with the key before and after the change. No change may be missing up to the revision that
// the node reports.
class Watchers {
 public:
  Watchers(const Mix& mix, Cluster& cluster, Users& users, Choices& choices);

  void start();
  // From now on the watchers use only these nodes, and are not slow.
  void demand(const std::vector<bool>& nodes);
  // Returns whether the watchers have seen all committed changes. Requires: demand() was called.
  bool all_shown() const;

 private:
  struct Watcher {
    kv::KeyRange range{};
    bool shows_puts = true;
    bool shows_deletes = true;
    // The watcher has seen every revision before `next`, and `seen` changes of that one.
    kv::Revision next{};
    std::size_t seen = 0;
    // The node that it watches on; nullopt if it is not connected.
    std::optional<std::size_t> node{};
    std::uint64_t process_number = 0;  // of the node (Node::process_number)
    WatchId id{};
    Caller caller{};
  };

  void later(std::size_t number);
  void turn(std::size_t number);
  void begin(Watcher& watcher, std::size_t number);
  void connect(Watcher& watcher, std::size_t number);
  void leave(Watcher& watcher);
  // Reads once and returns whether there may be more.
  bool read(Watcher& watcher, std::size_t number);
  void check_event(Watcher& watcher, const Watches::Event& event, const std::string& who);
  void check_all_shown(Watcher& watcher, kv::Revision revision, const std::string& who) const;
  // Returns the keys of the revision's changes that the watcher wants.
  std::vector<std::string> wanted(const Watcher& watcher, kv::Revision revision) const;

  const Mix& mix_;
  Cluster& cluster_;
  Users& users_;
  Choices& choices_;
  std::vector<Watcher> watchers_;
  std::vector<std::size_t> demanded_of_;
};

}  // namespace anchor::sim
