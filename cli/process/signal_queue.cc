#include "cli/process/signal_queue.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>

#include "core/base/assert.h"

namespace anchor::cli {
namespace {

bool is_ignored(int signal) {
  struct sigaction action{};
  ::sigaction(signal, nullptr, &action);
  return action.sa_handler == SIG_IGN;
}

struct SignalState {
  SignalState() noexcept {
    ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    sigemptyset(&ignored);
    for (int number = 1; number < NSIG; ++number) {
      if (is_ignored(number)) sigaddset(&ignored, number);
    }
  }

  sigset_t blocked{};
  sigset_t ignored{};
};
// Read before main(), which changes how some signals are handled.
const SignalState kSignalsAtStart;

}  // namespace

sigset_t signal_set(std::span<const int> numbers) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : numbers) sigaddset(&signals, number);
  return signals;
}

sigset_t all_signals() {
  sigset_t signals;
  sigfillset(&signals);
  return signals;
}

void let_pending_act(const sigset_t& signals) {
  ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

bool was_ignored_at_start(int signal) {
  return sigismember(&kSignalsAtStart.ignored, signal) == 1;
}

void restore_signals_of_start() {
  for (int number = 1; number < NSIG; ++number)
    std::signal(number, was_ignored_at_start(number) ? SIG_IGN : SIG_DFL);
  ::sigprocmask(SIG_SETMASK, &kSignalsAtStart.blocked, nullptr);
}

bool asks_to_end(int signal) {
  return signal == SIGINT || signal == SIGQUIT || signal == SIGTERM;
}

bool ends_by_default(int signal) {
  static constexpr std::array kOthers{SIGCHLD, SIGCONT, SIGSTOP, SIGTSTP,
                                      SIGTTIN, SIGTTOU, SIGURG,  SIGWINCH};
  return !std::ranges::contains(kOthers, signal);
}

SignalQueue::SignalQueue(sigset_t signals, bool loses_none)
    : signals_(signals), descriptor_(-1), loses_none_(loses_none) {
  for (int number = 1; number <= SIGRTMAX; ++number) {
    if (!loses_none && is_ignored(number)) sigdelset(&signals_, number);
  }
  pthread_sigmask(SIG_BLOCK, &signals_, &before_);
  descriptor_ = Descriptor(::signalfd(-1, &signals_, SFD_CLOEXEC | SFD_NONBLOCK));
  ANCHOR_ASSERT(descriptor_.number() >= 0);
}

SignalQueue::~SignalQueue() {
  // Drop signals that are still queued: they were meant for work that has ended.
  constexpr timespec kNow{};
  while (!loses_none_ && ::sigtimedwait(&signals_, nullptr, &kNow) > 0) {
  }
  pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

signalfd_siginfo SignalQueue::next() const {
  signalfd_siginfo info{};
  pollfd event{.fd = descriptor(), .events = POLLIN, .revents = 0};
  while (::read(descriptor(), &info, sizeof(info)) != sizeof(info)) ::poll(&event, 1, -1);
  return info;
}

std::optional<int> SignalQueue::try_next() const {
  signalfd_siginfo info{};
  if (::read(descriptor(), &info, sizeof(info)) != sizeof(info)) return std::nullopt;
  return static_cast<int>(info.ssi_signo);
}

std::optional<int> SignalQueue::ending_signal() const {
  while (auto number = try_next()) {
    if (ends_by_default(*number)) return number;
  }
  return std::nullopt;
}

std::vector<signalfd_siginfo> SignalQueue::take() const {
  std::vector<signalfd_siginfo> signals;
  signalfd_siginfo info{};
  while (::read(descriptor(), &info, sizeof(info)) == sizeof(info)) signals.push_back(info);
  return signals;
}

}  // namespace anchor::cli
