#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "cli/backup/object_codec.h"
#include "cli/backup/retention.h"
#include "cli/backup/typed_time.h"
#include "cli/command/context.h"

namespace anchor::cli::backup {

struct AgentOptions {
  // Maximum time for which entries are collected for one segment.
  Duration interval = 3s;
  // Maximum age of the newest snapshot, if the cluster has changed since.
  Duration snapshot_every = std::chrono::hours(6);
  Retention retention{};

  // Returns for how long a claim counts after it was renewed.
  Duration claim_lasts() const { return 3 * interval + 1s; }
};

// What the metrics show.
struct AgentMeters {
  std::atomic<bool> works = false;
  // All writes before this Unix time can be restored; zero if none is known.
  std::atomic<std::uint64_t> complete_ms = 0;
  std::atomic<std::uint64_t> snapshot_ms = 0;
  std::atomic<std::uint64_t> gaps = 0;
  std::atomic<std::uint64_t> failures = 0;
};

// The lines that the agent writes on standard error. Thread-safe.
class AgentLog {
 public:
  AgentLog(const Context& context, AgentMeters& meters) : context_(context), meters_(meters) {}

  void note(const std::string& text);
  void warn(const std::string& text);
  // Counts the failure of a task that will be tried again. Logs the first, and then one a minute.
  void failed(const std::string& task, const std::string& cause);
  // Logs it if the task has failed before.
  void succeeded(const std::string& task);

 private:
  void write(const char* level, const std::string& text);

  const Context& context_;
  AgentMeters& meters_;
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> failure_logged_ms_;
};

// What all parts of the agent share for its whole life.
struct AgentState {
  const Context& context;
  const AgentOptions options;
  const Archive archive;
  AgentMeters meters{};
  AgentLog log{context, meters};
  // By how much the server's clock is ahead; zero unless that exceeds kClocksDifferMs.
  std::atomic<std::uint64_t> server_ahead_ms = 0;

  // Returns the Unix time by the clock that is ahead. What has this time never expires too soon.
  std::uint64_t later_clock_ms() const { return unix_now_ms() + server_ahead_ms; }
};

}  // namespace anchor::cli::backup
