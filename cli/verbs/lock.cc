#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string>

#include "cli/command/child_environment.h"
#include "cli/command/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/http/lease_calls.h"
#include "cli/http/lease_keeper.h"
#include "cli/process/mailbox.h"
#include "cli/process/wrapper.h"
#include "cli/verbs/held_locks.h"
#include "cli/verbs/owners.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "core/replica/locks/locks.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

Failure lost(const LeaseKeeper& keeper, const std::string& consequence) {
  if (keeper.replaced()) {
    return {ExitCode::kFailed, "the lock was lost, and " + consequence,
            "a restored or recovered cluster has taken the place of the one that granted it"};
  }
  const LeaseKeeper::Renewal last = keeper.last();
  if (!last && last.error().met_other_cluster()) {
    return {ExitCode::kFailed, "the lock was lost, and " + consequence + ": " + last.error().cause,
            last.error().hint};
  }
  if (!last && last.error().denied_permanently()) {
    return {ExitCode::kDenied, "the renewal of the lock was denied, and " + consequence,
            "the credentials were revoked, or access control was switched on"};
  }
  return {ExitCode::kFailed, "the lock was lost, and " + consequence,
          keeper.ended() ? "its key was deleted, or its lease revoked"
                         : "a longer --ttl survives longer interruptions"};
}

// Leaves out the command line, which may hold secrets.
std::string host_and_process() {
  std::array<char, 128> host{};
  ::gethostname(host.data(), host.size() - 1);
  return std::string(host.data()) + ", process " + std::to_string(::getpid());
}

// How a command under a lock has ended.
struct LockedRun {
  std::expected<int, Failure> code;
  // False if the lock is lost already, or if processes of the command may still run.
  bool releases = true;
};

// Runs a command, and ends it if the lock is lost. `renewals` wakes after each of the keeper's
// attempts.
LockedRun run_while_locked(Wrapper& wrapper, const ChildOptions& options, LeaseKeeper& keeper,
                           Mailbox& renewals, Duration grace) {
  std::optional<int> signal;
  const auto interrupted = [&] {
    for (const int number : wrapper.take_signals()) {
      if (ends_by_default(number)) signal = number;
    }
    return signal.has_value();
  };
  const auto renewed = keeper.renew_first(interrupted);
  if (interrupted()) return {128 + signal.value_or(0)};
  if (!renewed || !keeper.lasts())
    return {std::unexpected(lost(keeper, "the command was not started")), false};
  auto started = keeper.start();
  if (started) started = wrapper.start(options, {.grace = grace, .end = keeper.lasts_until()});
  if (!started) return {std::unexpected(started.error())};
  while (wrapper.attend({renewals.descriptor()})) {
    renewals.take();
    wrapper.run_until(keeper.lasts_until());
  }
  auto end = wrapper.end();
  if (!end) {
    end.error().hint = "the lock is not released: it expires after its --ttl";
    return {std::unexpected(end.error()), false};
  }
  if (end->ran_out_of_time) return {std::unexpected(lost(keeper, "the command was ended")), false};
  return {end->code};
}

struct LockVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "lock", "run a command while holding a lock, or list the locks that are held",
      "anchorctl lock backup -- ./backup.sh       waits until the lock is free\n"
      "anchorctl lock backup --wait 0s -- ./backup.sh    exits 4 if it is held\n"
      "anchorctl lock backup --wait 0s -E 75 -- ./backup.sh    exits 75 instead\n"
      "anchorctl lock job -- sh -c 'work --fence $ANCHOR_LOCK_TOKEN'\n"
      "anchorctl lock list                        the locks that are held, and their leases\n"
      "anchorctl lock list -- ./backup.sh         with a command, 'list' is a lock's name"};
  void declare(Arguments& arguments) override {
    arguments.text("name", "NAME|list", "the lock's name; list alone: show all locks", name)
        .required();
    arguments.words(
        "command", "-- COMMAND",
        "the command to run. ANCHOR_LOCK_TOKEN in its environment is higher for each holder. The "
        "command gets the signals that anchorctl gets, and is ended if the lock is lost",
        command);
    arguments.duration("--ttl", "time until the lock expires if its holder fails (default 30s)",
                       {.least = kv::kLeaseTtlLeast}, lease_ttl);
    arguments.duration("--wait", "how long to wait for the lock (default 1h, the maximum)",
                       {.most = std::chrono::hours(1)}, wait);
    arguments.number("-E,--conflict-exit-code",
                     "the exit code if the lock is still held after --wait (default 4)",
                     {.high = 255}, conflict_exit_code);
    arguments.text("--text", "TEXT",
                   "what 'lock list' shows of the holder (default: this host and process)", text);
    arguments.flag("--pass-credentials", kPassCredentialsHelp, passes_credentials);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (name.empty()) return failure("the name is empty");
    if (text.size() > Locks::kTextBytes)
      return failure("--text has at most " + std::to_string(Locks::kTextBytes) + " bytes");
    if (command.empty() && !lists()) {
      return failure("the command is missing: anchorctl lock NAME -- COMMAND");
    }
    return {};
  }
  VerbResult run(const Context& context) const override {
    return lists() ? list(context) : run_command(context);
  }

  bool lists() const { return command.empty() && name == "list"; }
  static VerbResult list(const Context& context);
  VerbResult run_command(const Context& context) const;

  std::string name;
  std::vector<std::string> command;
  std::string text = host_and_process();
  Duration lease_ttl = 30s;
  Duration wait = std::chrono::hours(1);
  std::uint64_t conflict_exit_code = static_cast<std::uint64_t>(ExitCode::kConditionFailed);
  bool passes_credentials = false;
};

