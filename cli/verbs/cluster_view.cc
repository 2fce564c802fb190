#include "cli/verbs/cluster_view.h"

#include <algorithm>
#include <future>
#include <set>
#include <tuple>
#include <utility>

#include "cli/http/answer.h"
#include "cli/http/endpoint.h"
#include "core/base/released_texts.h"
#include "io/monitor/answers.h"
#include "io/net/host_port.h"

namespace anchor::cli {
namespace {

NodeView view_node(Client& client, const std::string& endpoint, Duration timeout) {
  NodeView view{.endpoint = endpoint};
  const HttpTimeouts timeouts{timeout, timeout};
  const auto status = client.ask(
      endpoint, {.target = "/status", .headers = {"Accept: application/json"}}, timeouts);
  if (!status) {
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
  const auto ready = client.ask(endpoint, {.target = "/readyz"}, timeouts);
  view.ready = ready && ready->status == 200;
  if (!view.ready) view.problem = ready ? monitor::failed_checks(ready->body) : ready.error().cause;
  view.removed = ready && released_text::says_removed(ready->body);
  const auto members = client.ask(endpoint, {.target = "/members"}, timeouts);
  if (members && members->status == 200) view.members = members->body;
  return view;
}

std::vector<NodeView> view_nodes(Client& client, const std::vector<std::string>& endpoints,
                                 Duration timeout) {
  std::vector<std::future<NodeView>> answers;
  for (const std::string& endpoint : endpoints) {
    answers.push_back(
        std::async(std::launch::async, [&] { return view_node(client, endpoint, timeout); }));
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
void note_foreign(NodeView& view, std::string& cluster_id) {
  if (!view.status) return;
  const std::string id = text_in(*view.status, "cluster_id");
  if (monitor::is_no_cluster(id)) return;
  if (cluster_id.empty()) cluster_id = id;
  if (id == cluster_id || id.empty()) return;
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
  const GlobalOptions& options = context.options;
  std::vector<NodeView> answers;
  std::vector<Peer> peers;
  std::set<std::string, std::less<>> asked;
  std::string cluster_id;
  std::vector<std::string> to_ask = options.endpoints;
  while (!to_ask.empty()) {
    asked.insert(to_ask.begin(), to_ask.end());
    std::vector<NodeView> round = view_nodes(context.client, to_ask, options.timeout);
    to_ask.clear();
    for (NodeView& view : round) {
      note_foreign(view, cluster_id);
      view.given = std::ranges::find(options.endpoints, view.endpoint) != options.endpoints.end();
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
