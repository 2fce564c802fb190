#include "server/api/status_routes.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/text.h"
#include "io/monitor/backup_age.h"
#include "server/api/answer_parts.h"
#include "server/api/console_routes.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

template <typename T>
OrderedJson or_null(const std::optional<T>& value) {
  return value ? OrderedJson(*value) : OrderedJson(nullptr);
}

OrderedJson peer_json(const NodeStatus::PeerStatus& peer) {
  OrderedJson json;
  json["id"] = peer.id;
  json["address"] = peer.address;
  json["http_address"] = peer.http_address;
  json["role"] = role_name(peer.role);
  json["connected"] = peer.connected;
  json["reachable"] = peer.reachable;
  if (peer.blocked) json["blocked"] = true;
  json["round_trip_us"] = or_null(peer.round_trip_us);
  json["match_index"] = or_null(peer.match_index);
  json["last_contact_ms"] = or_null(peer.last_contact_ms);
  json["replication"] = nullptr;
  if (const auto& replication = peer.replication) {
    json["replication"] = {{"state", replication->state},
                           {"in_flight", replication->in_flight},
                           {"sent_bytes", replication->sent_bytes},
                           {"total_bytes", replication->total_bytes}};
  }
  return json;
}

OrderedJson timing_json(const monitor::Timing& timing) {
  return {{"configured_timeout_ms", timing.configured_timeout_ms},
          {"election_timeout_ms", timing.election_timeout_ms},
          {"vote_wait_ms", timing.vote_wait_ms},
          {"loop_lag_us", timing.loop_lag_us},
          {"starved", timing.starved},
          {"recent_elections", timing.recent_elections}};
}

OrderedJson requests_json(const NodeStatus::Requests& requests) {
  return {{"count", requests.count}, {"p50_us", requests.p50_us}, {"p99_us", requests.p99_us}};
}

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

std::string_view role_name(NodeStatus::Role role) {
  switch (role) {
    case NodeStatus::Role::kLeader:
      return "Leader";
    case NodeStatus::Role::kFollower:
      return "Follower";
    case NodeStatus::Role::kCandidate:
      return "Candidate";
    case NodeStatus::Role::kLearner:
      break;
  }
  return "Learner";
}

namespace {

void add_sizes(const NodeStatus& status, OrderedJson& json) {
  json["keys"] = status.keys;
  json["store_bytes"] = status.store_bytes;
  json["quota_bytes"] = status.quota_bytes;
  json["stored_bytes"] = status.stored_bytes;
  json["memory_holds_bytes"] = status.memory_holds_bytes;
}

void add_disk_care(const NodeStatus& status, OrderedJson& json) {
  if (const auto& scrub = status.scrub) {
    json["scrub"] = {{"passes", scrub->passes},
                     {"read_bytes", scrub->read_bytes},
                     {"findings", scrub->findings},
                     {"progress", or_null(scrub->progress)}};
  }
  if (status.takeover) json["takeover"] = *status.takeover;
  const NodeStatus::Repairs& repairs = status.repairs;
  if (!repairs.ongoing && !repairs.last) return;
  json["repairs"] = {{"ongoing", or_null(repairs.ongoing)},
                     {"recent", repairs.recent},
                     {"last", or_null(repairs.last)}};
  if (repairs.only_doubts) json["repairs"]["only_doubts"] = true;
}

}  // namespace

io::HttpResponse render_status(const NodeStatus& status) {
  OrderedJson json;
  json["node_id"] = status.node_id;
  json["role"] = role_name(status.role);
  json["term"] = status.term;
  json["commit_index"] = status.commit_index;
  json["applied_index"] = status.applied_index;
  json["leader_id"] = or_null(status.leader_id);
  json["leader_http_address"] = or_null(status.leader_http_address);
  if (const auto& why = status.no_leader) {
    json["no_leader"] = {{"reason", why->reason}, {"missing_votes", why->missing_votes}};
  }
  json["peers"] = OrderedJson::array();
  for (const auto& peer : status.peers) json["peers"].push_back(peer_json(peer));
  json["replication_lag"] = OrderedJson::object();
  for (const auto& [id, lag] : status.replication_lag) json["replication_lag"][id] = lag;
  json["revision"] = status.revision;
  // As text, since some JSON parsers do not hold 64-bit numbers exactly.
  json["digest"] = hex16(status.digest);
  json["state_trusted"] = status.state_trusted;
  if (status.history_contradicts) json["history_contradicts"] = true;
  json["short_of_disk"] = status.short_of_disk;
  if (status.short_of_memory) json["short_of_memory"] = true;
  if (status.write_trouble) json["write_trouble"] = *status.write_trouble;
  if (status.overloaded_by) json["overloaded_by"] = *status.overloaded_by;
  json["slow_disk"] = status.slow_disk;
  if (status.disk_stall_ms) json["disk_stall_ms"] = *status.disk_stall_ms;
  json["fsync_p99_us"] = status.fsync_p99_us;
  json["commit_p99_us"] = status.commit_p99_us;
  if (status.timing) json["timing"] = timing_json(*status.timing);
  if (status.leader_priority != 0) json["leader_priority"] = status.leader_priority;
  json["writes"] = requests_json(status.writes);
  json["reads"] = requests_json(status.reads);
  add_sizes(status, json);
  json["uptime_ms"] = status.uptime_ms;
  json["version"] = status.version;
  json["build_commit"] = status.build_commit;
  json["cluster_id"] = hex16(status.cluster_id);
  json["boot"] = status.boot;
  add_disk_care(status, json);
  if (!status.backups.empty()) json["backups"] = monitor::backups_json(status.backups);
  for (const monitor::Warning& warning : status.warnings) {
    json["warnings"].push_back(
        {{"text", warning.text}, {"next", warning.next}, {"chosen", warning.chosen}});
  }
  if (const auto& tls = status.tls) {
    json["tls"] = {{"transition", tls->transition},
                   {"plain_peers", tls->plain_peers},
                   {"plain_clients", tls->plain_clients}};
  }
  if (status.diagnosis) json["diagnosis"] = diagnosis_json(*status.diagnosis);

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
    if (std::ranges::find(kChecks, name) != kChecks.end()) continue;
    return render_error(bad_parameter("unknown check " + in_quotes(name)), ErrorStyle::kJson);
  }
  io::HttpResponse response;
  std::string lines;
  for (const HealthCheck& check : checks) {
    if (std::ranges::find(excluded, check.name) != excluded.end()) {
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
