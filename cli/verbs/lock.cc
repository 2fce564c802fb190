#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <string>
#include <thread>

#include "cli/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/process/boot_clock.h"
#include "cli/process/child_process.h"
#include "cli/process/guarded_command.h"
#include "cli/process/signal_queue.h"
#include "cli/verbs/held_locks.h"
#include "cli/verbs/verbs.h"
#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/kv/limits.h"
#include "io/http/json_bytes.h"

namespace anchor::cli {
namespace {

// Renews a lease, and tracks until when it is certain to last: one TTL after the last successful
// keep-alive was sent, by this machine's clock.
class LeaseKeeper {
 public:
  // The console must outlive this object.
  LeaseKeeper(std::uint64_t lease, Duration ttl, const Context& context);
  ~LeaseKeeper();
  LeaseKeeper(const LeaseKeeper&) = delete;
  LeaseKeeper& operator=(const LeaseKeeper&) = delete;

  // Renews the lease for the first time, and tries that for up to one TTL. Returns the number of a
  // signal that has asked this process to end meanwhile.
  std::optional<int> renew_first(const SignalQueue& signals);
  // Starts a thread that renews the lease until it expires or this object is destroyed.
  void start();

  // Returns until when the lease is certain to last. A time in the past means that it may have
  // expired.
  BootClock::time_point lasts_until() const { return lasts_until_.load(); }
  // Returns whether a server reported that the lease had ended before lasts_until().
  bool ended_early() const { return ended_early_.load(); }
  // Returns whether a server has refused the credentials. The lease is then left to expire.
  bool denied() const { return denied_.load(); }
  // Readable when lasts_until() has changed.
  int descriptor() const { return changed_.number(); }
  // Returns lasts_until(), and resets the descriptor until the next change.
  BootClock::time_point next_change() const;

 private:
  void run();
  // Tries to renew the lease. Returns whether a server has confirmed it.
  bool renew();

