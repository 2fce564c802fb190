#include "server/process/service_manager.h"

#include <systemd/sd-daemon.h>
#include <uv.h>

#include <cstdint>
#include <utility>

namespace anchor::server {
namespace {

// A failure is ignored: systemd acts on a message that it misses.
void notify_systemd(const std::string& message) {
  ::sd_notify(0, message.c_str());
}

}  // namespace

ServiceManager::ServiceManager() {
  std::uint64_t timeout_us = 0;
  if (::sd_watchdog_enabled(0, &timeout_us) > 0) watchdog_timeout_ = Duration(timeout_us);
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
