#include "cli/process/guard.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/process/signal_queue.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

struct Descendant {
  pid_t pid;
  Descriptor process;
};

void add_descendants(pid_t pid, std::vector<Descendant>& found) {
  std::error_code gone;
  for (std::filesystem::directory_iterator task("/proc/" + std::to_string(pid) + "/task", gone),
       end;
       !gone && task != end; task.increment(gone)) {
    std::ifstream children(task->path() / "children");
    for (pid_t child = 0; children >> child;) {
      Descriptor process = open_process(child);
      if (process.number() >= 0) found.push_back({child, std::move(process)});
      add_descendants(child, found);
    }
  }
}

// Returns whether /proc exists, and is that of this process's PID namespace.
bool proc_lists_this_process() {
  std::error_code missing;
  return std::filesystem::read_symlink("/proc/self", missing) == std::to_string(::getpid());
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

// Runs the witness. It sends the number of each signal that it gets, and answers a message with a
// zero.
[[noreturn]] void witness_signals(const SignalQueue& signals, int guard) {
  ::prctl(PR_SET_NAME, "witness");
  std::array<pollfd, 2> events{{{.fd = guard, .events = POLLIN, .revents = 0},
                                {.fd = signals.descriptor(), .events = POLLIN, .revents = 0}}};
  const auto tell = [&](int number) { ::send(guard, &number, sizeof(number), MSG_NOSIGNAL); };
  while (true) {
    if (::poll(events.data(), events.size(), -1) < 0) continue;
    for (const signalfd_siginfo& signal : signals.take()) {
      if (static_cast<pid_t>(signal.ssi_pid) != ::getppid())
        tell(static_cast<int>(signal.ssi_signo));
    }
    if (events[0].revents == 0) continue;
    if (char question = 0; ::read(guard, &question, sizeof(question)) <= 0) ::_exit(0);
    tell(0);
  }
}

// Orphaned descendants of the command become children of the guard, so that it finds all of them.
class Guard {
 public:
  // The signals must outlive this object.
  Guard(pid_t command, GuardTimes times, int link, const SignalQueue& signals)
      : command_(command), grace_(times.grace), link_(link), signals_(signals), end_(times.end) {}

  // Runs until the command has ended and, if they must end too, its descendants.
  void run() {
    leave_group();
    while (true) {
      take_signals();
      while (take_sighting()) {
      }
      while (take_order()) {
      }
      const bool has_children = reap();
      if (code_ && (!has_children || !is_ending())) break;
      if (!code_ && !is_ending() && BootClock::now() >= end_ - grace_) {
        is_out_of_time_ = true;
        ask_all_to_end();
      }
      if (is_ending() && BootClock::now() >= next_deadline()) {
        kill_all();
        break;
      }
      wait_for({link_, signals_.descriptor(), witness_link_.number()}, next_deadline());
    }
    const GuardReport last{is_out_of_time_ ? Report::kOutOfTime : Report::kEnded,
                           code_.value_or(128 + SIGKILL)};
    wake_parent();
    ::send(link_, &last, sizeof(last), MSG_NOSIGNAL);
  }

 private:
  using Report = GuardReport::Kind;

  // --- Signals ----------------------------------------------------------------------------------

  // Leaves the witness in the process group. If that cannot be started, the guard stays instead.
  void leave_group() {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends.data()) != 0) return;
    witness_link_ = Descriptor(ends[0]);
    const Descriptor other_end(ends[1]);
    witness_ = ::_Fork();
    if (witness_ < 0) return;
    if (witness_ == 0) {
      ::close(link_);
      witness_link_ = Descriptor(-1);
      witness_signals(signals_, other_end.number());
    }
    ::setsid();
    take_signals();
    is_in_group_ = false;
  }

  void take_signals() {
    for (const signalfd_siginfo& signal : signals_.take()) {
      const auto number = static_cast<int>(signal.ssi_signo);
      if (number == SIGCHLD && signal.ssi_code > 0) continue;
      note_signal(Report::kGuardGot, number);
      if (is_in_group_) note_signal(Report::kWitnessGot, number);
    }
  }

  // Takes a message of the witness, if there is one.
  bool take_sighting() {
    int number = 0;
    const ssize_t size = ::recv(witness_link_.number(), &number, sizeof(number), MSG_DONTWAIT);
    if (size == 0) witness_link_ = Descriptor(-1);
    if (size <= 0) return false;
    if (number == 0) --unanswered_;
    if (number != 0) note_signal(Report::kWitnessGot, number);
    return true;
  }

  // Takes all signals that have reached the guard or the witness.
  void catch_up() {
    const auto end = std::min(BootClock::now() + 1s, next_deadline());
    if (::send(witness_link_.number(), "?", 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1) ++unanswered_;
    while (unanswered_ > 0 && witness_link_.number() >= 0 && BootClock::now() < end) {
      if (!take_sighting()) wait_for({witness_link_.number()}, end);
    }
    take_signals();
  }

  void note_signal(Report who, int number) {
    report(who, number);
    if (std::ranges::count(kEndingSignals, number) > 0 && !was_ignored_at_start(number))
      was_asked_to_end_ = true;
    if (number != SIGTERM) return;
    for (const Descendant& each : descendants()) {
      if (who == Report::kGuardGot || ::getpgid(each.pid) == group_) terminated_.insert(each.pid);
    }
  }

  void signal_command(int number, bool with_its_group) {
    if (code_) return;
    const pid_t group = ::getpgid(command_);
    // In anchorctl's place, the command would lead the group, and so could not have left it.
    if (with_its_group && (group == group_ || group_ != parent_)) return;
    ::kill(with_its_group && group > 1 ? -group : command_, number);
    was_asked_to_end_ |= asks_to_end(number) && !was_ignored_at_start(number);
    if (number != SIGTERM) return;
    for (const Descendant& each : descendants()) {
      if (each.pid == command_ || (with_its_group && ::getpgid(each.pid) == group))
        terminated_.insert(each.pid);
    }
  }

  // --- The link to anchorctl --------------------------------------------------------------------

  // Never waits, because anchorctl may be stopped.
  void report(Report kind, int number = 0) const {
    const GuardReport message{kind, number};
    ::send(link_, &message, sizeof(message), MSG_NOSIGNAL | MSG_DONTWAIT);
  }

  // Carries out an order, if there is one.
  bool take_order() {
    if (link_ < 0) return false;
    GuardOrder order{};
    const ssize_t size = ::recv(link_, &order, sizeof(order), MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN) return false;
    if (size <= 0) {
      link_ = -1;
      catch_up();
      ask_all_to_end();
    } else if (order.kind == GuardOrder::Kind::kRunUntil) {
      end_ = is_out_of_time_ ? std::min(end_, order.end) : order.end;
    } else if (order.kind == GuardOrder::Kind::kCatchUp) {
      catch_up();
      report(Report::kCaughtUp);
    } else {
      signal_command(order.signal, order.kind == GuardOrder::Kind::kGroupSignal);
    }
    return true;
  }

  void wake_parent() {
    if (!std::exchange(is_stopped_, false)) return;
    report(Report::kContinued);
    if (::getppid() == parent_) ::kill(parent_, SIGCONT);
  }

  // --- The end of processes ---------------------------------------------------------------------

  // Takes the changes of all children. Returns whether any child is left.
  bool reap() {
    while (true) {
      int status = 0;
      const pid_t pid = ::waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED);
      if (pid <= 0) return pid == 0;
      if (pid == command_ && !code_) command_has_changed(status);
      if (pid != witness_ || WIFCONTINUED(status)) continue;
      if (WIFSTOPPED(status)) ::kill(witness_, SIGCONT);
      if (!WIFSTOPPED(status)) witness_ = -1;
    }
  }

  void command_has_changed(int status) {
    if (WIFSTOPPED(status)) {
      is_stopped_ = true;
      return report(Report::kStopped, WSTOPSIG(status));
    }
    wake_parent();
    if (WIFCONTINUED(status)) return;
    code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    catch_up();
    if (const pid_t witness = std::exchange(witness_, -1); witness > 0) {
      witness_link_ = Descriptor(-1);
      ::kill(witness, SIGKILL);
      ::waitpid(witness, nullptr, 0);
    }
    if (WIFSIGNALED(status) || was_asked_to_end_) ask_all_to_end();
  }

  // Returns the command and its descendants; only the command if /proc does not list them.
  std::vector<Descendant> descendants() const {
    std::vector<Descendant> found;
    if (proc_lists_this_process()) add_descendants(::getpid(), found);
    std::erase_if(found, [&](const Descendant& each) { return each.pid == witness_; });
    if (found.empty() && !code_) found.push_back({command_, open_process(command_)});
    return found;
  }

  // Starts the grace time. Many programs take a second SIGTERM as the order to drop their work.
  void ask_all_to_end() {
    if (is_ending()) return;
    grace_ends_ = BootClock::now() + grace_;
    if (BootClock::now() >= next_deadline()) return;
    for (const Descendant& each : descendants()) {
      if (!terminated_.contains(each.pid)) send_signal(each.process, SIGTERM);
      // A stopped process does not handle signals until it continues.
      send_signal(each.process, SIGCONT);
    }
  }

  void kill_all() {
    if (witness_ > 0) ::kill(witness_, SIGKILL);
    for (auto left = descendants(); !left.empty(); left = descendants()) {
      for (const Descendant& each : left) send_signal(each.process, SIGKILL);
      const pid_t pid = ::waitpid(-1, nullptr, 0);
      if (pid == witness_) witness_ = -1;
      if (pid == command_ && !code_) code_ = 128 + SIGKILL;
    }
    if (witness_ > 0) ::waitpid(witness_, nullptr, 0);
  }

  bool is_ending() const { return grace_ends_.has_value(); }
  // Returns when to send SIGTERM or, after that, SIGKILL.
  BootClock::time_point next_deadline() const {
    return grace_ends_ ? std::min(end_, *grace_ends_) : end_ - grace_;
  }

  void wait_for(std::initializer_list<int> descriptors, BootClock::time_point end) {
    timer_.set(end);
    std::vector<pollfd> events{{.fd = timer_.descriptor(), .events = POLLIN, .revents = 0}};
    for (const int each : descriptors)
      events.push_back({.fd = each, .events = POLLIN, .revents = 0});
    ::poll(events.data(), events.size(), -1);
  }

  const pid_t parent_ = ::getppid();
  const pid_t group_ = ::getpgrp();  // of anchorctl
  const pid_t command_;
  const Duration grace_;
  int link_;  // negative after anchorctl has ended
  const SignalQueue& signals_;
  BootTimer timer_;

  pid_t witness_ = -1;
  Descriptor witness_link_{-1};
  int unanswered_ = 0;  // questions to the witness
  bool is_in_group_ = true;

  std::optional<int> code_;  // of the command, when it has ended
  bool is_stopped_ = false;
  bool was_asked_to_end_ = false;
  std::set<pid_t> terminated_;  // the processes that have got SIGTERM
  BootClock::time_point end_;
  std::optional<BootClock::time_point> grace_ends_;
  bool is_out_of_time_ = false;
};

}  // namespace

void become_guard(ChildOptions options, GuardTimes times, int link, Descriptor started) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  // Renamed so that a signal for all processes with this program's name or arguments reaches only
  // anchorctl.
  ::prctl(PR_SET_NAME, "guard");
  std::ifstream arguments("/proc/self/cmdline");
  std::fill_n(program_invocation_name, std::distance(std::istreambuf_iterator(arguments), {}),
              '\0');
  arguments.close();
  close_private_descriptors({link, started.number(), options.output.value_or(-1)});
  std::signal(SIGCHLD, SIG_DFL);
  const SignalQueue signals(all_signals(), /*loses_none=*/true);
  options.is_wrapped = true;
  // The command has not got these signals, so anchorctl must pass them on.
  signals.take();
  const auto command = ChildProcess::start(options);
  if (!command) {
    const std::string& message = command.error().message;
    static_cast<void>(!::write(started.number(), message.data(), message.size()));
    ::_exit(1);
  }
  started = Descriptor(-1);
  Guard(command->id(), times, link, signals).run();
  ::_exit(0);
}

}  // namespace anchor::cli
