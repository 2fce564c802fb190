#pragma once

#include <vector>

#include "core/base/time.h"
#include "io/serving/http_server.h"
#include "server/process/server_log.h"
#include "server/routes/routes.h"

namespace anchor::server {

// Logs slow requests with their trace ids. A line names the route and not the target, because users
// who may read the events need not have the right to see keys.
class SlowRequestLog {
 public:
  // `log` must outlive this object.
  explicit SlowRequestLog(Log& log) : log_(log) {}

  // Logs the request unless its route is slow by design. `client` is null if it has disconnected.
  void add(const io::HttpAnswered& request, Duration took, const io::HttpPeer* client);
  // Logs how many lines were left out. Call in each turn of the loop.
  void turn(Instant now);

 private:
  Log& log_;
  const std::vector<RequestKind> kinds_ = request_kinds();
  // The limit is low so that the recent events still show the cause after an hour of slow requests.
  LogLimit limit_{10, 60s};
  Instant now_{};
};

}  // namespace anchor::server
