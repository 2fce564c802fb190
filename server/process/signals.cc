#include "server/process/signals.h"

#include <poll.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <string_view>
#include <tuple>
#include <utility>

#include "io/system/controlling_terminal.h"
#include "io/system/last_word.h"
#include "server/process/exit_codes.h"
#include "server/process/service_manager.h"

namespace anchor::server {
namespace {

// Maximum time between SIGHUP from a terminal and the end of that terminal.
constexpr Duration kTerminalCloses = 500ms;

void mask_hangups(int how) {
  sigset_t hangup{};
  ::sigemptyset(&hangup);
  ::sigaddset(&hangup, SIGHUP);
  ::pthread_sigmask(how, &hangup, nullptr);
}

// Writes nothing that could block.
void end_overdue_stop(int /*signal*/) {
  constexpr std::string_view kMessage =
      "anchor: the stop did not finish in time, so the server exits now. No acknowledged write is "
      "lost; check whether the disk has stalled\n";
  pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&output, 1, 0) == 1)
    std::ignore = ::write(STDERR_FILENO, kMessage.data(), kMessage.size());
  io::leave_last_word({.code = kExitFailed});
  ::_exit(kExitFailed);
}

std::atomic<bool> stop_has_begun = false;
// The handler of the loop, which is the same for each signal.
std::atomic<void (*)(int)> loops_handler = nullptr;

void limit_stop_and_tell_loop(int signal) {
  limit_stop();
  loops_handler.load()(signal);
}

}  // namespace

bool ends_with_terminal() {
  struct sigaction hangup{};
  ::sigaction(SIGHUP, nullptr, &hangup);
  return hangup.sa_handler != SIG_IGN && io::has_controlling_terminal() == true;
}

void end_on_stop_signals(EarlyEnd end) {
  for (const int signal : {SIGTERM, SIGINT}) {
    if (end == EarlyEnd::kStopped) {
      std::signal(signal, [](int) { ::_exit(0); });
    } else {
      std::signal(signal, [](int number) { ::_exit(128 + number); });
    }
  }
}

void hold_back_hangups() {
  mask_hangups(SIG_BLOCK);
}

void explain_failed_reads() {
  struct sigaction action{};
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  action.sa_handler = [](int signal) {
    for (const std::string_view part : {"anchor: cannot read raft.db", kUnreadableAdvice, "\n"}) {
      if (::write(STDERR_FILENO, part.data(), part.size()) < 0) break;
    }
    io::leave_last_word({.code = signal, .is_signal = true});
    static_cast<void>(::raise(signal));
  };
  ::sigaction(SIGBUS, &action, nullptr);
}

Signals::Signals(uv_loop_t* loop, bool ends_with_terminal, Log& log, Handlers handlers)
    : ends_with_terminal_(ends_with_terminal),
      log_(log),
      handlers_(std::move(handlers)),
      terminate_(loop, SIGTERM, [this] { on_terminate(SIGTERM); }),
      interrupt_(loop, SIGINT, [this] { on_terminate(SIGINT); }),
      hangup_(loop, SIGHUP, [this] { on_hangup(); }),
      after_hangup_(loop, [this] { end_or_reload(); }) {
  limit_stop_from(SIGTERM);
  limit_stop_from(SIGINT);
  std::signal(SIGPIPE, SIG_IGN);
  // A write beyond the limit on file sizes then fails like any other write.
  std::signal(SIGXFSZ, SIG_IGN);
  // If a SIGHUP arrived while the data was read, it is delivered now.
  mask_hangups(SIG_UNBLOCK);
}

void Signals::on_terminate(int signal) {
  if (shuts_down_) {
    log_.warn("stopped immediately by a second signal");
    log_.exit(128 + signal);
  }
  log_.info("shutting down");
  shut_down();
}

// A terminal that closes sends more than one SIGHUP.
void Signals::on_hangup() {
  if (!shuts_down_) after_hangup_.start(ends_with_terminal_ ? kTerminalCloses : Duration());
}

void Signals::end_or_reload() {
  if (ends_with_terminal_ && io::has_controlling_terminal() == false) {
    log_.info("shutting down: the terminal of this server has closed");
    return shut_down();
  }
  handlers_.reload();
}

void Signals::shut_down() {
  shuts_down_ = true;
  after_hangup_.stop();
  ServiceManager::stopping();
  handlers_.shut_down();
}

void limit_stop() {
  if (stop_has_begun.exchange(true)) return;
  std::signal(SIGALRM, end_overdue_stop);
  ::alarm(static_cast<unsigned>(kLongestStop.count()));
}

bool is_stop_limited() {
  return stop_has_begun;
}

void limit_stop_from(int signal) {
  struct sigaction action{};
  ::sigaction(signal, nullptr, &action);
  loops_handler = std::exchange(action.sa_handler, limit_stop_and_tell_loop);
  ::sigaction(signal, &action, nullptr);
}

}  // namespace anchor::server
