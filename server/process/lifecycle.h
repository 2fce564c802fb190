#pragma once

#include <functional>

#include "server/options/options.h"
#include "server/process/server_log.h"
#include "server/process/service_manager.h"
#include "server/process/shutdown.h"

namespace anchor::server {

// Decides when a server reports that its start is complete, and whether its removal ends it. A
// server with etcd's command line does both as etcd does.
class Lifecycle {
 public:
  // All references must outlive this object.
  Lifecycle(const Options& options, ServiceManager& manager, Shutdown& shutdown, Log& log)
      : options_(options), manager_(manager), shutdown_(shutdown), log_(log) {}

  // Call once peers and clients can connect.
  void listening();
  // Call regularly while the server is a member. `can_serve` must disregard alarms: systemd would
  // end the server that must clear them.
  void follow_member(const std::function<bool()>& can_serve, bool removed);

 private:
  const Options& options_;
  ServiceManager& manager_;
  Shutdown& shutdown_;
  Log& log_;
};

}  // namespace anchor::server