  GlobalOptions options_;
  Client client_;  // used only by the thread once it runs
  const std::uint64_t lease_;
  const Duration ttl_;
  std::atomic<BootClock::time_point> lasts_until_{};
  std::atomic<bool> ended_early_ = false;
  std::atomic<bool> denied_ = false;
  const Descriptor changed_;
  const Descriptor stop_;  // readable when the thread must end
  std::thread thread_;
};

LeaseKeeper::LeaseKeeper(std::uint64_t lease, Duration ttl, const Context& context)
    : options_(context.options),
      client_(options_, context.console),
      lease_(lease),
      ttl_(ttl),
      changed_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      stop_(::eventfd(0, EFD_CLOEXEC)) {
  ANCHOR_ASSERT(changed_.number() >= 0 && stop_.number() >= 0);
  // An attempt that gets no reply must leave time for another one.
  options_.timeout = std::min(options_.timeout, ttl_ / 3);
  client_.learn_endpoints(options_.timeout);
}

std::optional<int> LeaseKeeper::renew_first(const SignalQueue& signals) {
  const auto give_up = BootClock::now() + ttl_;
  while (!renew() && !ended_early() && !denied() && BootClock::now() < give_up) {
    if (const auto signal = signals.ending_signal()) return signal;
    std::this_thread::sleep_for(std::min<Duration>(ttl_ / 30, 200ms));
  }
  return signals.ending_signal();
}

LeaseKeeper::~LeaseKeeper() {
  ::eventfd_write(stop_.number(), 1);
  if (thread_.joinable()) thread_.join();
}

void LeaseKeeper::start() {
  thread_ = std::thread([this] { run(); });
}

BootClock::time_point LeaseKeeper::next_change() const {
  eventfd_t count = 0;
  ::eventfd_read(changed_.number(), &count);
  return lasts_until();
}

void LeaseKeeper::run() {
  BootTimer timer;
  std::array<pollfd, 2> events{{{.fd = stop_.number(), .events = POLLIN, .revents = 0},
                                {.fd = timer.descriptor(), .events = POLLIN, .revents = 0}}};
  bool kept = true;
  while (!denied() && lasts_until() > BootClock::now()) {
    // Renew three times per TTL, and retry soon after a failure.
    timer.set(BootClock::now() + (kept ? ttl_ / 3 : ttl_ / 30));
    while (::poll(events.data(), events.size(), -1) < 0) ANCHOR_ASSERT(errno == EINTR);
    if (events[0].revents != 0) return;
    // If the machine was suspended, the lease may have expired.
    if (lasts_until() > BootClock::now()) kept = renew();
  }
}

bool LeaseKeeper::renew() {
  const auto sent = BootClock::now();
  const auto reply = client_.send({.method = io::HttpMethod::kPost,
                                   .target = "/lease/" + std::to_string(lease_) + "/keepalive",
                                   .harmless_twice = true});
  if (reply) {
    lasts_until_ = sent + ttl_;
  } else if (reply.error().code == ExitCode::kNotFound) {
    ended_early_ = true;
    lasts_until_ = sent;
  } else {
    denied_ = reply.error().denied_permanently();
    return false;
  }
  ::eventfd_write(changed_.number(), 1);
  return reply.has_value();
}

Failure lost(const LeaseKeeper& keeper, const std::string& consequence) {
  if (keeper.denied()) {
    return {ExitCode::kDenied, "the renewal of the lock was denied, and " + consequence,
            "the credentials were revoked, or access control was switched on"};
  }
  return {ExitCode::kFailed, "the lock was lost, and " + consequence,
          keeper.ended_early() ? "its key was deleted, or its lease revoked"
                               : "a longer --ttl survives longer interruptions"};
}

Failure unguarded() {
  return {ExitCode::kFailed,
          "the process that guards the command was killed; the command may still run",
          "the lock is not released: it expires after its --ttl"};
}

// Forwards a signal to the command, unless it comes from the terminal, which also sends it to the
// command.
void forward_signal(const signalfd_siginfo& signal, const GuardedCommand& command) {
  static constexpr std::array kOfTerminals{SIGINT, SIGQUIT, SIGHUP, SIGTSTP, SIGCONT, SIGWINCH};
  const int number = static_cast<int>(signal.ssi_signo);
  const bool by_kernel = signal.ssi_code == SI_KERNEL;
  if (!by_kernel || std::ranges::find(kOfTerminals, number) == kOfTerminals.end()) {
    return command.signal(number);
  }
  // After Ctrl-Z, the shell waits until this process stops.
  if (number == SIGTSTP) ::raise(SIGSTOP);
}

// Runs a command, and ends it if the lock is lost. Returns the command's exit code.
std::expected<int, Failure> run_while_locked(const ChildOptions& options, LeaseKeeper& keeper,
                                             const SignalQueue& signals, Duration grace) {
  if (const auto signal = keeper.renew_first(signals)) return 128 + *signal;
  if (keeper.lasts_until() <= BootClock::now())
    return std::unexpected(lost(keeper, "the command was not started"));
  const auto command = GuardedCommand::start(options, grace);
  if (!command) {
    return std::unexpected(Failure{ExitCode::kLocalFile, command.error().message,
                                   "does it exist, and is it in PATH?"});
  }
  command->run_until(keeper.lasts_until());
  keeper.start();
  std::array<pollfd, 3> events{{{.fd = command->descriptor(), .events = POLLIN, .revents = 0},
                                {.fd = signals.descriptor(), .events = POLLIN, .revents = 0},
                                {.fd = keeper.descriptor(), .events = POLLIN, .revents = 0}}};
  while (events[0].revents == 0) {
    while (::poll(events.data(), events.size(), -1) < 0) ANCHOR_ASSERT(errno == EINTR);
    if (events[1].revents != 0) forward_signal(signals.next(), *command);
    if (events[2].revents != 0) command->run_until(keeper.next_change());
  }
  const auto code = command->wait();
  if (command->ran_out_of_time()) return std::unexpected(lost(keeper, "the command was ended"));
  if (!code) return std::unexpected(unguarded());
  return *code;
}

class LockVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"lock", "run a command while holding a lock, or list the locks that are held",
            "anchorctl lock backup -- ./backup.sh       waits until the lock is free\n"
            "anchorctl lock backup --wait 0s -- ./backup.sh    exits 4 if it is held\n"
            "anchorctl lock backup --wait 0s -E 75 -- ./backup.sh    exits 75 instead\n"
            "anchorctl lock job -- sh -c 'work --fence $ANCHOR_LOCK_TOKEN'\n"
            "anchorctl lock list                        the locks that are held, and their leases\n"
            "anchorctl lock list -- ./backup.sh         with a command, 'list' is a lock's name"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("name", "NAME|list", "the lock's name; list alone: show all locks", name_)
        .required();
    arguments.words(
        "command", "-- COMMAND",
        "the command to run. ANCHOR_LOCK_TOKEN in its environment is higher for each holder. The "
        "command gets the signals that anchorctl gets, and is ended if the lock is lost",
        command_);
    arguments.duration("--ttl", "time until the lock expires if its holder fails (default 30s)",
                       {.least = kv::kLeaseTtlLeast}, ttl_);
    arguments.duration("--wait", "how long to wait for the lock (default 1h, the maximum)",
                       {.most = std::chrono::hours(1)}, wait_);
    arguments.number("-E,--conflict-exit-code",
                     "the exit code if the lock is still held after --wait (default 4)",
                     {.high = 255}, conflict_exit_code_);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (name_.empty()) return failure("the name is empty");
    if (command_.empty() && !lists()) {
      return failure("the command is missing: anchorctl lock NAME -- COMMAND");
    }
    return {};
  }
  ExitCode run(const Context& context) const override {
    return lists() ? list(context) : run_command(context);
  }

