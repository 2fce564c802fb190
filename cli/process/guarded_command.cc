#include "cli/process/guarded_command.h"

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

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
  auto link = TRY(make_connection());
  auto started = TRY(make_connection());
  const pid_t pid = ::fork();
  if (pid < 0) return std::unexpected(io::system_error("cannot start a process", errno));
  if (pid == 0) {
    link.second = Descriptor(-1);
    become_guard(options, {grace, end}, link.first.number(), std::move(started.second));
  }
  GuardedCommand command(pid, std::move(link.second));
  link.first = Descriptor(-1);
  started.second = Descriptor(-1);
  std::array<char, 1024> reason{};
  ssize_t size = 0;
  while ((size = ::read(started.first.number(), reason.data(), reason.size())) < 0) {
    ANCHOR_ASSERT(errno == EINTR);
  }
  if (size == 0) return command;
  command.next();
  return failure(std::string(reason.data(), static_cast<std::size_t>(size)));
}

// A failed write means that the guard has ended, so the order is not needed.
void GuardedCommand::send(const GuardOrder& order) const {
  ::send(link_.number(), &order, sizeof(order), MSG_NOSIGNAL);
}

GuardReport GuardedCommand::next() const {
  GuardReport report{.kind = GuardReport::Kind::kKilled};
  // If the guard has left an order unread, Linux reports that before the guard's messages.
  while (::read(link_.number(), &report, sizeof(report)) < 0)
    ANCHOR_ASSERT(errno == EINTR || errno == ECONNRESET);
  while (report.is_last() && ::waitpid(guard_, nullptr, 0) < 0 && errno == EINTR) {
  }
  return report;
}

Failure cannot_run(const Error& error) {
  return {ExitCode::kLocalFile, error.message, "does it exist, and is it in PATH?"};
}

}  // namespace anchor::cli
