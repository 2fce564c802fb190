#include "sim/actors/simulation.h"

#include <algorithm>

#include "core/base/assert.h"
#include "sim/actors/aimed_faults.h"
#include "sim/actors/compression_operator.h"
#include "sim/actors/etcd_clients.h"
#include "sim/actors/fault_injector.h"
#include "sim/actors/greedy_clients.h"
#include "sim/actors/memory_run.h"
#include "sim/actors/operator.h"
#include "sim/actors/recovery_check.h"
#include "sim/actors/stale_read_run.h"
#include "sim/actors/steady_run.h"
#include "sim/actors/users.h"
#include "sim/actors/watchers.h"
#include "sim/actors/workload.h"

namespace anchor::sim {
namespace {

constexpr Duration kBriefTime = 8s;

void act_until_limit(Driver& driver, const std::function<void(Driver&)>& act) {
  try {
    act(driver);
  } catch (const Driver::TimeIsUp&) {
    return;
  }
}

}  // namespace

void Totals::add(const Totals& other) {
  events += other.events;
  elections += other.elections;
  simulated += other.simulated;
  faults.add(other.faults);
  access.add(other.access);
  etcd.add(other.etcd);
  compression.add(other.compression);
  writes += other.writes;
  reads += other.reads;
  refused += other.refused;
  unknown += other.unknown;
  searched += other.searched;
  without_quorum += other.without_quorum;
  beyond_repair += other.beyond_repair;
}

void throw_on_assertions() {
  set_assertion_handler(
      [](const char* file, int line, const char* condition, std::string_view detail) {
        std::string text = std::string(file) + ":" + std::to_string(line) + ": " + condition;
        if (!detail.empty()) text += " (" + std::string(detail) + ")";
        violated(ExitCode::kCrash, "assertion", text);
      });
}

SimulationResult run_world(const Setup& setup, const Observe& observe,
                           const std::function<void(Driver&)>& act) {
  Driver driver(setup);
  if (observe) observe(driver);
  std::optional<Violation> violation;
  std::string excuse;
  try {
    driver.world().start();
    act_until_limit(driver, act);
    driver.checks().finish();
  } catch (const Violation& found) {
    violation = found;
  } catch (const Excused& excused) {
    excuse = excused.reason;
  }
  const World& world = driver.world();
  const AllChecks& checks = driver.checks();
  return {{.events = world.timeline().event_count(),
           .elections = world.processes().elections(),
           .simulated = world.now() - Instant(),
           .faults = world.counts(),
           .access = checks.access_counts(),
           .etcd = checks.etcd_counts(),
           .compression = checks.compression_counts(),
           .writes = checks.history().write_count(),
           .reads = checks.history().read_count(),
           .refused = checks.history().refused_count(),
           .unknown = checks.history().unknown_count(),
           .searched = checks.searched_count(),
           .beyond_repair = excuse.empty() ? 0U : 1U},
          std::move(violation),
          driver.size(),
          world.timeline().hash(),
          excuse};
}

SimulationResult simulate(const SimulationOptions& options, const Observe& observe) {
  ANCHOR_ASSERT(options.profile != nullptr);
  Choices choices(mix64(options.seed));
  Mix mix = options.profile->draw(choices);
  mix.seed = options.seed;
  mix.nodes = options.nodes.value_or(mix.nodes);
  mix.taken_over &= mix.nodes <= 7;
  if (mix.nodes > 1 && !mix.taken_over) mix.restored_keys = 0;
  if (mix.steady)
    return run_world(mix, observe, [&](Driver& driver) { run_steadily(driver, choices); });
  if (mix.memory_bytes > 0)
    return run_world(mix, observe, [&](Driver& driver) { fill_memory(driver, choices); });
  if (mix.waits_for_harm) {
    return run_world(mix, observe, [&](Driver& driver) {
      read_from_deposed_leaders(driver, choices, Instant(options.time));
    });
  }
  bool recovers = true;
  SimulationResult result = run_world(mix, observe, [&](Driver& driver) {
    Users users(mix, driver, choices);
    Workload workload(mix, driver, users, choices);
    Watchers watchers(mix, driver, users, choices);
    EtcdClients etcd_clients(mix, driver, users, choices);
    GreedyClients greedy_clients(mix, driver, users, choices);
    FaultInjector injector(mix, driver, users, choices);
    Operator the_operator(mix, driver, users, choices);
    CompressionOperator compression_operator(mix, driver, users, choices);
    AimedFaults aimed_faults(mix, driver, the_operator, choices);
    aimed_faults.start();
    injector.start();
    the_operator.start();
    users.start();
    workload.start();
    if (!mix.brief) workload.reuse_lease_id();
    watchers.start();
    etcd_clients.start();
    greedy_clients.start();
    compression_operator.start();
    driver.run_until(Instant(mix.brief ? std::min(options.time, kBriefTime) : options.time));
    aimed_faults.stop();
    // The check of the recovery takes longer than a brief run.
    if (mix.brief && choices.below(8, Stream::kAim) != 0) return;
    the_operator.stop();
    etcd_clients.stop();
    // The faults go on while the last changes of the members take effect.
    if (mix.faults.changes.every != Duration{}) driver.run_until(driver.now() + 12s);
    recovers = check_recovery(driver, mix);
  });
  result.without_quorum = recovers ? 0 : 1;
  return result;
}

}  // namespace anchor::sim
