#pragma once

#include <cstdint>

#include "cli/process/boot_clock.h"
#include "cli/process/child_process.h"
#include "cli/process/descriptor.h"
#include "core/base/time.h"

// The guard is the process between anchorctl and a command. It ends the command and all its
// descendants, even if anchorctl is killed or stopped. It has a session of its own, so that it
// survives SIGKILL and SIGSTOP to anchorctl's process group.
//
// The command stays in that process group, and so keeps the terminal. A second child of the guard,
// the witness, stays there too. A signal does not say who else has got it, so the guard and the
// witness report the signals that they get:
//
//   a signal for       anchorctl   witness   guard
//   anchorctl alone        x
//   the process group      x          x                a terminal, a shell's `kill %1`
//   every process          x          x        x       systemd
namespace anchor::cli {

// A message to the guard.
struct GuardOrder {
  enum class Kind : std::uint8_t {
    kSignal,       // send `signal` to the command
    kGroupSignal,  // the process group has got `signal`; send it on if the command has left that
    kRunUntil,     // kill the command at `end`, and ask it to end the grace time before that
    kCatchUp,      // report all signals that have arrived, and then kCaughtUp
  };
  Kind kind{};
  int signal = 0;
  BootClock::time_point end{};
};

// A message from the guard.
struct GuardReport {
  enum class Kind : std::uint8_t {
    kWitnessGot,  // the signal `number`
    kGuardGot,    // the signal `number`
    kCaughtUp,
    kStopped,    // the signal `number` has stopped the command
    kContinued,  // the guard then sends SIGCONT to anchorctl, which may have stopped too
    // The last report is one of these:
    kEnded,      // `number` is the command's exit code, or 128 + the signal that has ended it
    kOutOfTime,  // the guard has ended all processes, because of kRunUntil
    kKilled,     // stands for the end of a guard that has sent no last report
  };
  Kind kind{};
  int number = 0;

  bool is_last() const { return kind >= Kind::kEnded; }
};

struct GuardTimes {
  Duration grace{};  // between SIGTERM and SIGKILL
  BootClock::time_point end = BootClock::time_point::max();
};

// Makes a new fork of anchorctl the guard. `link` carries orders and reports; when its other end is
// closed, the guard ends the command. If the command cannot be started, the reason is written to
// `started`. The guard takes no locks but those of the allocator, so anchorctl may have threads.
[[noreturn]] void become_guard(ChildOptions options, GuardTimes times, int link,
                               Descriptor started);

}  // namespace anchor::cli
