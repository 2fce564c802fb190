#pragma once

#include <expected>
#include <functional>
#include <initializer_list>
#include <optional>
#include <ostream>
#include <set>

#include "cli/process/child_process.h"
#include "cli/process/failure.h"
#include "cli/process/guarded_command.h"
#include "cli/process/queued_output.h"
#include "cli/process/signal_queue.h"
#include "cli/process/signal_relay.h"

namespace anchor::cli {

struct CommandEnd {
  int code = 0;  // the exit code or, as in shells, 128 + the signal that has ended the command
  // The guard has ended the command and all its descendants, because of run_until().
  bool ran_out_of_time = false;
};

// Runs the commands of a verb, one at a time, so that they do not notice anchorctl:
// - A command gets each signal once that it would get in anchorctl's place, and blocks and ignores
//   the signals that it would there. If it is stopped as a shell's job, anchorctl stops too.
// - anchorctl's own output never waits, and cannot end it.
// - As the first process of a container, anchorctl leaves no zombies.
//
// Descendants that a command leaves behind continue, unless a signal has ended the command or told
// it to end. Other threads must block signals, as those of start_thread() do.
class Wrapper {
 public:
  // Create it before the verb's threads. The streams must outlive it.
  Wrapper(std::ostream& out, std::ostream& error);
  // Drops the signals that are still held.
  ~Wrapper();
  Wrapper(const Wrapper&) = delete;
  Wrapper& operator=(const Wrapper&) = delete;

  // From now on, signals do not act on anchorctl.
  void hold_signals();
  // Returns the signals that have arrived since the last call, except those that anchorctl was
  // started to ignore. Requires: signals are held.
  std::set<int> take_signals();
  // Lets signals act on anchorctl again. If take_signals() has a signal that would have ended it,
  // calls `before_end`, if given, and ends now. Requires: no command runs.
  void release_signals(const std::function<void()>& before_end = {});

  // Holds signals, and starts a command. Requires: no command runs.
  std::expected<void, Failure> start(const ChildOptions& options, GuardTimes times);
  // Passes signals on. Returns when something has happened, when one of `others` is readable, or
  // after the timeout, which is as for poll(2). Returns whether the command still runs.
  bool attend(std::initializer_list<int> others = {}, int timeout_ms = -1);
  // Sets the time at which the guard kills the command; the grace time before, it asks the command
  // to end. This works even if anchorctl is stopped by then. Replaces an earlier time.
  void run_until(BootClock::time_point end) const;
  // Fails if the guard was killed. Requires: attend() has returned false.
  std::expected<CommandEnd, Failure> end() const;

  // Runs a command for one event of `watch` or `mirror`, and returns its exit code. Calls `slow`,
  // if given, when the command has run for a minute. Signals stay held.
  std::expected<int, Failure> run(const ChildOptions& options,
                                  const std::function<void()>& slow = {});

 private:
  void read_signals();
  bool read_reports(int timeout_ms);
  void pass_signals_on();
  void follow_stop();

  // What anchorctl knows about the last command.
  struct Command {
    GuardedCommand link;
    SignalRelay relay{};
    int stopped_by = 0;           // a signal; 0 while the command is not stopped
    bool job_was_paused = false;  // the process group has got a signal that stops a job
    std::optional<GuardReport> last{};
  };

  QueuedOutput out_;
  QueuedOutput error_;
  std::optional<SignalQueue> signals_;
  std::set<int> received_;
  std::optional<Command> command_;
};

}  // namespace anchor::cli