 private:
  bool lists() const { return command_.empty() && name_ == "list"; }
  static ExitCode list(const Context& context);
  ExitCode run_command(const Context& context) const;
  // Returns {"token": ..., "lease": ...}.
  std::expected<Json, Failure> acquire(const Context& context) const;

  std::string name_;
  std::vector<std::string> command_;
  Duration ttl_ = 30s;
  Duration wait_ = std::chrono::hours(1);
  std::uint64_t conflict_exit_code_ = static_cast<std::uint64_t>(ExitCode::kConditionFailed);
};

ExitCode LockVerb::list(const Context& context) {
  const auto locks = held_locks(context.client);
  if (!locks) return report(locks.error(), context);
  Json list = Json::array();
  std::vector<std::vector<Cell>> rows{{{"NAME"},
                                       {.text = "TOKEN", .right = true},
                                       {.text = "LEASE", .right = true},
                                       {.text = "TTL", .right = true},
                                       {.text = "REMAINING", .right = true},
                                       {.text = "WAITING", .right = true}}};
  for (const HeldLock& lock : *locks) {
    const auto lease = ask_json(context.client, {.target = "/lease/" + std::to_string(lock.lease)});
    // The lock was released in the meantime.
    if (!lease && lease.error().code == ExitCode::kNotFound) continue;
    if (!lease && !lease.error().forbidden()) return report(lease.error(), context);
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
    rows.push_back({{printable(lock.name)},
                    {.text = std::to_string(lock.token), .right = true},
                    {.text = std::to_string(lock.lease), .right = true},
                    {.text = text_of(ttl), .right = true},
                    {.text = text_of(remaining), .right = true},
                    {.text = std::to_string(lock.waiting), .right = true}});
  }
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"locks", std::move(list)}}, context);
  } else {
    print_table(rows, context);
  }
  return ExitCode::kOk;
}

std::expected<Json, Failure> LockVerb::acquire(const Context& context) const {
  const auto ask = [&](Duration wait) {
    Target target("/lock/" + io::percent_encoded(name_));
    target.add("ttl", in_one_unit(ttl_));
    return ask_json(context.client, {.method = io::HttpMethod::kPost,
                                     .target = target.text(),
                                     .harmless_twice = true,
                                     .wait = wait});
  };
  auto answer = ask(0ms);
  if (answer || answer.error().code != ExitCode::kConditionFailed || wait_ == 0ms) return answer;
  print_note("another client has the lock; waiting", context);
  // The server may answer early: if it was cut off from the others for long, this client has lost
  // its place in the queue, and asks for a new one.
  const auto until = std::chrono::steady_clock::now() + wait_;
  Duration left = wait_;
  while (true) {
    const auto asked = std::chrono::steady_clock::now();
    answer = ask(left);
    if (answer || answer.error().code != ExitCode::kConditionFailed) return answer;
    const auto now = std::chrono::steady_clock::now();
    left = std::chrono::floor<std::chrono::milliseconds>(until - now);
    if (left < 1s || now - asked < 1s) return answer;
  }
}

ExitCode LockVerb::run_command(const Context& context) const {
  context.client.learn_endpoints(context.options.timeout / 4);
  const auto answer = acquire(context);
  if (!answer) {
    const ExitCode code = report(answer.error(), context);
    return code == ExitCode::kConditionFailed ? static_cast<ExitCode>(conflict_exit_code_) : code;
  }
  const std::string token = std::to_string(number_in(*answer, "token"));

  const SignalQueue signals(forwarded_signals());
  const auto code = [&] {
    LeaseKeeper keeper(number_in(*answer, "lease"), ttl_, context);
    const ChildOptions options{
        .command = command_,
        .variables = child_variables(context.options,
                                     {{"ANCHOR_LOCK_NAME", name_}, {"ANCHOR_LOCK_TOKEN", token}})};
    context.console.out.flush();
    return run_while_locked(options, keeper, signals, std::min<Duration>(ttl_ / 6, 5s));
  }();
  if (code || code.error().code == ExitCode::kLocalFile) {
    // If this request fails, the lock expires.
    static_cast<void>(context.client.send(
        {.method = io::HttpMethod::kDelete,
         .target = Target("/lock/" + io::percent_encoded(name_)).add("token", token).text(),
         .harmless_twice = true}));
  }
  return code ? static_cast<ExitCode>(*code) : report(code.error(), context);
}

}  // namespace

Verbs lock_verbs() {
  return make_verbs<LockVerb>();
}

}  // namespace anchor::cli
