#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Decides on the faults of a mix.
class FaultInjector {
 public:
  FaultInjector(const Mix& mix, Driver& driver, Users& users, Choices& choices)
      : mix_(mix), faults_(mix.faults), driver_(driver), users_(users), choices_(choices) {}

  void start();
  // Causes one of the mix's kinds of faults, if it has any. Requires: start() was called.
  void act_now();
  // Cuts the leader off, with this server if they are a minority, and sends it requests that it
  // cannot complete. Their logs then have a dead end, which a later leader replaces.
  void strand_leader(Server with);
  // Asks the server for a lock, and cuts it off before it learns the outcome. Its client gives up
  // meanwhile, so only the server can remove the request from the queue.
  void cut_off_locker(Server server, Duration lasts);

 private:
  void repeat(const Episodes& episodes, std::function<void()> begin);
  void later(const Episodes& episodes, std::size_t kind);
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kFault); }
  // Returns whole milliseconds, which are easier to read in a trace.
  Duration up_to(Duration longest);
  Server any_node();
  Cut any_cut(Server server);
  void partition();
  void send_crowd(Server server, std::uint64_t clients);
  void slow_link();
  void intercept();
  void repeat_late();
  Crash any_crash(const Episodes& episodes);
  void crash_untimely();
  void shortage();
  void damage();
  void rot();
  void rot_contested_entry();
  void tear_commits();
  void give_up_commit(Server server);
  void tear_commit(Server server);
  void tear_without_leader();
  void lose_power_twice();
  void force();
  void copy_disk();
  void vanish();
  OwnLimits any_limits();
  void configure(std::size_t node);
  void vary_options();

  const Mix& mix_;
  const Faults& faults_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::vector<std::function<void()>> kinds_;
  std::uint64_t crowds_ = 0;
};

}  // namespace anchor::sim
