#pragma once

#include <sys/types.h>

#include <utility>

#include "cli/process/boot_clock.h"
#include "cli/process/child_process.h"
#include "cli/process/failure.h"
#include "cli/process/guard.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace anchor::cli {

// anchorctl's link to a guard (guard.h). Verbs use it through Wrapper.
class GuardedCommand {
 public:
  // Starts the guard and the command. `end` holds from the command's first instruction on.
  static Result<GuardedCommand> start(const ChildOptions& options, Duration grace,
                                      BootClock::time_point end = BootClock::time_point::max());

  pid_t guard() const { return guard_; }
  void send(const GuardOrder& order) const;
  // Readable when there is a report.
  int descriptor() const { return link_.number(); }
  // Waits for the next report. Requires: the last one was not taken yet.
  GuardReport next() const;

 private:
  GuardedCommand(pid_t guard, Descriptor link) : guard_(guard), link_(std::move(link)) {}

  pid_t guard_;
  Descriptor link_;  // the guard ends the command when this is closed
};

// Returns the failure for an error of GuardedCommand::start().
Failure cannot_run(const Error& error);

}  // namespace anchor::cli
