#pragma once

#include <sys/signalfd.h>

#include <array>
#include <csignal>
#include <optional>
#include <span>
#include <vector>

#include "cli/process/child_process.h"

namespace anchor::cli {

// The signals that users and supervisors send to end a program.
inline constexpr std::array kEndingSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
sigset_t signal_set(std::span<const int> numbers);
sigset_t all_signals();
// Lets those of these blocked signals that are pending have their effect.
void let_pending_act(const sigset_t& signals);

// Returns whether this program was started to ignore the signal, for example SIGHUP under nohup.
bool was_ignored_at_start(int signal);
// Blocks and ignores exactly the signals with which this program was started. May be called between
// fork() and exec().
void restore_signals_of_start();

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
  // Returns all queued signals.
  std::vector<signalfd_siginfo> take() const;

 private:
  sigset_t signals_{};
  sigset_t before_{};
  Descriptor descriptor_;
  bool loses_none_;
};

}  // namespace anchor::cli
