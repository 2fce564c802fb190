#include "server/api/console_routes.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <span>

#include "core/base/text.h"
#include "server/api/answer_parts.h"
#include "server/console/console_files.h"

namespace anchor::server {
namespace {

// The page may load only this server's files, and no text can become markup or code.
constexpr std::string_view kContentSecurityPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

const char* tone_name(monitor::Tone tone) {
  constexpr std::array kNames{"plain", "good", "warning", "bad", "accent"};
  return kNames.at(static_cast<std::size_t>(tone));
}

io::Json findings_json(const std::vector<monitor::Finding>& findings) {
  io::Json list = io::Json::array();
  for (const monitor::Finding& finding : findings) {
    list.push_back({{"tone", tone_name(finding.tone)},
                    {"text", finding.text},
                    {"next", finding.next_on_screen()}});
  }
  return list;
}

io::Json null_if_empty(const std::string& text) {
  return text.empty() ? io::Json() : io::Json(text);
}

io::Json replication_json(const monitor::Cluster& cluster, const monitor::Node& node) {
  const monitor::Node* leader = cluster.leader();
  const monitor::Peer* peer = leader == nullptr ? nullptr : leader->status->peer(node.id);
  if (peer == nullptr || leader == &node) return nullptr;
  const auto [state, progress, snapshot] = monitor::replication_row(*leader, *peer);
  return {{"state", state.text},
          {"tone", tone_name(state.tone)},
          {"progress", progress},
          {"text", snapshot}};
}

io::Json nodes_json(const monitor::Cluster& cluster, Instant now) {
  std::map<std::string, const monitor::Node*> by_id;
  for (const monitor::Node& node : cluster.nodes()) by_id[node.id] = &node;
  io::Json nodes = io::Json::array();
  for (const auto& [id, node] : by_id) {
    io::Json cells = io::Json::array();
    for (const auto& [text, tone] : monitor::row_of(cluster, *node, now)) {
      const bool outdated = !node->answers() && tone == monitor::Tone::kPlain && !cells.empty();
      cells.push_back({{"text", text}, {"tone", outdated ? "faint" : tone_name(tone)}});
    }
    nodes.push_back(
        {{"id", id},
         {"role", monitor::role_of(cluster, *node)},
         {"problem", null_if_empty(node->problem.empty() ? node->not_ready : node->problem)},
         {"cells", std::move(cells)},
         {"replication", replication_json(cluster, *node)}});
  }
  return nodes;
}

io::Json sample_json(const ChartSample& sample, Instant now) {
  const auto rate = [](const monitor::Traffic& traffic) {
    return traffic.per_second ? io::Json(std::round(*traffic.per_second * 10) / 10) : io::Json();
  };
  // Without writes, the percentiles are those of an earlier time.
  const auto latency = [&](std::uint64_t us) {
    return sample.writes.per_second > 0 ? io::Json(us) : io::Json();
  };
  return {{"age_ms", (now - sample.at) / 1ms},
          {"writes_per_second", rate(sample.writes)},
          {"reads_per_second", rate(sample.reads)},
          {"write_p50_us", latency(sample.writes.p50_us)},
          {"write_p99_us", latency(sample.writes.p99_us)},
          {"match_lag", sample.match_lag}};
}

io::Json event_json(const monitor::Event& event) {
  return {{"serial", event.serial}, {"time", event.time},       {"level", event.level},
          {"node", event.node},     {"message", event.message}, {"fields", event.fields}};
}

io::Json merged_events_json(const std::vector<monitor::Event>& events, std::uint64_t after) {
  constexpr std::size_t kMostShown = 200;
  io::Json list = io::Json::array();
  for (const monitor::Event& event : std::span(events).last(std::min(events.size(), kMostShown))) {
    if (event.serial > after) list.push_back(event_json(event));
  }
  return list;
}

// Returns the newest warnings and errors, however many routine events have followed them.
io::Json warnings_json(const std::vector<monitor::Event>& events, std::uint64_t after) {
  constexpr std::size_t kMostShown = 100;
  std::vector<const monitor::Event*> warnings;
  for (const monitor::Event& event : events) {
    if (event.level == "warn" || event.level == "error") warnings.push_back(&event);
  }
  io::Json list = io::Json::array();
  for (const auto* event : std::span(warnings).last(std::min(warnings.size(), kMostShown))) {
    if (event->serial > after) list.push_back(event_json(*event));
  }
  return list;
}

}  // namespace

std::expected<ConsoleRequest, ApiError> parse_console_request(const io::HttpRequest& /*request*/,
                                                              const HttpTarget& target) {
  return ConsoleRequest{std::string(target.path)};
}

io::HttpResponse render_console(const ConsoleRequest& request) {
  constexpr std::string_view kFolder = "/console/";
  constexpr std::string_view kPage = "index.html";
  const bool in_folder = request.path.starts_with(kFolder);
  const std::string_view name =
      in_folder ? std::string_view(request.path).substr(kFolder.size()) : kPage;
  io::HttpResponse response;
  // The page's addresses are relative to /console, so that a proxy may add a prefix.
  if (in_folder && (name.empty() || name == kPage)) {
    response.status = 307;
    response.add_header("Location", "../console");
    return response;
  }
  const auto file = std::ranges::find(console_files(), name, &ConsoleFile::name);
  if (file == console_files().end()) return render_error(route_not_found(), ErrorStyle::kJson);
  response.add_header("Content-Type", std::string(file->content_type) + "; charset=utf-8");
  response.add_header("Content-Security-Policy", kContentSecurityPolicy);
  response.add_header("X-Content-Type-Options", "nosniff");
  response.add_header("Cross-Origin-Opener-Policy", "same-origin");
  response.add_header("Cache-Control", "no-cache");
  response.body = std::string(file->content);
  return response;
}

bool is_browser_at_root(const io::HttpRequest& request) {
  return request.target == "/" && request.method == io::HttpMethod::kGet &&
         request.header("Accept").value_or("").starts_with("text/html,application/xhtml+xml");
}

io::HttpResponse redirect_to_console() {
  io::HttpResponse response;
  response.status = 307;
  response.add_header("Location", "console");
  return response;
}

std::expected<ClusterRequest, ApiError> parse_cluster_request(const io::HttpRequest& /*request*/,
                                                              const HttpTarget& target) {
  if (target.parameters.empty()) return ClusterRequest();
  if (const auto serial = parse_number(target.parameters[0].value)) return ClusterRequest{*serial};
  return std::unexpected(bad_parameter("events_after must be the serial number of an event, or 0"));
}

io::Json diagnosis_json(const monitor::Diagnosis& diagnosis) {
  io::Json json{{"health", monitor::name_of(diagnosis.health)},
                {"verdict", diagnosis.verdict()},
                {"missing", diagnosis.quorum.missing},
                {"next", diagnosis.first_with_next_step().next_on_screen()},
                {"findings", findings_json(diagnosis.findings)}};
  if (!diagnosis.backups.empty()) json["backups"] = findings_json(diagnosis.backups);
  return json;
}

io::HttpResponse render_cluster(const ClusterRequest& request, const monitor::Cluster& cluster,
                                const std::deque<ChartSample>& history, monitor::Moment moment) {
  const monitor::Diagnosis diagnosis = monitor::diagnose(cluster);
  const monitor::Status& own = *cluster.node(cluster.observer())->status;
  io::Json json = diagnosis_json(diagnosis);
  json["time"] = monitor::time_text(moment.wall);
  json["via"] = own.id;
  json["boot"] = own.boot;
  json["cluster_id"] = own.cluster_id;
  json["leader"] = null_if_empty(diagnosis.leader_id);
  json["term"] = diagnosis.term;
  json["commit_index"] = diagnosis.commit_index;
  json["voters"] = diagnosis.quorum.voters;
  json["voters_up"] = diagnosis.quorum.up;
  json["columns"] = monitor::kNodeColumns;
  json["nodes"] = nodes_json(cluster, moment.now);
  for (const char* list : {"traffic", "facts", "history"}) json[list] = io::Json::array();
  for (const monitor::Traffic& traffic : monitor::traffic_of(cluster)) {
    json["traffic"].push_back({{"name", traffic.name},
                               {"rate", traffic.rate()},
                               {"p50", monitor::latency(traffic.p50_us)},
                               {"p99", monitor::latency(traffic.p99_us)}});
  }
  for (const auto& [name, text] : monitor::facts_of(cluster)) {
    json["facts"].push_back({{"name", name}, {"text", text}});
  }
  for (const ChartSample& sample : history)
    json["history"].push_back(sample_json(sample, moment.now));
  json["events"] = merged_events_json(cluster.events(), request.events_after);
  json["warnings"] = warnings_json(cluster.events(), request.events_after);
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

}  // namespace anchor::server
