#include "server/process/stop_limit.h"

#include <poll.h>
#include <unistd.h>

#include <csignal>
#include <string_view>
#include <tuple>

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
  ::_exit(kExitFailed);
}

}  // namespace

void limit_stop() {
  std::signal(SIGALRM, end_overdue_stop);
  ::alarm(static_cast<unsigned>(kLongestStop.count()));
}

}  // namespace anchor::server
