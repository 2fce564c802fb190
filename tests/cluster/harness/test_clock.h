#pragma once

#include <sys/types.h>

#include <chrono>
#include <concepts>
#include <string>

#include "core/base/assert.h"
#include "core/base/time.h"
#include "tests/cluster/harness/eventually.h"

// The clock of all servers that a test program starts with NodeSetup::test_options.
//
// It runs like the machine's, but nearly stops while a thread of the test or of a Process has been
// working, or waiting for a core, for more than 50 ms. So a busy machine causes no election and
// lets no deadline of a server pass, although the servers have their default timeouts. A killed or
// paused server does not hold the clock up, and neither does a SlowDisk.
//
// The test itself and anchorctl have the machine's clock.
namespace anchor::cluster::test_clock {

// Returns the variable ("NAME=value") with which libtest_clock.so finds the clock. The first call
// starts the thread that drives the clock.
std::string variable();

// Lets the clock run like the machine's, for clusters with a server that cannot load the library.
// Requires: no server was started yet.
void follow_machine();

// Begins and ends to take the threads of a process into account.
void watch(pid_t process);
void forget(pid_t process);

Instant now();

// Returns when all other threads sleep, and so have handled what was sent to them.
void wait_until_idle();

// Stops the servers' time of day at this date. The default value returns to the machine's.
void set_date(std::chrono::system_clock::time_point date = {});

// While such an object exists, the clock skips ahead whenever all threads sleep. Servers still
// exchange their heartbeats between two skips. Clients fall behind, so a lease that anchorctl
// renews may expire.
class FastForward {
 public:
  FastForward();
  ~FastForward();
  FastForward(const FastForward&) = delete;
  FastForward& operator=(const FastForward&) = delete;
};

// Like eventually(), for a condition that waits for timers of the servers.
bool fast_forward_until(std::predicate auto condition) {
  const FastForward fast;
  return eventually(condition);
}

// Returns when this much time has passed for the servers.
inline void pass(Duration time) {
  ANCHOR_ASSERT(fast_forward_until([end = now() + time] { return now() >= end; }));
}

}  // namespace anchor::cluster::test_clock

namespace anchor::cluster {

using test_clock::fast_forward_until;
using test_clock::FastForward;

}  // namespace anchor::cluster
