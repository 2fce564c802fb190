#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "cli/agent/agent_clock.h"
#include "cli/backup/object_codec.h"
#include "cli/backup/retention.h"
#include "cli/backup/typed_time.h"
#include "cli/command/context.h"
#include "cli/process/boot_clock.h"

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
  AgingTime complete_ms{};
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
  std::map<std::string, BootClock::time_point> silent_until_;
};

// The endpoints that may serve the cluster which is backed up. Thread-safe.
class UsableEndpoints {
 public:
  std::vector<std::string> get() const {
    const std::lock_guard lock(mutex_);
    return endpoints_;
  }
  void set(std::vector<std::string> endpoints) {
    const std::lock_guard lock(mutex_);
    endpoints_ = std::move(endpoints);
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> endpoints_;
};

// A kind of removal for which the agent may lack the right. It works without. Thread-safe.
class Removal {
 public:
  // `consequence` is logged once, when the right turns out to be missing.
  Removal(AgentLog& log, const char* consequence) : log_(log), consequence_(consequence) {}

  // Calls `remove`, unless it was denied in the last hours. A denial is no error.
  Result<void> attempt(const std::function<Result<void>()>& remove);

 private:
  AgentLog& log_;
  const char* consequence_;
  std::atomic<BootClock::time_point> denied_until_{};
};

// What all parts of the agent share for its whole life.
struct AgentState {
  const Context& context;
  const AgentOptions options;
  const Archive archive;
  AgentClock clock{};
  AgentMeters meters{};
  AgentLog log{context, meters};
  UsableEndpoints endpoints{};
  Removal of_claims{log, "old claims stay, which are empty objects"};
  Removal of_objects{
      log, "expired objects stay; run 'anchorctl backup prune' as a user who may delete them"};
  Removal of_uploads{log, "parts of interrupted uploads stay; let a lifecycle rule abort them"};
  // By how much the server's clock is ahead; zero unless that exceeds kClocksDifferMs.
  std::atomic<std::uint64_t> server_ahead_ms = 0;

  // Returns whether each request to the target costs money.
  bool pays_for_requests() const { return has_s3_scheme(archive.store->location("")); }
};

}  // namespace anchor::cli::backup
