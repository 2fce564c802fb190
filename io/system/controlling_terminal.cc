#include "io/system/controlling_terminal.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

namespace anchor::io {

std::optional<bool> has_controlling_terminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0) {
    ::close(terminal);
    return true;
  }
  if (errno == ENXIO || errno == EIO) return false;
  return std::nullopt;
}

}  // namespace anchor::io
