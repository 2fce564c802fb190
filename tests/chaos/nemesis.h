#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "tests/cluster/harness/eventually.h"
#include "tests/cluster/harness/test_node.h"
#include "tests/relay/wire.h"

namespace anchor::chaos {

// Returns the options of every server, and one more. Snapshots and progress notices are frequent.
inline std::vector<std::string> server_options(const std::string& name, const std::string& value) {
  return {"--snapshot-bytes", "64KiB", "--watch-progress-interval", "20ms", name, value};
}

using relay::Clock;
using Machine = cluster::Node;
using Machines = std::vector<std::unique_ptr<Machine>>;

// Breaks a cluster in many ways and repairs it. The machines have the first hosts of the wire, in
// their order. Everything runs on the calling thread, which has entered a host of its own.
class Nemesis {
 public:
  Nemesis(relay::Wire& wire, const Machines& machines, std::uint64_t seed)
      : wire_(wire), machines_(machines), random_(seed) {}

  // Causes faults for this long, several at a time.
  void disturb(Duration time);
  // Repairs everything. Returns what is wrong if some servers do not serve again; otherwise an
  // empty string.
  std::string mend();

  // Number of faults of each kind.
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }
  // Problems that no fault explains.
  const std::vector<std::string>& troubles() const { return troubles_; }

 private:
  using TimePoint = Clock::time_point;

  void act();
  void kill();
  void restart();
  void pause();
  void partition();
  void spoil_network();
  void slow_a_disk();
  void transfer();
  void replace();

  void later(Duration delay, std::function<void()> action);
  void do_what_is_due();
  void watch();
  void cut(std::size_t from, std::size_t to, int more);
  void start(Machine& machine);
  void rejoin(Machine& machine);
  std::size_t any_victim();
  Machine& any_machine() { return *machines_[any_victim()]; }
  // Returns a server that runs and is not paused; null if there is none.
  Machine* any_serving();
  // Returns the IDs of the members. Returns an empty list if the server that was asked does not
  // lead or does not answer, or if a change is in progress.
  std::vector<std::string> members();
  void rejoin_those_who_were_removed();

  std::uint64_t draw(std::uint64_t bound) { return random_() % bound; }
  Duration draw_duration(Duration least, Duration most);
  void count(const std::string& what) { ++counts_[what]; }

  relay::Wire& wire_;
  const Machines& machines_;
  std::mt19937_64 random_;
  std::multimap<TimePoint, std::function<void()>> due_;
  // Number of current partitions that cut each link.
  std::map<std::pair<std::size_t, std::size_t>, int> cuts_;
  std::map<const Machine*, TimePoint> joined_;  // when it last joined again
  // From then on a removal with an unknown outcome has been carried out, or never will be.
  TimePoint removal_settled_{};
  std::map<std::string, std::uint64_t> counts_;
  std::vector<std::string> troubles_;
};

}  // namespace anchor::chaos
