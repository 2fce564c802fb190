#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Returns whether links and disks are so fast that they are no reason to prefer a server, and
// lengthen no wait.
inline bool is_fast(const Setup& setup) {
  return setup.background.delay_most <= 10ms && setup.background.disk_most <= 10ms;
}

// Checks what a cluster promises while its links, disks and processors are only slow: elections
// end, a clearly better server leads and stays, and little is sent twice. The checks need
// Setup::steady, and end with the first action that leaves SteadyLimits or is another kind of
// fault.
class SteadyChecks final : public Witness {
 public:
  // A cluster has this long to settle after a change.
  static constexpr Duration kSettling = 60s;

  // `world` must outlive this object.
  explicit SteadyChecks(const World& world) : world_(world), active_(world.setup().steady) {}

  void performing(const Action& action, RequestId first) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void sending(const Node& node, const raft::Message& message) override;

 private:
  // What a leader has sent to one process in one term.
  struct Sent {
    raft::Term term;
    std::uint64_t process_number = 0;
    std::set<raft::Index> entries{};
    std::map<raft::Index, std::uint64_t> snapshot_bytes{};  // by the snapshot's index
    std::uint64_t new_bytes = 0;
    std::uint64_t repeated_bytes = 0;
  };

  bool quorum_runs() const;
  // Returns the term of the leader if it has committed an entry.
  std::optional<raft::Term> working_term() const;
  // Returns why another server should lead; an empty text if none is clearly better.
  std::string objection_to(const Node& leader) const;
  // Returns the round trip from the server to the nearest quorum.
  Duration distance_of(const Node& node) const;

  const World& world_;
  bool active_;
  // When the last change was made, or ends by itself; nullopt before the first.
  std::optional<Instant> changed_;
  // The number of changes after the start. After the second, servers may rest.
  std::uint64_t changes_ = 0;
  // The term of the leader that must stay until the next change.
  std::optional<raft::Term> term_;
  std::map<std::pair<std::size_t, std::size_t>, Sent> sent_;  // by sender and receiver
};

}  // namespace anchor::sim
