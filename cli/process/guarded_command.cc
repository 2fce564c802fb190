#include "cli/process/guarded_command.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "cli/process/signal_queue.h"
#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/storage/file.h"

namespace anchor::cli {

struct GuardedCommand::Order {
  enum class Kind : std::uint8_t { kSignal, kRunUntil } kind{};
  int signal = 0;
  BootClock::time_point end{};
};

namespace {

using Processes = std::vector<Descriptor>;

// Adds all current descendants of a process.
void add_descendants(pid_t pid, Processes& found) {
  std::error_code gone;
  const auto tasks = "/proc/" + std::to_string(pid) + "/task";
  for (const auto& task : std::filesystem::directory_iterator(tasks, gone)) {
    std::ifstream children(task.path() / "children");
    for (pid_t child = 0; children >> child;) {
      Descriptor process = open_process(child);
      if (process.number() >= 0) found.push_back(std::move(process));
      add_descendants(child, found);
    }
  }
}

// Sends a signal to all descendants of this process, and returns them.
Processes signal_descendants(int number) {
  Processes found;
  add_descendants(::getpid(), found);
  for (const Descriptor& process : found) send_signal(process, number);
  return found;
}

void wait_for_all(const Processes& processes, BootClock::time_point end) {
  BootTimer timer;
  timer.set(end);
  for (const Descriptor& process : processes) {
    std::array<pollfd, 2> events{{{.fd = process.number(), .events = POLLIN, .revents = 0},
                                  {.fd = timer.descriptor(), .events = POLLIN, .revents = 0}}};
    while (::poll(events.data(), events.size(), -1) < 0) ANCHOR_ASSERT(errno == EINTR);
  }
}

// Returns whether a terminal sends the signal to all processes that run in it. Shells rely on this:
// an interrupted shell expects that the command it waits for was interrupted, too.
bool is_for_process_group(int signal) {
  static constexpr std::array kSignals{SIGINT, SIGQUIT, SIGTSTP, SIGCONT};
  return std::ranges::find(kSignals, signal) != kSignals.end();
}

// The guard runs no other program, so it must itself close what a program would not inherit.
// Otherwise it would keep the connections and file locks of its parent.
void close_private_descriptors(std::initializer_list<int> kept) {
  std::vector<int> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error))
    numbers.push_back(static_cast<int>(parse_number(at->path().filename().string()).value_or(0)));
  for (const int number : numbers) {
    if (::fcntl(number, F_GETFD) == FD_CLOEXEC && std::ranges::count(kept, number) == 0)
      ::close(number);
  }
}

// The process between this one and the command. Orphaned descendants of the command become its
// children, so that it can find all of them.
class Guard {
 public:
  using Order = GuardedCommand::Order;

  // `orders` is a connection to the process that started the guard.
  Guard(ChildProcess command, Duration grace, BootClock::time_point end, int orders)
      : command_(std::move(command)), grace_(grace), orders_(orders) {
    if (end != BootClock::time_point::max()) run_until(end);
  }

  // Runs until the command has ended or was killed. Returns the exit code.
  int run() {
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    const Descriptor ended(::signalfd(-1, &child, SFD_CLOEXEC));
    std::array<pollfd, 3> events{{{.fd = orders_, .events = POLLIN, .revents = 0},
                                  {.fd = ended.number(), .events = POLLIN, .revents = 0},
                                  {.fd = timer_.descriptor(), .events = POLLIN, .revents = 0}}};
    while (true) {
      while (::poll(events.data(), events.size(), -1) < 0) ANCHOR_ASSERT(errno == EINTR);
      if (events[0].revents != 0 && !take_order()) {
        end_all(grace_);
        return kKilled;
      }
      if (events[1].revents != 0) {
        signalfd_siginfo info{};
        static_cast<void>(!::read(ended.number(), &info, sizeof(info)));
        if (reap()) {
          const ChildEnd end = command_.wait();
          if (end.by_signal || asked_to_end()) end_all(grace_);
          return end.code;
        }
      }
      if (end_ - grace_ <= BootClock::now()) {
        end_all(std::chrono::floor<Duration>(end_ - BootClock::now()));
        const char out_of_time = 1;
        static_cast<void>(::send(orders_, &out_of_time, sizeof(out_of_time), MSG_NOSIGNAL));
        return kKilled;
      }
    }
  }

 private:
  static constexpr int kKilled = 128 + SIGKILL;

  void run_until(BootClock::time_point end) {
    end_ = end;
    timer_.set(end_ - grace_);
  }

  // Carries out an order. Returns false if the process that gives orders has ended.
  bool take_order() {
    Order order{};
    if (::read(orders_, &order, sizeof(order)) != sizeof(order)) return false;
    if (order.kind == Order::Kind::kRunUntil) {
      run_until(order.end);
      return true;
    }
    asked_to_end_ |= asks_to_end(order.signal);
    if (is_for_process_group(order.signal)) {
      signal_all(order.signal);
    } else {
      command_.signal(order.signal);
    }
    return true;
  }

  bool asked_to_end() const {
    // Signals from a terminal or to the process group also arrive here, where they are blocked.
    sigset_t arrived;
    ::sigpending(&arrived);
    const auto ends = [&](int signal) {
      return sigismember(&arrived, signal) == 1 && !is_ignored(signal);
    };
    return asked_to_end_ || std::ranges::any_of(kEndingSignals, ends);
  }

