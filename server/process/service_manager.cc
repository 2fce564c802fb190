#include "server/process/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <uv.h>

#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "core/base/text.h"

namespace anchor::server {
namespace {

std::string_view variable_of_systemd(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Sends one datagram. The protocol is stable, and with libsystemd anchor would not build on systems
// without systemd. A failure is ignored: systemd acts on a message that it misses.
void notify_systemd(const std::string& message) {
  const std::string_view path = variable_of_systemd("NOTIFY_SOCKET");
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const bool is_abstract = path.starts_with('@');
  if ((!is_abstract && !path.starts_with('/')) || path.size() > sizeof(address.sun_path)) return;
  path.copy(address.sun_path, path.size());
  if (is_abstract) address.sun_path[0] = '\0';
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return;
  ::sendto(socket, message.data(), message.size(), MSG_NOSIGNAL,
           reinterpret_cast<const sockaddr*>(&address),
           static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size()));
  ::close(socket);
}

}  // namespace

ServiceManager::ServiceManager() {
  const std::string_view watched = variable_of_systemd("WATCHDOG_PID");
  if (!watched.empty() && watched != std::to_string(::getpid())) return;
  if (const auto timeout_us = parse_number(variable_of_systemd("WATCHDOG_USEC")))
    watchdog_timeout_ = Duration(*timeout_us);
}

void ServiceManager::ready() {
  if (!std::exchange(is_ready_, true)) notify_systemd("READY=1");
}

void ServiceManager::report_reload(const std::function<void()>& reload) const {
  if (!is_ready_) return reload();
  notify_systemd("RELOADING=1\nMONOTONIC_USEC=" + std::to_string(uv_hrtime() / 1000));
  reload();
  notify_systemd("READY=1");
}

void ServiceManager::stopping() {
  notify_systemd("STOPPING=1");
}

void ServiceManager::alive(Instant now, const std::string& status) {
  if (watchdog_timeout_ > Duration() && now >= next_feeding_) {
    next_feeding_ = now + watchdog_timeout_ / 4;
    notify_systemd("WATCHDOG=1");
  }
  if (status == status_) return;
  status_ = status;
  // The text has parts from peers, and a second line would be another message.
  notify_systemd("STATUS=" + status.substr(0, status.find('\n')));
}

}  // namespace anchor::server
