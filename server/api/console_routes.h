#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <string>

#include "io/diagnosis/health/display.h"
#include "io/diagnosis/health/verdict.h"
#include "io/text/json_fields.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /console and /console/{file}.
struct ConsoleRequest {
  std::string path{};
};
std::expected<ConsoleRequest, ApiError> parse_console_request(const io::HttpRequest& request,
                                                              const HttpTarget& target);
io::HttpResponse render_console(const ConsoleRequest& request);

// Returns whether a person has opened the server's bare address in a browser. Programs that ask for
// "/" keep their 404.
bool is_browser_at_root(const io::HttpRequest& request);
io::HttpResponse redirect_to_console();

// GET /cluster: all that the console shows, except keys.
struct ClusterRequest {
  std::uint64_t events_after = 0;
};
std::expected<ClusterRequest, ApiError> parse_cluster_request(const io::HttpRequest& request,
                                                              const HttpTarget& target);

// A point of the console's charts.
struct ChartSample {
  Instant at;
  monitor::Traffic writes;
  monitor::Traffic reads;
  std::map<std::string, std::uint64_t> match_lag{};  // by follower
};

// Requires: the cluster has the status of its observer.
io::HttpResponse render_cluster(const ClusterRequest& request, const monitor::Cluster& cluster,
                                const std::deque<ChartSample>& history, monitor::Moment moment);

// Returns the fields that /status and /cluster share.
io::Json diagnosis_json(const monitor::Diagnosis& diagnosis);

}  // namespace anchor::server
