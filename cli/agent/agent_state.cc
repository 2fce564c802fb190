#include "cli/agent/agent_state.h"

#include "cli/backup/typed_time.h"
#include "cli/command/escapes.h"
#include "io/system/wall_clock.h"

namespace anchor::cli::backup {

void AgentLog::note(const std::string& text) {
  const std::lock_guard lock(mutex_);
  if (!context_.options.quiet) write("info", text);
}

void AgentLog::warn(const std::string& text) {
  const std::lock_guard lock(mutex_);
  write("warning", text);
}

void AgentLog::failed(const std::string& task, const std::string& cause) {
  ++meters_.failures;
  const std::lock_guard lock(mutex_);
  BootClock::time_point& silent_until = silent_until_[task];
  if (BootClock::now() < silent_until) return;
  silent_until = BootClock::now() + 60s;
  write("warning", task + " has failed, and is tried again: " + cause);
}

void AgentLog::succeeded(const std::string& task) {
  const std::lock_guard lock(mutex_);
  if (silent_until_.erase(task) > 0) write("info", task + " works again");
}

void AgentLog::write(const char* level, const std::string& text) {
  context_.console.error << local_time_text(io::unix_now_ms()) + " " + level + ": " +
                                printable(text) + "\n"
                         << std::flush;
}

Result<void> Removal::attempt(const std::function<Result<void>()>& remove) {
  if (BootClock::now() < denied_until_.load()) return {};
  Result<void> removed = remove();
  if (removed || removed.error().kind != Error::Kind::kDenied) return removed;
  if (denied_until_.exchange(BootClock::now() + std::chrono::hours(6)) == BootClock::time_point())
    log_.warn(removed.error().message + ". The backup goes on, but " + consequence_);
  return {};
}

}  // namespace anchor::cli::backup
