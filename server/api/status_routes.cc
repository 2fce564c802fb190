#include "server/api/status_routes.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/text.h"
#include "server/api/answer_parts.h"
#include "server/api/console_routes.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

// Splits a list such as "a,b" into its parts.
std::vector<std::string> split_names(std::string_view list) {
  std::vector<std::string> names;
  while (!list.empty()) {
    const std::size_t size = std::min(list.find(','), list.size());
    names.emplace_back(list.substr(0, size));
    list.remove_prefix(std::min(size + 1, list.size()));
  }
  return names;
}

}  // namespace

std::expected<HealthRequest, ApiError> parse_health(const io::HttpRequest& /*request*/,
                                                    const HttpTarget& target) {
  HealthRequest parsed;
  if (target.path == "/livez") parsed.kind = HealthRequest::Kind::kLive;
  if (!target.parameters.empty()) parsed.excluded = split_names(target.parameters[0].value);
  return parsed;
}

io::HttpResponse render_status(const monitor::Status& status,
                               const std::optional<monitor::Diagnosis>& diagnosis) {
  io::Json json = monitor::status_json(status);
  if (diagnosis) json["diagnosis"] = diagnosis_json(*diagnosis);
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

// All checks, including those that a server has only in a cluster.
constexpr std::array<std::string_view, 7> kChecks{"loop",   "leader", "log",     "storage",
                                                  "member", "state",  "shutdown"};

io::HttpResponse render_health(const std::vector<HealthCheck>& checks,
                               const std::vector<std::string>& excluded, raft::ClusterId cluster) {
  for (const std::string& name : excluded) {
    if (std::ranges::contains(kChecks, name)) continue;
    return render_error(bad_parameter("unknown check " + in_quotes(name)), ErrorStyle::kJson);
  }
  io::HttpResponse response;
  std::string lines;
  for (const HealthCheck& check : checks) {
    if (std::ranges::contains(excluded, check.name)) {
      lines += "[+]" + check.name + " excluded\n";
    } else if (check.failure) {
      lines += "[-]" + check.name + " " + *check.failure + "\n";
      if (!check.bearable) response.status = 503;
    } else {
      lines += "[+]" + check.name + " ok\n";
    }
  }
  if (cluster != raft::ClusterId()) lines += "[+]cluster " + hex16(cluster.value()) + "\n";
  response.add_header("Content-Type", "text/plain; charset=utf-8");
  response.add_header("Cache-Control", "no-store");
  response.body = std::move(lines);
  return response;
}

io::HttpResponse render_metrics(const Metrics& metrics) {
  io::HttpResponse response;
  response.add_header("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  response.add_header("Cache-Control", "no-store");
  response.body = metrics.text();
  return response;
}

}  // namespace anchor::server