VerbResult LockVerb::list(const Context& context) {
  const auto locks = TRY(held_locks(context.client));
  Json list = Json::array();
  std::vector<std::vector<Cell>> rows{{{"NAME"},
                                       {.text = "TOKEN", .right = true},
                                       {.text = "LEASE", .right = true},
                                       {.text = "TTL", .right = true},
                                       {.text = "REMAINING", .right = true},
                                       {.text = "WAITING", .right = true},
                                       {"OWNER"},
                                       {"TEXT"}}};
  for (const HeldLock& lock : locks) {
    const auto lease = ask_json(context.client, {.target = "/lease/" + std::to_string(lock.lease)});
    // The lock was released in the meantime.
    if (!lease && lease.error().code == ExitCode::kNotFound) continue;
    if (!lease && !lease.error().forbidden()) return std::unexpected(lease.error());
    // The times of another user's lease are not visible.
    const Json ttl = lease ? Json(number_in(*lease, "ttl_ms")) : Json();
    const Json remaining = lease ? Json(number_in(*lease, "remaining_ms")) : Json();
    const auto text_of = [](const Json& ms) {
      return ms.is_null() ? "-" : grouped(ms.get<std::uint64_t>()) + " ms";
    };
    Json& json = list.emplace_back();
    io::put_bytes(json, "name", "name_encoding", lock.name);
    json.update({{"token", lock.token},
                 {"lease", lock.lease},
                 {"ttl_ms", ttl},
                 {"remaining_ms", remaining},
                 {"waiting", lock.waiting}});
    for (const char* field : {"owner_id", "owner"}) {
      if (lease && lease->contains(field)) json[field] = lease->at(field);
    }
    io::put_bytes(json, "text", "text_encoding", lock.text);
    rows.push_back({{cell_text(lock.name, context.console)},
                    {.text = std::to_string(lock.token), .right = true},
                    {.text = std::to_string(lock.lease), .right = true},
                    {.text = text_of(ttl), .right = true},
                    {.text = text_of(remaining), .right = true},
                    {.text = std::to_string(lock.waiting), .right = true},
                    {owner_text(json, context)},
                    {lock.text.empty() ? "-" : cell_text(lock.text, context.console)}});
  }
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"locks", std::move(list)}}, context);
  } else {
    print_table(rows, context);
  }
  return ExitCode::kOk;
}

VerbResult LockVerb::run_command(const Context& context) const {
  Wrapper wrapper(context.console.out, context.console.error);
  context.client.learn_endpoints(context.options.timeout / 4);
  const auto waiting = [&] { print_note("another client has the lock; waiting", context); };
  const auto answer = acquire_lock(
      context.client,
      {.name = name, .ttl = lease_ttl, .wait = wait, .waiting = waiting, .text = text});
  if (!answer) {
    const ExitCode code = report(answer.error(), context);
    return code == ExitCode::kConditionFailed ? static_cast<ExitCode>(conflict_exit_code) : code;
  }
  const std::uint64_t token = number_in(*answer, "token");

  wrapper.hold_signals();
  const auto [code, releases] = [&] {
    Mailbox renewals;
    const auto wake = [&](const LeaseKeeper::Renewal&) { renewals.wake(); };
    LeaseKeeper keeper(client_options(context.options, context.console),
                       {.lease = number_in(*answer, "lease"), .ttl = lease_ttl, .attempted = wake});
    keeper.learn_endpoints();
    const ChildOptions options = script_options(
        command, {{"ANCHOR_LOCK_NAME", name}, {"ANCHOR_LOCK_TOKEN", std::to_string(token)}},
        passes_credentials, context.options);
    return run_while_locked(wrapper, options, keeper, renewals,
                            std::min<Duration>(lease_ttl / 6, 5s));
  }();
  // If this request fails, the lock expires.
  if (releases) static_cast<void>(context.client.send(lock_release(name, token)));
  return code ? static_cast<ExitCode>(*code) : report(code.error(), context);
}

}  // namespace

Verbs lock_verbs() {
  return make_verbs<LockVerb>();
}

}  // namespace anchor::cli
