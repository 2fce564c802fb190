#include "cli/top/print_once.h"

#include <algorithm>

#include "cli/command/output.h"
#include "cli/top/panels.h"
#include "cli/top/poller.h"
#include "cli/top/render.h"
#include "io/diagnosis/health/backup_age.h"
#include "io/diagnosis/health/verdict.h"
#include "io/text/human_text.h"

namespace anchor::cli::top {
namespace {

using Json = nlohmann::ordered_json;

template <typename T>
Json or_null(const std::optional<T>& value) {
  return value ? Json(*value) : Json(nullptr);
}

Json text_or_null(const std::string& text) {
  return text.empty() ? Json(nullptr) : Json(text);
}

Json node_json(const Model& model, const Node& node) {
  Json json{{"id", text_or_null(node.id)},
            {"endpoint", text_or_null(node.endpoint)},
            {"role", role_of(model.cluster, node)},
            {"ready", node.answers() && node.not_ready.empty()},
            {"problem", text_or_null(node.problem.empty() ? node.not_ready : node.problem)}};
  json["age_ms"] = node.answered ? Json((model.moment.now - *node.answered) / 1ms) : Json(nullptr);
  json["match_lag"] = or_null(match_lag(model.cluster, node));
  json["writes_per_second"] = or_null(node.writes_per_second);
  json["reads_per_second"] = or_null(node.reads_per_second);
  if (!node.status) return json;
  json["term"] = node.status->term;
  json["commit_index"] = node.status->commit_index;
  json["applied_index"] = node.status->applied_index;
  json["digest"] = node.status->digest;
  json["version"] = node.status->version;
  if (!node.status->build_commit.empty()) json["build_commit"] = node.status->build_commit;
  return json;
}

bool any_answers(const Model& model) {
  return std::ranges::any_of(model.cluster.nodes(), &Node::answers);
}

// Queries all nodes once, including those that the first replies name.
void poll_once(Poller& poller, Model& model) {
  poller.ask_all();
  while (!poller.settled()) {
    poller.wait({}, 1s);
    poller.ask_new_nodes();
  }
  model.moment = present_moment();
}

void pause(Poller& poller, Duration time) {
  const Instant end = present_moment().now + time;
  while (present_moment().now < end) poller.wait({}, end - present_moment().now);
}

}  // namespace

ExitCode print_once(Model& model, Caps caps, const Context& context) {
  // A pipe may lead into a log.
  Poller poller(context.options, model, /*reads_values=*/context.console.out_is_terminal);
  poll_once(poller, model);
  if (const auto denial = poller.denial()) return report(*denial, context);
  if (any_answers(model)) {
    // Rates can be computed only from two samples.
    pause(poller, 300ms);
    poll_once(poller, model);
  }
  if (context.options.format == OutputFormat::kJson) {
    print_json(to_json(model), context);
  } else {
    const Frame frame = render(model, model.view.size, caps);
    context.console.out << (caps.color ? colored_text(frame) : plain_text(frame));
  }
  return any_answers(model) ? ExitCode::kOk : ExitCode::kUnreachable;
}

ExitCode print_lines(Model& model, const Context& context) {
  std::ostream& out = context.console.out;
  Poller poller(context.options, model, /*reads_values=*/false);
  while (out) {
    const Instant began = present_moment().now;
    poll_once(poller, model);
    if (const auto denial = poller.denial()) return report(*denial, context);
    if (context.options.format == OutputFormat::kJson) {
      print_json(to_json(model), context);
    } else {
      out << time_text(model.moment.wall) << " " << summary_line(model) << "\n";
    }
    out.flush();
    pause(poller, model.view.interval - (present_moment().now - began));
  }
  return report(output_failed(), context);
}

Json to_json(const Model& model) {
  const Diagnosis diagnosis = diagnose(model.cluster);
  Json json{{"time", time_text(model.moment.wall)},
            {"health", name_of(diagnosis.health)},
            {"leader", text_or_null(diagnosis.leader_id)},
            {"term", diagnosis.term},
            {"commit_index", diagnosis.commit_index},
            {"voters", diagnosis.quorum.voters},
            {"voters_up", diagnosis.quorum.up},
            {"verdict", diagnosis.verdict()},
            {"next", diagnosis.next_step()},
            {"findings", Json::array()},
            {"nodes", Json::array()}};
  for (const Finding& finding : diagnosis.findings) json["findings"].push_back(finding.text);
  if (!diagnosis.backups.empty()) json["backups"] = backups_json(backups_of(model.cluster));
  for (const Node* node : shown_nodes(model)) json["nodes"].push_back(node_json(model, *node));
  return json;
}

}  // namespace anchor::cli::top
