#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/reply_verdict.h"
#include "cli/verbs/cluster_view.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/diagnosis/health/backup_age.h"
#include "io/diagnosis/health/quota_advice.h"
#include "io/diagnosis/health/verdict.h"

namespace anchor::cli {
namespace {

bool has_answered(const NodeView& view) {
  return view.status.has_value();
}

std::string name_of(const NodeView& view) {
  return view.id.empty() ? view.endpoint : view.id;
}

// Returns a failure if credentials or TLS options are the reason why no node has shown its status.
// The cluster may then be healthy. With `lacks_quorum`, it is enough that they hide one node.
std::optional<Failure> access_failure(const std::vector<NodeView>& views,
                                      bool lacks_quorum = false) {
  if (!lacks_quorum && std::ranges::any_of(views, has_answered)) return std::nullopt;
  std::optional<Failure> found;
  for (const NodeView& view : views) {
    if (view.denial) return view.denial;
    if (view.withholds)
      found = unreachable(view.endpoint + ": " + view.problem,
                          "the server runs; its /readyz needs no credentials");
    if (!view.tls_hint.empty())
      found = unreachable(view.endpoint + ": " + view.problem, view.tls_hint);
  }
  return found;
}

// Prints the problems of nodes, and returns the exit code for them.
ExitCode exit_code_of(const std::vector<NodeView>& views, const Context& context) {
  for (const NodeView& view : views) {
    if (view.problem.empty()) continue;
    context.console.error << "anchorctl: " << printable(name_of(view) + ": " + view.problem)
                          << "\n";
  }
  if (std::ranges::none_of(views, has_answered)) return ExitCode::kUnreachable;
  return std::ranges::all_of(views, &NodeView::ready) ? ExitCode::kOk : ExitCode::kUnhealthy;
}

// Returns the node's status, with fields that only the client knows.
Json node_json(const NodeView& view) {
  Json json{
      {"endpoint", view.endpoint}, {"reachable", view.status.has_value()}, {"ready", view.ready}};
  json["problem"] = view.problem.empty() ? Json(nullptr) : Json(view.problem);
  json["node_id"] = view.id.empty() ? Json(nullptr) : Json(view.id);
  if (view.status) json.update(*view.status);
  // A removed server reports that it is a learner.
  if (view.removed) json["role"] = "Removed";
  return json;
}

Cell field(const NodeView& view, const char* name, bool right) {
  Cell cell{.text = "-", .right = right};
  if (!view.status) return cell;
  const auto found = view.status->find(name);
  if (found == view.status->end() || found->is_null()) return cell;
  cell.text = found->is_string() ? printable(found->get<std::string>()) : found->dump();
  return cell;
}

Cell version_field(const NodeView& view) {
  Cell cell = field(view, "version", false);
  if (!view.status) return cell;
  cell.text =
      monitor::version_with_commit(cell.text, printable(text_in(*view.status, "build_commit")));
  return cell;
}

Cell size_field(const NodeView& view, const char* name) {
  const bool known = view.status && view.status->contains(name);
  return {.text = known ? monitor::amount(number_in(*view.status, name)) : "-", .right = true};
}

std::optional<monitor::Timing> timing_of(const NodeView& view) {
  const auto status = view.status ? monitor::parse_status(view.status->dump()) : std::nullopt;
  return status ? status->timing : std::nullopt;
}

Cell wait_field(const std::optional<monitor::Timing>& timing,
                std::uint64_t monitor::Timing::* milliseconds) {
  return {.text = timing ? monitor::latency((*timing).*milliseconds * 1000) : "-", .right = true};
}

bool waits_longer(const NodeView& view) {
  const auto timing = timing_of(view);
  return timing && std::max(timing->election_timeout_ms, timing->vote_wait_ms) >
                       timing->configured_timeout_ms;
}

std::uint64_t priority_of(const NodeView& view) {
  return view.status ? number_in(*view.status, "leader_priority") : 0;
}

std::vector<Cell> node_row(const NodeView& view) {
  const auto timing = timing_of(view);
  Cell role = field(view, "role", false);
  if (!view.status && !view.foreign) {
    role = {"unreachable", Color::kRed};
  } else if (view.removed) {
    role = {"Removed", Color::kYellow};
  } else if (view.foreign) {
    role = {"other cluster", Color::kYellow};
  } else if (monitor::is_no_cluster(text_in(*view.status, "cluster_id"))) {
    role = {view.status->contains("takeover") ? "takeover" : "no data", Color::kYellow};
  } else if (role.text == "Leader") {
    role.color = Color::kGreen;
  }
  return {{view.id.empty() ? "?" : printable(view.id)},
          {view.endpoint.empty() ? "?" : printable(view.endpoint)},
          role,
          {view.ready ? "yes" : "no", view.ready ? Color::kNone : Color::kYellow},
          field(view, "term", true),
          field(view, "commit_index", true),
          field(view, "applied_index", true),
          field(view, "revision", true),
          field(view, "leader_id", false),
          version_field(view),
          size_field(view, "store_bytes"),
          size_field(view, "stored_bytes"),
          wait_field(timing, &monitor::Timing::election_timeout_ms),
          wait_field(timing, &monitor::Timing::vote_wait_ms),
          {.text = view.status ? std::to_string(priority_of(view)) : "-", .right = true}};
}

bool has_compressed_values(const NodeView& view) {
  return view.status && view.status->contains("stored_bytes") &&
         number_in(*view.status, "stored_bytes") != number_in(*view.status, "store_bytes");
}

void print_nodes(const std::vector<NodeView>& views, const Context& context) {
  std::vector<std::vector<Cell>> rows;
  rows.push_back({{"NODE"},
                  {"ENDPOINT"},
                  {"ROLE"},
                  {"READY"},
                  {.text = "TERM", .right = true},
                  {.text = "COMMIT", .right = true},
                  {.text = "APPLIED", .right = true},
                  {.text = "REVISION", .right = true},
                  {"LEADER"},
                  {"VERSION"},
                  {.text = "SIZE", .right = true},
                  {.text = "STORED", .right = true},
                  {.text = "TIMEOUT", .right = true},
                  {.text = "VOTE-WAIT", .right = true},
                  {.text = "PRIORITY", .right = true}});
  for (const NodeView& view : views) rows.push_back(node_row(view));
  const auto omit = [&rows](const char* heading) {
    const auto column = std::ranges::find(rows[0], heading, &Cell::text) - rows[0].begin();
    for (auto& row : rows) row.erase(row.begin() + column);
  };
  std::vector<const char*> spare{"VERSION", "COMMIT", "TERM"};
  if (std::ranges::any_of(views, has_compressed_values)) {
    spare.insert(spare.end(), {"APPLIED", "STORED", "SIZE"});
  } else {
    omit("SIZE");
    omit("STORED");
  }
  if (std::ranges::none_of(views, waits_longer)) {
    omit("TIMEOUT");
    omit("VOTE-WAIT");
  } else {
    spare.insert(spare.end(), {"VOTE-WAIT", "TIMEOUT"});
  }
  if (std::ranges::all_of(views, [](const NodeView& view) { return priority_of(view) == 0; })) {
    omit("PRIORITY");
  } else {
    spare.push_back("PRIORITY");
  }
  // Omit columns if the table is wider than the terminal.
  for (const char* heading : spare) {
    if (context.console.columns == 0 || table_width(rows) <= context.console.columns) break;
    omit(heading);
  }
  print_table(rows, context);
}

Cell health_cell(const NodeView& view) {
  if (!view.ready) return {"not ready", Color::kRed};
  // Such a server still accepts reads and deletes.
  if (view.status && view.status->value("short_of_disk", false)) {
    return {"ready, its disk is nearly full", Color::kYellow};
  }
  if (view.status && view.status->value("short_of_memory", false)) {
    return {"ready, its memory is nearly full", Color::kYellow};
  }
  return {"ready", Color::kGreen};
}

// Converts the views for the diagnosis.
monitor::Cluster judged_cluster(const std::vector<NodeView>& views) {
  std::vector<std::string> endpoints;
  for (const bool foreign : {false, true}) {
    for (const NodeView& view : views) {
      if (view.foreign == foreign && !view.endpoint.empty()) endpoints.push_back(view.endpoint);
    }
  }
  monitor::Cluster cluster(endpoints);
  for (const std::string& endpoint : endpoints) {
    const NodeView& view = *std::ranges::find(views, endpoint, &NodeView::endpoint);
    auto status = view.status ? monitor::parse_status(view.status->dump()) : std::nullopt;
    if (!status) {
      view.foreign ? cluster.take_foreign(endpoint, hex16(view.other_cluster.value()), {})
                   : cluster.take_failure(endpoint, view.problem, {});
      continue;
    }
    cluster.take(endpoint, std::move(*status), {});
    cluster.take_readiness(endpoint, view.ready ? "" : view.problem);
    if (auto members = monitor::parse_members(view.members)) {
      cluster.take(endpoint, std::move(*members));
    }
  }
  return cluster;
}

struct StatusVerb : Verb {
  static constexpr VerbHelp kHelp{
      "status", "show the state of each node of the cluster",
      "anchorctl status                           exits 9 unless all are ready\n"
      "anchorctl status -o json"};
  VerbResult run(const Context& context) const override;
};

VerbResult StatusVerb::run(const Context& context) const {
  const std::vector<NodeView> views = view_cluster(context);
  if (const auto failed = access_failure(views)) return std::unexpected(*failed);
  if (context.options.format == OutputFormat::kTable) {
    print_nodes(views, context);
    const monitor::Cluster cluster = judged_cluster(views);
    if (const auto quota = monitor::quota_finding(cluster))
      print_note(printable(quota->text), context, printable(quota->next));
    for (const monitor::Finding& backup : monitor::diagnose(cluster).backups)
      print_note(backup.text, context, backup.next);
  } else if (context.options.format == OutputFormat::kJson) {
    Json list = Json::array();
    for (const NodeView& view : views) list.push_back(node_json(view));
    print_json(list, context);
  } else {
    for (const NodeView& view : views) {
      if (view.status) print_json(*view.status, context);
    }
  }
  return exit_code_of(views, context);
}

struct ClusterStatusVerb final : StatusVerb {
  static constexpr VerbHelp kHelp{"cluster status", "the same as status",
                                  "anchorctl cluster status"};
};

Color color_of(monitor::Tone tone) {
  if (tone == monitor::Tone::kBad) return Color::kRed;
  if (tone == monitor::Tone::kWarning) return Color::kYellow;
  return tone == monitor::Tone::kGood ? Color::kGreen : Color::kNone;
}

// Prints the verdict and further findings, each with its recommended action.
void print_diagnosis(const monitor::Diagnosis& diagnosis, const Context& context) {
  std::vector<std::vector<Cell>> lines{
      {{printable(diagnosis.verdict()), color_of(monitor::tone_of(diagnosis.health))}}};
  for (const monitor::Finding& finding : diagnosis.findings) {
    if (!diagnosis.verdict().ends_with(finding.text)) {
      lines.push_back({{"also: " + printable(finding.text), color_of(finding.tone)}});
    }
    if (!finding.next.empty()) lines.push_back({{"next: " + printable(finding.next)}});
  }
  print_table(lines, context);
}

void print_backup_ages(const monitor::Diagnosis& diagnosis, const Context& context) {
  for (const auto& [tone, text, next, catches_up] : diagnosis.backups) {
    const char* mark = tone == monitor::Tone::kWarning ? "warning: " : "";
    print_table({{{mark + printable(text), color_of(tone)}}}, context);
    if (!next.empty()) print_table({{{"next: " + next}}}, context);
  }
}

// Prints the members that --endpoints does not name. If all named ones fail, the others cannot be
// found.
void note_unnamed(const std::vector<NodeView>& views, const Context& context) {
  std::string list;
  for (const NodeView& view : views) {
    if (view.given || view.endpoint.empty()) continue;
    list += (list.empty() ? "" : ", ") + name_of(view) + " at " + view.endpoint;
  }
  if (list.empty()) return;
  print_note("--endpoints does not name all members; also asked: " + list, context);
}

bool has_tls(const NodeView& view) {
  return view.status && view.status->contains("tls");
}

// Prints what remains to be changed to TLS; nothing if no server has TLS, or the change is
// complete.
void print_plain_connections(const std::vector<NodeView>& views, const Context& context) {
  if (std::ranges::none_of(views, has_tls)) return;
  for (const NodeView& view : views) {
    const auto print = [&](const std::string& text) {
      print_table({{{printable("plain: " + name_of(view) + " " + text), Color::kYellow}}}, context);
    };
    if (!has_tls(view)) {
      if (view.status) print("runs without TLS");
      continue;
    }
    const Json& tls = view.status->at("tls");
    std::string list;
    for (const auto& [field, kind] :
         {std::pair("plain_peers", "server "), std::pair("plain_clients", "client ")}) {
      for (const Json& name : list_in(tls, field)) {
        if (name.is_string())
          list.append(list.empty() ? "" : ", ").append(kind).append(name.get<std::string>());
      }
    }
    if (!list.empty()) {
      print("has plain connections with " + list);
    } else if (tls.contains("transition") && tls["transition"] == true) {
      print("has no plain connections, but accepts them (--tls-transition)");
    }
  }
}

struct HealthVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "cluster health", "check the health of the cluster, and print what to do first",
      "anchorctl cluster health                   exits 9 unless every server is ready"};
  VerbResult run(const Context& context) const override {
    const std::vector<NodeView> views = view_cluster(context);
    const monitor::Cluster cluster = judged_cluster(views);
    const monitor::Diagnosis diagnosis = monitor::diagnose(cluster);
    const bool lacks_quorum = diagnosis.health == monitor::Health::kNoQuorum;
    if (const auto failed = access_failure(views, lacks_quorum)) return std::unexpected(*failed);
    if (context.options.format == OutputFormat::kJson) {
      Json list = Json::array();
      for (const NodeView& view : views) {
        list.push_back({{"node_id", view.id},
                        {"endpoint", view.endpoint},
                        {"ready", view.ready},
                        {"health", monitor::name_of(diagnosis.health)},
                        {"verdict", diagnosis.verdict()},
                        {"next", diagnosis.next_step()}});
        if (has_tls(view)) list.back()["tls"] = view.status->at("tls");
        if (!diagnosis.backups.empty())
          list.back()["backups"] = monitor::backups_json(monitor::backups_of(cluster));
      }
      print_json(list, context);
    } else {
      print_diagnosis(diagnosis, context);
      std::vector<std::vector<Cell>> rows;
      for (const NodeView& view : views) {
        rows.push_back({{printable(name_of(view))}, health_cell(view)});
      }
      print_table(rows, context);
      print_plain_connections(views, context);
      print_backup_ages(diagnosis, context);
    }
    if (!context.options.default_endpoints) note_unnamed(views, context);
    // If no node answers, the cluster is unhealthy too, which is the answer to the question.
    return exit_code_of(views, context) == ExitCode::kOk ? ExitCode::kOk : ExitCode::kUnhealthy;
  }
};

