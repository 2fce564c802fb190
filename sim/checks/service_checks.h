#pragma once

#include <array>
#include <map>
#include <optional>
#include <vector>

#include "sim/checks/disturbances.h"
#include "sim/checks/excuses.h"

namespace anchor::sim {

// Checks that undisturbed servers do their work, whatever happens to the others: they serve
// requests, keep up, complete changes, and compare their digests.
class ServiceChecks final : public Witness {
 public:
  // All must outlive this object. `checker` and `disturbances` must be told of each step first.
  ServiceChecks(const World& world, const ClusterChecker& checker, const Disturbances& disturbances,
                Excuses& excuses)
      : world_(world), checker_(checker), disturbances_(disturbances), excuses_(excuses) {}

  void performing(const Action& action, RequestId first) override;
  void stopped(const Node& node) override {
    if (!node.is_copy) servers_[node.number] = {};
  }
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  struct Open {
    Instant asked;
    // When the oldest request was sent that this one may wait for.
    Instant behind;
    // Nullopt if no answer is demanded: a limit may refuse the request, or its time is too short.
    std::optional<Instant> due{};
    std::uint64_t bytes = 0;
  };
  struct Purged {
    Instant asked;
    raft::Index applied;
  };
  struct Duties {
    std::map<RequestId, Open> requests{};
    std::map<RequestId, Open> locks{};
    std::optional<Purged> purged{};
    Instant checked{};
    // The last checkpoint of the digests, and what slow voters may add to the wait for its verdict.
    std::uint64_t checkpoint = 0;
    Duration for_slowest{};
    // After the last step.
    raft::Index applied{};
    bool served = false;
  };

  bool may_meet_limit(const Node& node) const;
  void note_crowding(const Node& node);
  void check_requests(const Node& node, Instant quiet);
  void check_keeps_up(const Node& node, Instant quiet) const;
  void check_timeout(const Node& node, Instant quiet) const;
  void check_members(const Node& node, Instant quiet) const;
  void note_slowness(const Node& node);
  void check_digests(const Node& node, Instant quiet) const;
  void check_purge(const Node& node, Instant quiet);

  const World& world_;
  const ClusterChecker& checker_;
  const Disturbances& disturbances_;
  Excuses& excuses_;
  std::array<Duties, kMostServers> servers_;
  // The size of all open requests, and when they have last come near a limit for bytes.
  std::uint64_t open_bytes_ = 0;
  Instant crowded_ = Instant::min();
  Duration patience_{};  // during the periodic checks
};

}  // namespace anchor::sim
