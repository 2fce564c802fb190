#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "sim/checks/all_checks.h"
#include "sim/checks/blockage_checks.h"
#include "sim/checks/confirmation_checks.h"
#include "sim/checks/disturbances.h"
#include "sim/checks/expiry_checks.h"
#include "sim/checks/force_checks.h"
#include "sim/checks/neighbour_checks.h"
#include "sim/checks/placement_checks.h"
#include "sim/checks/renewal_checks.h"
#include "sim/checks/repair_checks.h"
#include "sim/checks/request_checks.h"
#include "sim/checks/service_checks.h"
#include "sim/checks/snapshot_checks.h"
#include "sim/checks/steady_checks.h"
#include "sim/checks/timer_checks.h"
#include "sim/checks/vote_checks.h"
#include "sim/checks/work_checks.h"
#include "sim/world/choices.h"
#include "sim/world/event_queue.h"
#include "sim/world/world.h"

namespace anchor::sim {

struct Load;

// Runs a world with its checks, and between the world's events the actors. They may look at
// everything, but change the world only by actions.
class Driver final : private Witness {
 public:
  // Called with the outcome of a request; null if the connection broke, so that it is unknown.
  using Answer = std::function<void(const Outcome*)>;

  explicit Driver(const Setup& setup);

  void start() {
    checks_.start();
    world_.start();
  }

  World& world() { return world_; }
  const World& world() const { return world_; }
  AllChecks& checks() { return checks_; }
  const AllChecks& checks() const { return checks_; }
  const ClusterChecker& checker() const { return checks_.checker(); }
  const Model& model() const { return checker().model(); }
  Instant now() const { return world_.now(); }
  std::size_t size() const { return world_.nodes().size(); }
  const Node& node(std::size_t number) const { return world_.nodes()[number]; }

  // Returns whether the action was performed.
  bool perform(const Action& action) { return world_.perform(action).has_value(); }
  // Performs the request, and later calls `answer` once, unless the node stays paused.
  Result<RequestId> ask(const Request& request, Answer answer);
  void after(Duration delay, EventQueue::Event event) {
    alarms_.schedule(now() + delay, std::move(event));
  }
  // Forgets the alarms and answers that the actors so far wait for.
  void dismiss_actors();

  // Thrown by run_until() at the time of end_at().
  struct TimeIsUp {};
  void end_at(Instant time) { limit_ = time; }
  void run_until(Instant end);
  // Runs until `done` returns true, and at most until `end`. Returns the last result of `done`.
  bool run_until(Instant end, const std::function<bool()>& done);

  // If set, it is called when the check of the recovery begins.
  std::function<void(const Load&)> before_recovery;
  // Set while the run can take another future. The function gives the actors a new seed, aims a
  // fault at the server, and ends the faults a little later. The world keeps its seed, so that a
  // trace can repeat the run. Call it when the server has stepped.
  std::function<void(std::size_t server, std::uint64_t seed)> branch_off;

 private:
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  // Runs the next instant in which something is due. Returns false if that is after `end`.
  bool advance(Instant end);

  World world_;
  AllChecks checks_{world_};
  RepairChecks repair_checks_{world_, checks_.checker()};
  ForceChecks force_checks_{checks_.checker()};
  NeighbourChecks neighbour_checks_;
  RenewalChecks renewal_checks_{world_, checks_.checker().leases()};
  ConfirmationChecks confirmation_checks_{world_};
  WorkChecks work_checks_{world_.setup()};
  TimerChecks timer_checks_;
  SnapshotChecks snapshot_checks_;
  ElectionChecks election_checks_;
  RequestChecks request_checks_{checks_.checker()};
  Disturbances disturbances_{world_, checks_.checker()};
  ServiceChecks service_checks_{world_, checks_.checker(), disturbances_, checks_.excuses()};
  ExpiryChecks expiry_checks_{world_, checks_, disturbances_};
  PlacementChecks placement_checks_{world_};
  SteadyChecks steady_checks_{world_};
  BlockageChecks blockage_checks_{world_};
  Instant limit_ = Instant::max();
  EventQueue alarms_;
  std::map<RequestId, Answer> answers_;
};

}  // namespace anchor::sim
