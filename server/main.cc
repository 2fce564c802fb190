// anchor: a server of the cluster.

#include <unistd.h>

#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/storage/file.h"
#include "io/system/crash_message.h"
#include "server/discovery/start_up.h"
#include "server/node/replica_sizes.h"
#include "server/options/options.h"
#include "server/process/memory_watch.h"
#include "server/process/server_log.h"
#include "server/process/signals.h"
#include "server/process/tui.h"
#include "server/server.h"

extern char** environ;

#ifdef ANCHOR_JEMALLOC
#include <jemalloc/jemalloc.h>

// Unused memory returns to the system within ten seconds: a history that is compacted every few
// seconds would otherwise be faulted in again each time. Huge pages save most of the other page
// faults, if MemoryWatch allows them. Threads cache a few large blocks, since calloc() would
// otherwise fetch new pages for each RPC message. MALLOC_CONF overrides these options.
const char* malloc_conf =
    "max_background_threads:1,dirty_decay_ms:10000,thp:always,tcache_max:262144,"
    "tcache_nslots_large:4";
#endif

namespace {

anchor::server::Environment environment() {
  anchor::server::Environment variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    const std::size_t equals = text.find('=');
    if (equals != std::string::npos) variables[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return variables;
}

int ends(const anchor::server::Exit& exit) {
  (exit.code == 0 ? std::cout : std::cerr) << exit.text << std::flush;
  return exit.code;
}

// Prints why the process ends: as a line of the log if that is JSON, or has files.
int ends(const anchor::server::Exit& exit, const anchor::server::Options& options) {
  anchor::server::Log log(options.log_level, options.log_format, options.id);
  // The cause may be one of these files.
  const bool has_files = !options.log_files.empty() && log.open_files(options);
  if (!has_files && log.format() != anchor::server::LogFormat::kJson) return ends(exit);
  std::string_view text = exit.text;
  text.remove_prefix(text.starts_with("anchor: ") ? 8 : 0);
  text.remove_suffix(text.ends_with('\n') ? 1 : 0);
  log.error(text);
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

int run(anchor::server::Options options, const anchor::server::RunHooks& hooks) {
  namespace server = anchor::server;
  server::hold_back_hangups();
  server::explain_failed_reads();
  anchor::io::report_crashing_entries("anchor");
  start_allocator_thread();
  options.ends_with_terminal = server::ends_with_terminal();
  server::MemoryWatch memory([&options](const std::string& message) {
    const std::string entry = anchor::io::describe_unfinished_entry();
    const std::string text = entry.empty() ? message : message + ". The memory ran out " + entry;
    ::_exit(ends({server::kExitOutOfMemory, "anchor: " + text + "\n"}, options));
  });
  memory.expect(server::stored_state_bytes(options.dir));
  auto begun = server::start_up(options);
  if (!begun) return ends(begun.error(), options);
  if (hooks.begun) hooks.begun();
  server::Log log(options.log_level, options.log_format, begun->id);
  if (const auto opened = log.open_files(options); !opened) log.warn(opened.error().message);
  for (const std::string& name : options.unknown_variables) {
    log.warn(name + " in the environment is not an option: see anchor --help");
  }
  for (const std::string& note : options.notes) log.info(note);
  for (const std::string& limit : options.lowered_limits) log.warn(limit);
  if (options.as_etcd && options.id != begun->id) {
    log.warn("--name is " + options.id + ", but this member keeps the name " + begun->id);
    options.id = begun->id;
  }
  const bool ran = server::Server(options, std::move(*begun), memory, log).run(hooks.listening);
  if (!ran) return server::kExitFailed;
  log.info("stopped");
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  namespace server = anchor::server;
  anchor::io::occupy_standard_streams();
  const auto options =
      server::parse_options({argv, argv + argc}, environment(), server::check_start);
  if (!options) return ends(options.error());
  if (!options->tui) return run(*options, {});
  return server::run_with_tui(*options,
                              [&](const server::RunHooks& hooks) { return run(*options, hooks); });
}