  // Reaps processes that have ended. Returns true if the command is one of them.
  bool reap() const {
    while (true) {
      siginfo_t info{};
      ::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT);
      if (info.si_pid == 0 || info.si_pid == command_.id()) return info.si_pid != 0;
      ::waitpid(info.si_pid, nullptr, 0);
    }
  }

  void end_all(Duration grace) const {
    if (grace > Duration::zero()) {
      const auto end = BootClock::now() + grace;
      const Processes ending = signal_all(SIGTERM);
      // A stopped process does not handle signals until it continues.
      for (const Descriptor& process : ending) send_signal(process, SIGCONT);
      wait_for_all(ending, end);
    }
    while (!signal_descendants(SIGKILL).empty()) ::waitpid(-1, nullptr, 0);
    command_.signal(SIGKILL);
    ::waitpid(command_.id(), nullptr, 0);
  }

  // Signals all descendants; only the command if /proc does not list them.
  Processes signal_all(int signal) const {
    Processes signalled = signal_descendants(signal);
    if (signalled.empty()) {
      command_.signal(signal);
      signalled.emplace_back(::dup(command_.descriptor()));
    }
    return signalled;
  }

  ChildProcess command_;
  const Duration grace_;
  const int orders_;
  bool asked_to_end_ = false;
  BootClock::time_point end_ = BootClock::time_point::max();
  BootTimer timer_;
};

// Runs the guard. If the command cannot be started, writes the reason to `started`.
[[noreturn]] void guard(const ChildOptions& options, Duration grace, BootClock::time_point end,
                        int orders, Descriptor started) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  // Renamed so that killing all processes by this program's name or arguments spares the guard,
  // which can then end the command.
  ::prctl(PR_SET_NAME, "guard");
  std::ifstream arguments("/proc/self/cmdline");
  std::fill_n(program_invocation_name, std::distance(std::istreambuf_iterator(arguments), {}),
              '\0');
  // Signals from the terminal are meant for the command.
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_BLOCK, &all, nullptr);
  close_private_descriptors({orders, started.number(), options.output.value_or(-1)});
  auto command = ChildProcess::start(options);
  if (!command) {
    const std::string& message = command.error().message;
    static_cast<void>(!::write(started.number(), message.data(), message.size()));
    ::_exit(1);
  }
  started = Descriptor(-1);
  ::_exit(Guard(*std::move(command), grace, end, orders).run());
}

// Returns the two ends of a connection, which other programs do not inherit.
Result<std::pair<Descriptor, Descriptor>> make_connection() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return std::unexpected(io::system_error("cannot create a connection", errno));
  }
  return std::pair(Descriptor(ends[0]), Descriptor(ends[1]));
}

}  // namespace

Result<GuardedCommand> GuardedCommand::start(const ChildOptions& options, Duration grace,
                                             BootClock::time_point end) {
  auto orders = make_connection();
  if (!orders) return std::unexpected(orders.error());
  auto started = make_connection();
  if (!started) return std::unexpected(started.error());
  const pid_t pid = ::fork();
  if (pid < 0) return std::unexpected(io::system_error("cannot start a process", errno));
  if (pid == 0) {
    orders->second = Descriptor(-1);
    guard(options, grace, end, orders->first.number(), std::move(started->second));
  }
  GuardedCommand command(ChildProcess(pid), std::move(orders->second));
  started->second = Descriptor(-1);
  std::array<char, 1024> reason{};
  ssize_t size = 0;
  while ((size = ::read(started->first.number(), reason.data(), reason.size())) < 0) {
    ANCHOR_ASSERT(errno == EINTR);
  }
  if (size == 0) return command;
  command.wait();
  return failure(std::string(reason.data(), static_cast<std::size_t>(size)));
}

std::optional<int> GuardedCommand::wait() const {
  const ChildEnd end = guard_.wait();
  return end.by_signal ? std::nullopt : std::optional(end.code);
}

bool GuardedCommand::ran_out_of_time() const {
  char message = 0;
  const auto receive = [&] {
    return ::recv(orders_.number(), &message, sizeof(message), MSG_DONTWAIT);
  };
  // If the guard has left an order unread, Linux reports that before the guard's message.
  const ssize_t size = receive();
  return (size < 0 && errno == ECONNRESET ? receive() : size) > 0;
}

void GuardedCommand::signal(int number) const {
  send_order({.kind = Order::Kind::kSignal, .signal = number});
}

void GuardedCommand::forward(const signalfd_siginfo& received) const {
  static constexpr std::array kOfTerminals{SIGINT, SIGQUIT, SIGHUP, SIGTSTP, SIGCONT, SIGWINCH};
  const int number = static_cast<int>(received.ssi_signo);
  // When a terminal is closed, only the leader of its session is told.
  const bool reaches_command = received.ssi_code == SI_KERNEL &&
                               std::ranges::count(kOfTerminals, number) > 0 &&
                               (number != SIGHUP || ::getsid(0) != ::getpid());
  if (!reaches_command) return signal(number);
  // After Ctrl-Z, the shell waits until this process stops.
  if (number == SIGTSTP) ::raise(SIGSTOP);
}

void GuardedCommand::run_until(BootClock::time_point end) const {
  send_order({.kind = Order::Kind::kRunUntil, .end = end});
}

Failure cannot_run(const Error& error) {
  return {ExitCode::kLocalFile, error.message, "does it exist, and is it in PATH?"};
}

// A failed write means that the guard has ended, so the order is not needed.
void GuardedCommand::send_order(const Order& order) const {
  static_cast<void>(::send(orders_.number(), &order, sizeof(order), MSG_NOSIGNAL));
}

}  // namespace anchor::cli
