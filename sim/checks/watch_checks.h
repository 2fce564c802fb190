#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/checks/cluster_checker.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Compares the events of watches with the model. Each change must appear once, in order, with the
// key before and after the change. No change may be missing up to the revision that the node
// reports.
class WatchChecks {
 public:
  explicit WatchChecks(const ClusterChecker& checker)
      : checker_(checker), model_(checker.model()) {}

  void opened(const Watch& watch) { places_[watch.watcher] = {watch.from}; }
  void read(const Watch& watch, const WatchRead& read);
  // Returns whether the watcher has seen all its events up to the revision. If so, it must not be
  // shown another of these.
  bool has_shown(const Watch& watch, kv::Revision revision);

 private:
  // The watcher has seen every revision before `next`, and `seen` changes of that one.
  struct Place {
    kv::Revision next{};
    std::size_t seen = 0;
    std::vector<std::string> keys{};  // wanted() of `next`, if `seen` is not zero
  };

  void check_event(const Watch& watch, Place& place, const Watches::Event& event) const;
  void check_shown_before(const Watch& watch, Place& place, kv::Revision revision) const;
  // Returns the keys of the revision's changes that the watcher wants.
  std::vector<std::string> wanted(const Watch& watch, kv::Revision revision) const;

  const ClusterChecker& checker_;
  const Model& model_;
  std::map<std::uint64_t, Place> places_;
};

}  // namespace anchor::sim
