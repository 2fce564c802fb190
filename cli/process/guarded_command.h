#pragma once

#include <sys/signalfd.h>

#include <optional>
#include <utility>

#include "cli/process/boot_clock.h"
#include "cli/process/child_process.h"
#include "cli/process/failure.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace anchor::cli {

// Runs a command that is ended when this process ends, or at a time that this process sets,
// together with all processes that the command has started. A process between the two, the guard,
// ends them.
class GuardedCommand {
 public:
  // Starts the guard and the command. To end processes, the guard sends SIGTERM, and SIGKILL to
  // those that still run after `grace`. `end` is as in run_until(), and holds from the command's
  // first instruction on. The guard is a fork of this process, and takes no locks but those of the
  // allocator. So other threads may run.
  static Result<GuardedCommand> start(const ChildOptions& options, Duration grace,
                                      BootClock::time_point end = BootClock::time_point::max());

  // Readable when the command has ended.
  int descriptor() const { return guard_.descriptor(); }
  // Sends a signal to the command. Signals that a terminal sends to all its processes also go to
  // all processes that the command has started.
  void signal(int number) const;
  // Sends a signal that this process has received, unless it comes from the terminal, which also
  // sends it to the command.
  void forward(const signalfd_siginfo& received) const;
  // Sets the time at which the guard kills the command; `grace` earlier it asks the command to end.
  // This works even if this process is stopped by then. Replaces an earlier time.
  void run_until(BootClock::time_point end) const;

  // Waits until the command has ended. Returns its exit code or, as shells do, 128 + the number of
  // the signal that ended it. Processes that it left behind continue, unless a signal ended the
  // command or told it to end. Returns nullopt if the guard was killed: the command may still run.
  std::optional<int> wait() const;
  // Returns whether the guard ended the command because its time was over. In that case none of its
  // processes still runs. Requires: wait() has returned.
  bool ran_out_of_time() const;

  // A message to the guard. Used only by the implementation.
  struct Order;

 private:
  GuardedCommand(ChildProcess guard, Descriptor orders)
      : guard_(std::move(guard)), orders_(std::move(orders)) {}
  void send_order(const Order& order) const;

  ChildProcess guard_;
  Descriptor orders_;  // to the guard, which ends the command when this end is closed
};

// Returns the failure for an error of GuardedCommand::start().
Failure cannot_run(const Error& error);

}  // namespace anchor::cli
