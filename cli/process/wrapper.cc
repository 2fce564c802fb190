#include "cli/process/wrapper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <utility>
#include <vector>

#include "core/base/assert.h"

namespace anchor::cli {
namespace {

int milliseconds_until(SignalRelay::Clock::time_point time) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(time - SignalRelay::Clock::now());
  return static_cast<int>(std::max<std::int64_t>(left.count(), 0));
}

bool becomes_readable(int descriptor, int timeout_ms) {
  pollfd event{.fd = descriptor, .events = POLLIN, .revents = 0};
  return ::poll(&event, 1, timeout_ms) > 0;
}

bool is_foreground_job() {
  const Descriptor terminal(::open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC));
  return ::tcgetpgrp(terminal.number()) == ::getpgrp();
}

}  // namespace

Wrapper::Wrapper(std::ostream& out, std::ostream& error) : out_(out), error_(error) {
  if (::getpid() != 1) return;
  // All orphans become children of the first process. This makes the kernel reap them.
  std::signal(SIGCHLD, SIG_IGN);
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
}

Wrapper::~Wrapper() {
  if (signals_) signals_->take();
}

void Wrapper::hold_signals() {
  // A command may handle a signal that it was started to ignore, so those are queued too.
  if (!signals_) signals_.emplace(all_signals(), /*loses_none=*/true);
}

std::set<int> Wrapper::take_signals() {
  read_signals();
  return std::exchange(received_, {});
}

void Wrapper::release_signals(const std::function<void()>& before_end) {
  if (!signals_) return;
  for (const int signal : take_signals()) {
    if (!ends_by_default(signal)) continue;
    if (before_end) before_end();
    out_.flush();
    error_.flush();
    ::raise(signal);
    let_pending_act(signal_set(std::array{signal}));
  }
  signals_.reset();
}

std::expected<void, Failure> Wrapper::start(const ChildOptions& options, GuardTimes times) {
  // The command's output comes after that of anchorctl.
  out_.flush();
  error_.flush();
  hold_signals();
  auto link = GuardedCommand::start(options, times.grace, times.end);
  if (!link) return std::unexpected(cannot_run(link.error()));
  command_.emplace(Command{.link = *std::move(link)});
  return {};
}

bool Wrapper::attend(std::initializer_list<int> others, int timeout_ms) {
  ANCHOR_ASSERT(command_ && signals_);
  if (command_->last) return false;
  std::vector<pollfd> events{{.fd = command_->link.descriptor(), .events = POLLIN, .revents = 0},
                             {.fd = signals_->descriptor(), .events = POLLIN, .revents = 0}};
  for (const int each : others) events.push_back({.fd = each, .events = POLLIN, .revents = 0});
  if (const auto due = command_->relay.next_due()) {
    const int left = milliseconds_until(*due);
    timeout_ms = timeout_ms < 0 ? left : std::min(timeout_ms, left);
  }
  ::poll(events.data(), events.size(), timeout_ms);
  read_signals();
  read_reports(0);
  pass_signals_on();
  follow_stop();
  return !command_->last;
}

void Wrapper::run_until(BootClock::time_point end) const {
  ANCHOR_ASSERT(command_);
  command_->link.send({.kind = GuardOrder::Kind::kRunUntil, .end = end});
}

std::expected<CommandEnd, Failure> Wrapper::end() const {
  ANCHOR_ASSERT(command_ && command_->last);
  const GuardReport& last = *command_->last;
  if (last.kind != GuardReport::Kind::kKilled)
    return CommandEnd{last.number, last.kind == GuardReport::Kind::kOutOfTime};
  return std::unexpected(Failure{.cause = "the process that guards the command was killed; "
                                          "processes that the command has started may still run"});
}

std::expected<int, Failure> Wrapper::run(const ChildOptions& options,
                                         const std::function<void()>& slow) {
  TRY(start(options, {.grace = 5s}));
  const auto slow_from = SignalRelay::Clock::now() + std::chrono::minutes(1);
  bool is_slow = false;
  while (attend({}, is_slow ? -1 : milliseconds_until(slow_from))) {
    if (SignalRelay::Clock::now() >= slow_from && !std::exchange(is_slow, true) && slow) slow();
  }
  return end().value_or(CommandEnd{.code = 128 + SIGKILL}).code;
}

void Wrapper::read_signals() {
  ANCHOR_ASSERT(signals_);
  for (const signalfd_siginfo& signal : signals_->take()) {
    const auto number = static_cast<int>(signal.ssi_signo);
    const auto sender = static_cast<pid_t>(signal.ssi_pid);
    // These are about anchorctl's own writes and children.
    if (sender == ::getpid() || (number == SIGCHLD && signal.ssi_code > 0) ||
        (command_ && sender == command_->link.guard()))
      continue;
    if (!was_ignored_at_start(number)) received_.insert(number);
    if (command_ && !command_->last) command_->relay.received(number, SignalRelay::Clock::now());
  }
}

// Waits up to the timeout for each report. Returns whether the guard has caught up.
bool Wrapper::read_reports(int timeout_ms) {
  using Kind = GuardReport::Kind;
  ANCHOR_ASSERT(command_);
  Command& command = *command_;
  while (!command.last && becomes_readable(command.link.descriptor(), timeout_ms)) {
    const GuardReport report = command.link.next();
    read_signals();
    if (report.kind == Kind::kCaughtUp) return true;
    if (report.is_last()) {
      command.last = report;
    } else if (report.kind == Kind::kStopped) {
      command.stopped_by = report.number;
    } else if (report.kind == Kind::kContinued) {
      command.stopped_by = 0;
      command.job_was_paused = false;
    } else {
      command.relay.reported(report, SignalRelay::Clock::now());
      command.job_was_paused |= pauses_job(report.number);
    }
  }
  return false;
}

void Wrapper::pass_signals_on() {
  ANCHOR_ASSERT(command_);
  const auto now = SignalRelay::Clock::now();
  const auto due = command_->relay.next_due();
  if (!due || *due > now) return;
  // On a busy machine, the guard or the witness may not have run since the signal.
  constexpr int kPatienceMs = 1000;
  command_->link.send({.kind = GuardOrder::Kind::kCatchUp});
  read_reports(kPatienceMs);
  for (const GuardOrder& order : command_->relay.take_orders(now)) command_->link.send(order);
}

// A shell takes the terminal back only when its own child stops. If someone pauses just the
// command, anchorctl goes on, and so keeps its lease.
void Wrapper::follow_stop() {
  ANCHOR_ASSERT(command_);
  Command& command = *command_;
  if (command.last || command.stopped_by == 0 || command.relay.next_due()) return;
  if (!command.job_was_paused && (command.stopped_by == SIGSTOP || !is_foreground_job())) return;
  const std::array number{command.stopped_by == SIGSTOP ? SIGTSTP : command.stopped_by};
  const sigset_t stop = signal_set(number);
  // The signal is blocked. If the command continues now, either its report is seen here, or the
  // guard's SIGCONT comes after this signal, and undoes it.
  ::raise(number[0]);
  if (becomes_readable(command.link.descriptor(), 0)) {
    constexpr timespec kNow{};
    ::sigtimedwait(&stop, nullptr, &kNow);
    return;
  }
  let_pending_act(stop);
  command.stopped_by = 0;
  command.job_was_paused = false;
}

}  // namespace anchor::cli
