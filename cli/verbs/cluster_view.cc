#include "cli/verbs/cluster_view.h"

#include <algorithm>
#include <future>
#include <set>
#include <tuple>
#include <utility>

#include "cli/http/answer.h"
#include "cli/http/endpoint.h"
#include "core/base/released_texts.h"
#include "io/diagnosis/health/status.h"
#include "io/net/host_port.h"

namespace anchor::cli {
namespace {

NodeView view_node(const Context& context, const std::string& endpoint) {
  NodeView view{.endpoint = endpoint,
                .given = std::ranges::count(context.options.endpoints, endpoint) > 0};
  // The given endpoints are asked at the same time, but their order decides which cluster is meant.
  const auto ask = [&](const char* target, std::vector<std::string> headers = {}) {
    return context.client.ask(
        endpoint, {.target = target, .headers = std::move(headers), .for_any_cluster = view.given},
        {context.options.timeout, context.options.timeout});
  };
  const auto status = ask("/status", {"Accept: application/json"});
  if (!status) {
    view.other_cluster = status.error().other_cluster;
    view.foreign = view.other_cluster != raft::ClusterId();
    view.problem = status.error().cause;
    view.tls_hint = status.error().tls_hint;
    return view;
  }
  Json json = Json::parse(status->body, nullptr, /*allow_exceptions=*/false);
  if (status->status != 200 || !json.is_object() || text_in(json, "node_id").empty()) {
    view.problem = status_problem(*status);
    view.denial = denial_in(endpoint, *status);
    view.withholds =
        status->status == 503 && json.is_object() && text_in(json, "code") == "not_ready";
    return view;
  }
  view.id = text_in(json, "node_id");
  view.status = std::move(json);
  const auto ready = ask("/readyz");
  view.ready = ready && ready->status == 200;
  if (!view.ready) view.problem = ready ? monitor::failed_checks(ready->body) : ready.error().cause;
  view.removed = ready && released_text::says_removed(ready->body);
  const auto members = ask("/members");
  if (members && members->status == 200) view.members = members->body;
  return view;
}

std::vector<NodeView> view_nodes(const Context& context,
                                 const std::vector<std::string>& endpoints) {
  std::vector<std::future<NodeView>> answers;
  for (const std::string& endpoint : endpoints) {
    answers.push_back(std::async(std::launch::async, [&] { return view_node(context, endpoint); }));
  }
  std::vector<NodeView> views;
  for (auto& answer : answers) views.push_back(answer.get());
  return views;
}

struct Peer {
  std::string id;
  std::string endpoint;
};

std::vector<Peer> peers_of(const NodeView& view) {
  std::vector<Peer> peers;
  if (!view.status || view.foreign) return peers;
  const auto list = view.status->find("peers");
  if (list == view.status->end() || !list->is_array()) return peers;
  for (const Json& peer : *list) {
    if (!peer.is_object()) continue;
    const std::string id = text_in(peer, "id");
    if (!id.empty()) peers.push_back({id, text_in(peer, "http_address")});
  }
  return peers;
}

// Marks a node of another cluster. The first node with data determines which cluster is meant.
void note_foreign(NodeView& view, Client& client) {
  if (!view.status) return;
  const std::string id = text_in(*view.status, "cluster_id");
  const raft::ClusterId shown = parse_cluster_id(id).value_or(raft::ClusterId());
  if (shown == raft::ClusterId()) return;
  if (client.cluster() == raft::ClusterId()) client.stay_with(shown);
  if (shown == client.cluster()) return;
  view.foreign = true;
  view.ready = false;
  view.problem = "it belongs to another cluster, " + id;
}

// Adds a view unless the node already has one. A view with a reply replaces one without.
void add(std::vector<NodeView>& views, NodeView view) {
  const auto same = [&](const NodeView& other) {
    return !view.id.empty() && other.id == view.id && other.foreign == view.foreign;
  };
  const auto found = std::ranges::find_if(views, same);
  if (found == views.end()) {
    views.push_back(std::move(view));
  } else if (view.status && !found->status) {
    *found = std::move(view);
  }
}

}  // namespace

std::vector<NodeView> view_cluster(const Context& context) {
  std::vector<NodeView> answers;
  std::vector<Peer> peers;
  std::set<std::string, std::less<>> asked;
  std::vector<std::string> to_ask = context.options.endpoints;
  while (!to_ask.empty()) {
    asked.insert(to_ask.begin(), to_ask.end());
    std::vector<NodeView> round = view_nodes(context, to_ask);
    to_ask.clear();
    for (NodeView& view : round) {
      note_foreign(view, context.client);
      for (Peer& peer : peers_of(view)) {
        const bool fresh = !peer.endpoint.empty() && asked.insert(peer.endpoint).second;
        if (fresh) to_ask.push_back(peer.endpoint);
        peers.push_back(std::move(peer));
      }
      answers.push_back(std::move(view));
    }
  }
  // Name nodes that did not answer by the IDs that others report for their endpoints.
  std::vector<NodeView> views;
  for (NodeView& view : answers) {
    const auto named = std::ranges::find_if(
        peers, [&](const Peer& peer) { return io::same_endpoint(peer.endpoint, view.endpoint); });
    if (view.id.empty() && named != peers.end()) view.id = named->id;
    add(views, std::move(view));
  }
  for (const Peer& peer : peers) {
    // A server of another cluster may answer there.
    if (!peer.endpoint.empty() && std::ranges::count(views, peer.endpoint, &NodeView::endpoint) > 0)
      continue;
    add(views, {.endpoint = peer.endpoint, .id = peer.id, .problem = "its address is not known"});
  }
  std::ranges::sort(views, {},
                    [](const NodeView& view) { return std::tie(view.id, view.endpoint); });
  return views;
}

}  // namespace anchor::cli
