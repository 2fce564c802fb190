#include "sim/actors/simulation.h"

#include <algorithm>

#include "core/base/assert.h"
#include "sim/actors/aimed_faults.h"
#include "sim/actors/compression_operator.h"
#include "sim/actors/etcd_clients.h"
#include "sim/actors/fault_injector.h"
#include "sim/actors/greedy_clients.h"
#include "sim/actors/last_moments.h"
#include "sim/actors/lull.h"
#include "sim/actors/memory_run.h"
#include "sim/actors/operator.h"
#include "sim/actors/placement_run.h"
#include "sim/actors/quota_operator.h"
#include "sim/actors/recovery_check.h"
#include "sim/actors/stale_read_run.h"
#include "sim/actors/steady_run.h"
#include "sim/actors/users.h"
#include "sim/actors/watchers.h"
#include "sim/actors/workload.h"

namespace anchor::sim {
namespace {

constexpr Duration kBriefTime = 8s;
// More of them would only make that long check slower.
constexpr std::size_t kMostClientsInRecovery = 8;

void act_until_limit(Driver& driver, const std::function<void(Driver&)>& act) {
  try {
    act(driver);
  } catch (const Driver::TimeIsUp&) {
    return;
  }
}

// A run in which all actors work at the same time.
class MixedRun {
 public:
  MixedRun(const Mix& mix, Driver& driver, Choices& choices)
      : mix_(mix), driver_(driver), choices_(choices) {}

  void run(const SimulationOptions& options) {
    end_ = Instant(mix_.brief ? std::min(options.time, kBriefTime) : options.time);
    last_event_ = options.events.value_or(UINT64_MAX);
    start_actors();
    driver_.branch_off = std::bind_front(&MixedRun::branch_off, this);
    while (driver_.now() < end_ && events() < last_event_)
      driver_.run_until(end_,
                        [this, was = end_] { return end_ != was || events() >= last_event_; });
    driver_.branch_off = nullptr;
    aimed_faults_.stop();
    operator_.stop();
    if (checks_recovery()) return recover();
    if (!is_branch_ || draw(5) == 0) run_lull(driver_, mix_, users_, operator_, choices_);
  }

 private:
  std::uint64_t events() const { return driver_.world().timeline().event_count(); }
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kAim); }

  void recover() {
    etcd_clients_.stop();
    // A heavy load would take many times the events that the run was limited to.
    const bool is_light = (is_branch_ || events() >= last_event_) && draw(4) != 0;
    if (is_light) workload_.stop();
    // The faults go on while the last changes of the members take effect.
    if (mix_.faults.changes.every != Duration{}) driver_.run_until(driver_.now() + 12s);
    Load load = mix_;
    load.clients = std::min(load.clients, kMostClientsInRecovery);
    if (is_light) load.think_most = std::max<Duration>(load.think_most, 200ms);
    compression_operator_.finish();
    check_recovery(driver_, load);
  }

  // The check takes much longer than a short run.
  bool checks_recovery() {
    if (is_branch_) return draw(48) == 0;
    if (mix_.brief) return draw(8) == 0;
    // Only that check sees whether compression comes to rest.
    const bool compresses = mix_.compression_changes_every != Duration();
    return events() < last_event_ || draw(compresses ? 2 : 4) == 0;
  }

  void start_actors() {
    aimed_faults_.start();
    injector_.start();
    operator_.start();
    users_.start();
    workload_.start();
    last_moments_.start();
    watchers_.start();
    etcd_clients_.start();
    greedy_clients_.start();
    compression_operator_.start();
    quota_operator_.start();
  }

  // Most branches last for an election and its consequences. Some outlast leases and the deadlines
  // of requests. Under a heavy load they end earlier, so that all cost about the same.
  void branch_off(std::size_t server, std::uint64_t seed) {
    constexpr std::uint64_t kEvents = 2500;
    choices_ = Choices(seed);
    is_branch_ = true;
    const bool is_long = draw(8) == 0;
    end_ = driver_.now() + 6 * mix_.raft.election_timeout + (is_long ? 4s : 0s);
    last_event_ = events() + (is_long ? 4 : 1) * kEvents;
    if (draw(4) == 0) driver_.after(0us, [this] { injector_.act_now(); });
    aimed_faults_.aim_at(draw(2) == 0 ? server : draw(driver_.size()));
  }

  const Mix& mix_;
  Driver& driver_;
  Choices& choices_;
  Users users_{mix_, driver_, choices_};
  Workload workload_{mix_, driver_, users_, choices_};
  LastMoments last_moments_{driver_, users_, choices_};
  Watchers watchers_{mix_, driver_, users_, choices_};
  EtcdClients etcd_clients_{mix_, driver_, users_, choices_};
  GreedyClients greedy_clients_{mix_, driver_, users_, choices_};
  FaultInjector injector_{mix_, driver_, users_, choices_};
  Operator operator_{mix_, driver_, users_, choices_};
  CompressionOperator compression_operator_{mix_, driver_, users_, choices_};
  QuotaOperator quota_operator_{mix_, driver_, users_, choices_};
  AimedFaults aimed_faults_{mix_, driver_, injector_, operator_, choices_};
  // The faults end with whichever comes first.
  Instant end_;
  std::uint64_t last_event_ = 0;
  bool is_branch_ = false;
};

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
  excuses.add(other.excuses);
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
    driver.start();
    act_until_limit(driver, act);
    driver.checks().finish();
  } catch (const Violation& found) {
    violation = found;
  } catch (const Excused& excused) {
    excuse = excused.reason;
  }
  driver.checks().excuses().note(Excuses::kBeyondRepair, !excuse.empty());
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
           .excuses = checks.excuses()},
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
  if (mix.only_placement)
    return run_world(mix, observe, [&](Driver& driver) { run_placement(driver, choices); });
  if (mix.steady)
    return run_world(mix, observe, [&](Driver& driver) { run_steadily(driver, choices); });
  if (mix.memory_bytes > 0)
    return run_world(mix, observe, [&](Driver& driver) { fill_memory(driver, choices); });
  if (mix.waits_for_harm) {
    return run_world(mix, observe, [&](Driver& driver) {
      read_from_deposed_leaders(driver, choices, Instant(options.time));
    });
  }
  return run_world(mix, observe,
                   [&](Driver& driver) { MixedRun(mix, driver, choices).run(options); });
}

}  // namespace anchor::sim
