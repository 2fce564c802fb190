#include "cli/top/top_model.h"

#include <algorithm>
#include <utility>

namespace anchor::cli::top {
namespace {

bool passes(const std::string& filter, const Node& node) {
  return node.id.contains(filter) || node.endpoint.contains(filter);
}

bool passes(const std::string& filter, const Event& event) {
  return event.message.contains(filter) || event.node.contains(filter) ||
         event.level.contains(filter) || event.fields.contains(filter);
}

template <typename Thing>
std::vector<const Thing*> passing(const std::vector<Thing>& things, const std::string& filter) {
  std::vector<const Thing*> found;
  for (const Thing& thing : things) {
    if (passes(filter, thing)) found.push_back(&thing);
  }
  return found;
}

// Returns the sort value of a node in the selected order; the highest comes first.
double weight(const Model& model, const Node& node) {
  switch (model.view.order) {
    case NodeOrder::kName:
      break;
    case NodeOrder::kLag:
      return static_cast<double>(match_lag(model.cluster, node).value_or(0));
    case NodeOrder::kOperations:
      return node.operations_per_second().value_or(0);
  }
  return 0;
}

}  // namespace

std::vector<const Node*> shown_nodes(const Model& model) {
  auto nodes = passing(model.cluster.nodes(), model.view.node_filter);
  std::ranges::sort(
      nodes, {}, [&](const Node* node) { return std::pair(-weight(model, *node), node->name()); });
  return nodes;
}

std::vector<const Event*> shown_events(const Model& model) {
  auto events = passing(model.cluster.events(), model.view.event_filter);
  if (!model.view.oldest_event_first) std::ranges::reverse(events);
  return events;
}

int chosen_node_index(const Model& model, const std::vector<const Node*>& nodes) {
  const auto found =
      std::ranges::find(nodes, model.view.node, [](const Node* node) { return node->name(); });
  return found == nodes.end() ? 0 : static_cast<int>(found - nodes.begin());
}

int chosen_event_index(const Model& model, const std::vector<const Event*>& events) {
  const auto found = std::ranges::find(events, model.view.event, &Event::serial);
  if (found != events.end()) return static_cast<int>(found - events.begin());
  const bool last = model.view.oldest_event_first && !events.empty();
  return last ? static_cast<int>(events.size()) - 1 : 0;
}

const Node* chosen_node(const Model& model) {
  const auto nodes = shown_nodes(model);
  if (nodes.empty()) return nullptr;
  return nodes[static_cast<std::size_t>(chosen_node_index(model, nodes))];
}

std::string command_endpoint(const Cluster& cluster) {
  if (const Node* leader = cluster.leader()) return leader->endpoint;
  const auto& nodes = cluster.nodes();
  const auto found = std::ranges::find_if(nodes, &Node::answers);
  return found == nodes.end() ? nodes.front().endpoint : found->endpoint;
}

}  // namespace anchor::cli::top