// Digests of the nodes, by applied index and node ID.
using Digests = std::map<std::uint64_t, std::map<std::string, std::string>>;

// The digests of nodes with the same applied index, and the nodes that were not compared.
struct Comparable {
  Digests::value_type digests;
  std::vector<NodeView> others;
};

struct DigestVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "cluster digest", "compare the digests of the nodes' data",
      "anchorctl cluster digest                   exits 9 if they differ"};
  void declare(Arguments& arguments) override {
    partial.declare(arguments, "exit with 0 although some members were not compared");
  }
  VerbResult run(const Context& context) const override;

  // Digests are comparable only at the same applied index. During many writes it may take several
  // attempts until all nodes report the same one.
  static std::expected<Comparable, Failure> common(const Context& context);

  Allowance partial = Allowance::partial();
};

bool has_data_of_member(const NodeView& view) {
  return view.status && !view.foreign && !view.removed &&
         !monitor::is_no_cluster(text_in(*view.status, "cluster_id"));
}

std::expected<Comparable, Failure> DigestVerb::common(const Context& context) {
  const auto deadline = std::chrono::steady_clock::now() + context.options.timeout;
  Digests digests;
  do {
    std::vector<NodeView> views = view_cluster(context);
    if (const auto failed = access_failure(views)) return std::unexpected(*failed);
    const auto answered = std::ranges::count_if(views, has_data_of_member);
    if (answered == 0) return std::unexpected(unreachable("no member answers"));
    for (const NodeView& view : views) {
      if (!has_data_of_member(view)) continue;
      auto& nodes = digests[number_in(*view.status, "applied_index")];
      nodes[view.id] = text_in(*view.status, "digest");
      if (std::ssize(nodes) == answered) {
        Digests::value_type found(number_in(*view.status, "applied_index"), nodes);
        std::erase_if(views, [&](const NodeView& each) {
          return has_data_of_member(each) && found.second.contains(each.id);
        });
        return Comparable{std::move(found), std::move(views)};
      }
    }
  } while (std::chrono::steady_clock::now() < deadline);
  return std::unexpected(Failure{
      ExitCode::kFailed,
      "cannot compare the data: the nodes did not report the same applied index within --timeout",
      "the nodes also compare their digests themselves: see 'anchorctl cluster health'"});
}

