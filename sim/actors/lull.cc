#include "sim/actors/lull.h"

#include <cstddef>
#include <cstdint>

#include "sim/actors/workload.h"

namespace anchor::sim {
namespace {

void heal_all(Driver& driver) {
  driver.perform(Heal{});
  driver.perform(Calm{});
  for (const Node& node : driver.world().nodes()) {
    if (node.paused) driver.perform(Resume{{node.number}});
    driver.perform(Restart{{node.number}});
    if (node.room != Room::kAmple) driver.perform(SetRoom{{node.number}});
  }
}

// Returns the first former leader from `first` on; `first` if there is none.
std::size_t former_leader(const Driver& driver, std::size_t first) {
  for (std::size_t offset = 0; offset < driver.size(); ++offset) {
    const Node& node = driver.node((first + offset) % driver.size());
    if (node.has_led && node.number != driver.world().leader()) return node.number;
  }
  return first;
}

// Gives the servers the time after which a lock must not be blocked any more.
void await_free_locks(Driver& driver) {
  for (Duration waited{}; waited < 2 * ExpiryChecks::kTimeToLeave; waited += 1s) {
    const auto leader = driver.world().leader();
    if (!leader ||
        driver.checks().blocked_lock(driver.node(*leader).replica->store(), Servers::all()).empty())
      return;
    driver.run_until(driver.now() + 1s);
  }
}

}  // namespace

void run_lull(Driver& driver, const Load& load, Users& users, Operator& the_operator,
              Choices& choices) {
  // Longer than the TTLs of most leases; and than the times in which timeouts shrink.
  constexpr Duration kIdle = 4500ms;
  constexpr Duration kLongIdle = 13s;
  const auto draw = [&](std::uint64_t bound) { return choices.below(bound, Stream::kHeal); };
  const Duration timeout = driver.world().setup().raft.election_timeout;
  driver.dismiss_actors();
  heal_all(driver);
  if (!driver.run_until(driver.now() + 8 * timeout,
                        [&] { return driver.world().leader().has_value(); }))
    return;
  // A transfer would hide what this leader has failed to do.
  if (draw(4) != 0) {
    the_operator.hand_over_to(former_leader(driver, draw(driver.size())),
                              driver.now() + 4 * timeout + 400ms);
  }
  driver.run_until(driver.now() + 2 * timeout + (draw(8) == 0 ? kLongIdle : kIdle));
  await_free_locks(driver);
  if (draw(2) == 0) return;
  Load brief = load;
  brief.clients = 4;
  brief.think_most = 20ms;
  Workload workload(brief, driver, users, choices);
  workload.start();
  driver.run_until(driver.now() + 200ms);
  driver.dismiss_actors();
  driver.perform(Crash{.server = {draw(driver.size())}, .down = 0s});
  driver.run_until(driver.now() + timeout);
}

}  // namespace anchor::sim
