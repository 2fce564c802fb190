#pragma once

#include <string>

#include "core/base/time.h"

namespace anchor::server {

// Tells systemd how the server is doing; see sd_notify(3). Does nothing without NOTIFY_SOCKET.
class ServiceManager {
 public:
  ServiceManager();

  // Call after recovery, without waiting for a leader: servers that are started one after another
  // would wait for each other. Also call after a reload.
  static void ready();
  static void reloading();
  static void stopping();

  // Feeds the watchdog, and sets the line that `systemctl status` shows. Call on the main loop,
  // several times a second.
  void alive(Instant now, const std::string& status);

 private:
  Duration watchdog_timeout_{};  // zero if there is no watchdog
  Instant next_feeding_{};
  std::string status_;
};

}  // namespace anchor::server
