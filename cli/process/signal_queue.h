#pragma once

#include <sys/signalfd.h>

#include <array>
#include <csignal>
#include <optional>
#include <span>

#include "cli/process/child_process.h"

namespace anchor::cli {

// The signals that users and supervisors send to end a program.
inline constexpr std::array kEndingSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
sigset_t signal_set(std::span<const int> numbers);

// Returns all signals that a program can handle, except those about its own children and those that
// stop a background process at a terminal.
sigset_t forwarded_signals();

// Returns whether this process ignores the signal, for example SIGHUP under nohup.
bool is_ignored(int signal);

// Returns whether the signal tells a command to end. SIGHUP tells many to reload their
// configuration instead.
bool asks_to_end(int signal);

// Returns whether the signal ends a program that does not handle it.
bool ends_by_default(int signal);

// While this object exists, `signals` do not end or stop this process but are queued to be read.
// Threads that are started meanwhile do not receive the signals either.
class SignalQueue {
 public:
  // Signals that this process was started to ignore stay ignored, and those still queued at the end
  // are dropped. With `loses_none`, the former are queued too, and the latter take effect.
  explicit SignalQueue(sigset_t signals = signal_set(kEndingSignals), bool loses_none = false);
  ~SignalQueue();
  SignalQueue(const SignalQueue&) = delete;
  SignalQueue& operator=(const SignalQueue&) = delete;

  // Readable when a signal is queued.
  int descriptor() const { return descriptor_.number(); }
  // Returns the next signal; waits if none is queued.
  signalfd_siginfo next() const;
  // Returns the next signal; nullopt if none is queued.
  std::optional<int> try_next() const;
  // Returns the next queued signal that ends a program by default, and drops those before it.
  // Returns nullopt if there is none.
  std::optional<int> ending_signal() const;

 private:
  sigset_t signals_{};
  sigset_t before_{};
  Descriptor descriptor_;
  bool loses_none_;
};

}  // namespace anchor::cli
