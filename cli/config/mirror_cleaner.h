#pragma once

#include <expected>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "cli/config/mirror_folder.h"
#include "cli/process/failure.h"
#include "cli/process/mailbox.h"
#include "cli/process/signal_queue.h"

namespace anchor::cli::config {

// Deletes a mirror's earlier generations, which may have deleted secrets: a minute after they were
// replaced, and before a signal ends the process. It has a thread of its own, because the mirror
// may wait for its command, its output or the cluster for any time.
class MirrorCleaner {
 public:
  // The folder must outlive this object. Create it before other threads, which would take signals.
  explicit MirrorCleaner(const MirrorFolder& folder) : folder_(folder) {}

  std::expected<void, Failure> start();
  // Deletes the generations that were replaced at least `age` ago.
  void prune(Duration age);
  // Deletes all earlier generations, after a second for the readers of the newest one.
  void finish();
  // While the result lives, the cleaner leaves signals to the caller, which runs a command.
  std::unique_lock<std::mutex> cede_signals() { return std::unique_lock(signals_mutex_); }
  std::vector<std::string> take_warnings() { return warnings_.take(); }

 private:
  void run(const std::stop_token& stop);

  const MirrorFolder& folder_;
  const SignalQueue signals_;
  std::mutex signals_mutex_;  // held by the thread that may take signals
  Mailbox warnings_;
  std::jthread thread_;
};

}  // namespace anchor::cli::config
