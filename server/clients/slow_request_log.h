#pragma once

#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/serving/http_server.h"
#include "server/node/call_costs.h"
#include "server/process/server_log.h"
#include "server/routes/routes.h"

namespace anchor::server {

// Logs slow requests with their trace ids. The events have neither the target nor the prefix,
// because users who may read them need not have the right to see keys.
class SlowRequestLog {
 public:
  struct Details {
    std::string user;
    CallCosts::Cost cost;
    Duration worked;  // an estimate
    CallCosts::Waits waits;
  };

  // `log` must outlive this object.
  explicit SlowRequestLog(Log& log) : log_(log) {}

  // Logs the request unless its route is slow by design. `client` is null if it has disconnected.
  void add(const io::HttpAnswered& request, Duration took, const io::HttpPeer* client,
           const Details& details = {});
  // Logs how many lines were left out. Call in each turn of the loop.
  void turn(Instant now);

 private:
  Log& log_;
  const std::vector<RequestKind> kinds_ = request_kinds();
  // The limit is low so that the recent events still show the cause after an hour of slow requests.
  LogLimit limit_{10, 60s};
  // Costly requests have their own, so that those which wait for them cannot crowd them out.
  LogLimit costly_limit_{10, 60s};
  Instant now_{};
};

}  // namespace anchor::server
