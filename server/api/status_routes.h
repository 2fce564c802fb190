#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "io/http/http_message.h"
#include "server/node/node_status.h"
#include "server/process/metrics.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /status.
struct StatusRequest {};

// `diagnosis` is nullopt unless the server is a member.
io::HttpResponse render_status(const monitor::Status& status,
                               const std::optional<monitor::Diagnosis>& diagnosis = {});

// GET /metrics.
struct MetricsRequest {
  bool with_etcd_series = false;
};
io::HttpResponse render_metrics(const Metrics& metrics);

// GET /livez and /readyz.
struct HealthRequest {
  enum class Kind : std::uint8_t { kLive, kReady };
  Kind kind = Kind::kReady;
  std::vector<std::string> excluded{};  // names of checks
};

std::expected<HealthRequest, ApiError> parse_health(const io::HttpRequest& request,
                                                    const HttpTarget& target);

// Returns 503 if a check fails that is neither bearable nor in `excluded`, and 400 if `excluded`
// names an unknown check. A last line shows `cluster` unless it is zero.
io::HttpResponse render_health(const std::vector<HealthCheck>& checks,
                               const std::vector<std::string>& excluded,
                               raft::ClusterId cluster = {});

}  // namespace anchor::server