VerbResult DigestVerb::run(const Context& context) const {
  const auto found = TRY(common(context));
  std::string lack;
  for (const NodeView& view : found.others) {
    const std::string text = name_of(view) + " was not compared: " + view.problem;
    if (view.removed) {
      print_note(text, context);
    } else {
      lack += (lack.empty() ? "" : "; ") + text;
    }
  }
  const auto& [index, nodes] = found.digests;
  const bool same = std::ranges::all_of(
      nodes, [&](const auto& node) { return node.second == nodes.begin()->second; });
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"applied_index", index}, {"same", same}, {"digests", nodes}}, context);
  } else {
    std::vector<std::vector<Cell>> rows{{{"NODE"}, {.text = "APPLIED", .right = true}, {"DIGEST"}}};
    for (const auto& [node, digest] : nodes) {
      rows.push_back(
          {{printable(node)}, {.text = std::to_string(index), .right = true}, {printable(digest)}});
    }
    print_table(rows, context);
  }
  if (same) return exit_code_for(lack, partial, context);
  if (!lack.empty()) print_note(lack, context);
  return std::unexpected(Failure{ExitCode::kUnhealthy, "the data of the nodes differs",
                                 "see 'When states differ' in docs/operate/emergencies.md"});
}

}  // namespace

Verbs cluster_verbs() {
  return make_verbs<StatusVerb, ClusterStatusVerb, HealthVerb, DigestVerb>();
}

}  // namespace anchor::cli
