#include "cli/process/signal_queue.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>

#include "core/base/assert.h"

namespace anchor::cli {

sigset_t signal_set(std::span<const int> numbers) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : numbers) sigaddset(&signals, number);
  return signals;
}

sigset_t forwarded_signals() {
  sigset_t signals;
  sigfillset(&signals);
  for (const int number : {SIGCHLD, SIGTTIN, SIGTTOU}) sigdelset(&signals, number);
  return signals;
}

bool is_ignored(int signal) {
  struct sigaction action{};
  ::sigaction(signal, nullptr, &action);
  return action.sa_handler == SIG_IGN;
}

bool asks_to_end(int signal) {
  return signal == SIGINT || signal == SIGQUIT || signal == SIGTERM;
}

bool ends_by_default(int signal) {
  static constexpr std::array kOthers{SIGCHLD, SIGCONT, SIGSTOP, SIGTSTP,
                                      SIGTTIN, SIGTTOU, SIGURG,  SIGWINCH};
  return std::ranges::find(kOthers, signal) == kOthers.end();
}

SignalQueue::SignalQueue(sigset_t signals, bool loses_none)
    : signals_(signals), descriptor_(-1), loses_none_(loses_none) {
  for (int number = 1; number <= SIGRTMAX; ++number) {
    if (!loses_none && is_ignored(number)) sigdelset(&signals_, number);
  }
  pthread_sigmask(SIG_BLOCK, &signals_, &before_);
  descriptor_ = Descriptor(::signalfd(-1, &signals_, SFD_CLOEXEC));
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
  const auto size = ::read(descriptor_.number(), &info, sizeof(info));
  ANCHOR_ASSERT(size == sizeof(info));
  return info;
}

std::optional<int> SignalQueue::try_next() const {
  pollfd event{.fd = descriptor(), .events = POLLIN, .revents = 0};
  if (::poll(&event, 1, 0) <= 0) return std::nullopt;
  return static_cast<int>(next().ssi_signo);
}

std::optional<int> SignalQueue::ending_signal() const {
  while (auto number = try_next()) {
    if (ends_by_default(*number)) return number;
  }
  return std::nullopt;
}

}  // namespace anchor::cli
