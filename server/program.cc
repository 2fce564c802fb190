#include "server/program.h"

#include <unistd.h>
#ifdef ANCHOR_JEMALLOC
#include <jemalloc/jemalloc.h>
#endif

#include <iostream>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/storage/file.h"
#include "io/system/core_dumps.h"
#include "io/system/crash_message.h"
#include "io/system/last_word.h"
#include "server/node/replica_sizes.h"
#include "server/options/etcd_options.h"
#include "server/options/options.h"
#include "server/process/exit_codes.h"
#include "server/process/memory_watch.h"
#include "server/process/server_log.h"
#include "server/process/signals.h"
#include "server/process/system.h"
#include "server/process/tui.h"
#include "server/server.h"
#include "server/start/start_errors.h"
#include "server/start/start_up.h"

namespace anchor::server {
namespace {

Environment process_environment() {
  Environment variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    const std::size_t equals = text.find('=');
    if (equals != std::string::npos) variables[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return variables;
}

int report_exit(const Exit& exit) {
  (exit.code == 0 ? std::cout : std::cerr) << exit.text << std::flush;
  return exit.code;
}

// Prints why the process ends: as a line of the log if that is JSON, or has files.
int report_exit(const Exit& exit, const Options& options) {
  Log log(options.log_level, options.log_format, options.id);
  // The cause may be one of these files.
  const bool has_files = !options.log_files.empty() && log.open_files(options);
  if (!has_files && log.format() != LogFormat::kJson) return report_exit(exit);
  log.error(message_of(exit));
  return exit.code;
}

// Starts the thread that returns memory while the server is idle. It would not survive the fork for
// --tui. If it cannot start, memory returns with later allocations.
void start_allocator_thread() {
#ifdef ANCHOR_JEMALLOC
  bool enabled = true;
  ::mallctl("background_thread", nullptr, nullptr, &enabled, sizeof(enabled));
#endif
}

// As long as in etcd. The name of a pod appears in DNS only after the pod has started.
constexpr Duration kLookupPatience = 30s;

void resolve_listed_urls(Options& options, Duration patience) {
  const Instant deadline = boottime_now() + patience;
  Result<void> adopted = adopt_listed_urls(options);
  if (!adopted && boottime_now() < deadline) {
    Log(options.log_level, options.log_format, options.id)
        .warn(adopted.error().message + "; trying again for " + duration_text(patience));
  }
  while (!adopted && boottime_now() < deadline) {
    std::this_thread::sleep_for(500ms);
    adopted = adopt_listed_urls(options);
  }
  if (!adopted) options.first_start_error = adopted.error().message + "; make them the same";
}

// Returns the exit code, or nullopt if the server must start again.
std::optional<int> run_once(Options options, const RunHooks& hooks) {
  MemoryWatch memory([&options](const std::string& message) {
    io::leave_last_word({.code = kExitOutOfMemory});
    const std::string entry = io::describe_unfinished_entry();
    const std::string text = entry.empty() ? message : message + ". The memory ran out " + entry;
    ::_exit(report_exit({kExitOutOfMemory, "anchor: " + text + "\n"}, options));
  });
  memory.expect(stored_state_bytes(options.dir));
  resolve_listed_urls(options, kLookupPatience);
  auto begun = start_up(options);
  if (!begun) return report_exit(begun.error(), options);
  if (hooks.begun) hooks.begun();
  Log log(options.log_level, options.log_format, begun->id);
  if (const auto opened = log.open_files(options); !opened) log.warn(opened.error().message);
  for (const std::string& name : options.unknown_variables) {
    log.warn(name + " in the environment is not an option: see anchor --help");
  }
  for (const std::string& note : options.notes) log.info(note);
  for (const std::string& limit : options.lowered_limits) log.warn(limit);
  if (begun->failed_commit)
    log.warn("the last write to raft.db before this start failed: check the disk");
  if (options.as_etcd && options.id != begun->id) {
    log.warn("--name is " + options.id + ", but this member keeps the name " + begun->id);
    options.id = begun->id;
  }
  {
    Server server(options, std::move(*begun), memory, log);
    if (!server.run(hooks.listening)) return kExitFailed;
    if (server.starts_again()) return std::nullopt;
  }
  log.info("stopped");
  return 0;
}

int run_server(Options options, const RunHooks& hooks) {
  if (!options.core_dumps) io::forbid_core_dumps();
  hold_back_hangups();
  explain_failed_reads();
  io::report_crashing_entries("anchor");
  start_allocator_thread();
  options.ends_with_terminal = ends_with_terminal();
  std::optional<int> code = run_once(options, hooks);
  while (!code) code = run_once(options, {});
  return *code;
}

}  // namespace

int run_program(int argc, char** argv) {
  end_on_stop_signals(EarlyEnd::kInterrupted);
  io::occupy_standard_streams();
  const auto check = [](Options options) {
    if (!options.core_dumps) io::forbid_core_dumps();
    resolve_listed_urls(options, 0s);
    return check_start(options);
  };
  const auto options = parse_options({argv, argv + argc}, process_environment(), check);
  if (!options) return report_exit(options.error());
  // Until the server listens it has nothing to hand over, and each step of a start survives a
  // crash.
  end_on_stop_signals(EarlyEnd::kStopped);
  if (!options->tui) return run_server(*options, {});
  return run_with_tui(*options, [&](const RunHooks& hooks) { return run_server(*options, hooks); });
}

}  // namespace anchor::server
