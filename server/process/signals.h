#pragma once

#include <uv.h>

#include <chrono>
#include <cstdint>
#include <functional>

#include "core/base/time.h"
#include "io/loop/loop_handles.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Returns whether this process was started in a terminal and without nohup, and so ends with it.
bool ends_with_terminal();

// Lets SIGTERM and SIGINT end the process immediately, until there is a Signals. The first process
// of a container gets no signal that it does not handle. With kStopped the exit code is 0, and
// otherwise 128 plus the signal's number.
enum class EarlyEnd : std::uint8_t { kInterrupted, kStopped };
void end_on_stop_signals(EarlyEnd end);

// Blocks SIGHUP until there is a Signals. By default, the signal would end a service that is asked
// to reload.
void hold_back_hangups();

// Says what to do before SIGBUS ends the process. LMDB reads through a map, where that signal takes
// the place of an error.
void explain_failed_reads();

// Handles the signals of a running server. SIGTERM and SIGINT shut it down, and a second one ends
// it immediately. SIGHUP asks a service to reload, or says that the terminal has closed.
class Signals {
 public:
  struct Handlers {
    std::function<void()> reload;
    // Called at most once. No handler is called after it.
    std::function<void()> shut_down;
  };

  Signals(uv_loop_t* loop, bool ends_with_terminal, Log& log, Handlers handlers);

 private:
  void on_terminate(int signal);
  void on_hangup();
  void end_or_reload();
  void shut_down();

  const bool ends_with_terminal_;
  Log& log_;
  const Handlers handlers_;
  io::SignalWatcher terminate_;
  io::SignalWatcher interrupt_;
  io::SignalWatcher hangup_;
  io::Timer after_hangup_;
  bool shuts_down_ = false;
};

// Kubernetes kills a pod after 30 s by default. The manifests allow 45 s, of which their preStop
// hook may take some, and systemd allows 90 s.
inline constexpr std::chrono::seconds kLongestStop = 28s;
// The drain takes up to 10 s after the handover, and the rest is for closing the files.
inline constexpr Duration kLongestHandOver = 12s;

// Ends the process kLongestStop after the first call. Like a crash, that loses no acknowledged
// write.
void limit_stop();
// Returns whether limit_stop() was called, perhaps by a signal that the loop has not seen.
bool is_stop_limited();
// Lets the signal call limit_stop(), even if a stalled disk blocks the loop. Requires: the loop has
// begun to watch the signal, and this was not called for it since.
void limit_stop_from(int signal);

}  // namespace anchor::server
