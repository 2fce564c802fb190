#include "server/process/stop_limit.h"

#include <poll.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <string_view>
#include <tuple>
#include <utility>

#include "io/system/last_word.h"
#include "server/process/exit_codes.h"

namespace anchor::server {
namespace {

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
