#pragma once

#include <functional>
#include <string>

#include "core/base/time.h"

namespace anchor::server {

// Tells systemd how the server is doing; see sd_notify(3). Does nothing without NOTIFY_SOCKET.
class ServiceManager {
 public:
  ServiceManager();

  // Reports that the start is complete. Only the first call counts.
  void ready();
  bool is_ready() const { return is_ready_; }
  // Calls `reload`, and reports that unless the start is incomplete.
  void report_reload(const std::function<void()>& reload) const;
  static void stopping();

  // Feeds the watchdog, and sets the line that `systemctl status` shows. Call on the main loop,
  // several times a second.
  void alive(Instant now, const std::string& status);

 private:
  Duration watchdog_timeout_{};  // zero if there is no watchdog
  Instant next_feeding_{};
  std::string status_;
  bool is_ready_ = false;
};

}  // namespace anchor::server
