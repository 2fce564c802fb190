#include "io/diagnosis/health/known_cluster.h"

#include <algorithm>
#include <utility>

#include "io/net/host_port.h"
#include "io/text/human_text.h"

namespace anchor::monitor {
namespace {

constexpr std::size_t kMostEvents = 5000;

double seconds(Duration time) {
  return std::chrono::duration<double>(time).count();
}

// Returns the increase of a counter per second; nullopt if the counter was reset.
std::optional<double> rate(std::uint64_t before, std::uint64_t after, Duration time) {
  if (after < before || time <= 0us) return std::nullopt;
  return static_cast<double>(after - before) / seconds(time);
}

void measure(Node& node, const Status& next, Duration time) {
  const Status& last = *node.status;
  node.writes_per_second = rate(last.writes.count, next.writes.count, time);
  node.reads_per_second = rate(last.reads.count, next.reads.count, time);
  std::map<std::string, double> rates;
  for (const Peer& peer : next.peers) {
    const Peer* before = last.peer(peer.id);
    if (!peer.replication || before == nullptr || !before->replication) continue;
    const auto now = rate(before->replication->sent_bytes, peer.replication->sent_bytes, time);
    if (!now || peer.replication->state != "snapshot") continue;
    // Smoothed, so that the estimate of the remaining time does not jump.
    const auto old = node.snapshot_rates.find(peer.id);
    rates[peer.id] = old == node.snapshot_rates.end() ? *now : 0.7 * old->second + 0.3 * *now;
  }
  node.snapshot_rates = std::move(rates);
}

void remember(Node& node, bool answered, Instant now) {
  node.samples.push_back({now, answered ? node.operations_per_second() : std::nullopt, answered});
  while (now - node.samples.front().at > kHistory) node.samples.pop_front();
}

}  // namespace

std::optional<double> Node::operations_per_second() const {
  if (!writes_per_second && !reads_per_second) return std::nullopt;
  return writes_per_second.value_or(0) + reads_per_second.value_or(0);
}

Cluster::Cluster(const std::vector<std::string>& endpoints, std::string scheme,
                 std::string observer)
    : scheme_(std::move(scheme)), observer_(std::move(observer)) {
  for (const std::string& endpoint : endpoints) {
    nodes_.push_back({.endpoint = endpoint, .given = true});
  }
}

const Node* Cluster::node(std::string_view id) const {
  const auto found = std::ranges::find(nodes_, id, &Node::id);
  return found == nodes_.end() ? nullptr : &*found;
}

const Node* Cluster::leader() const {
  const Node* newest = nullptr;
  for (const Node& node : nodes_) {
    if (!node.answers() || !node.status->leads()) continue;
    if (newest == nullptr || node.status->term > newest->status->term) newest = &node;
  }
  return newest;
}

const Members* Cluster::members() const {
  const Node* best = leader();
  if (best != nullptr && best->members) return &*best->members;
  best = nullptr;
  for (const Node& node : nodes_) {
    if (!node.members || !node.status) continue;
    const auto rank = [](const Node& each) {
      return std::pair(each.answers() && !each.removed(), each.status->commit_index);
    };
    if (best == nullptr || rank(node) > rank(*best)) best = &node;
  }
  return best == nullptr ? nullptr : &*best->members;
}

Node* Cluster::at(const std::string& endpoint) {
  const auto found = std::ranges::find(nodes_, endpoint, &Node::endpoint);
  return found == nodes_.end() ? nullptr : &*found;
}

// Assigns the ID to the node at this endpoint and returns the node. If another entry has the same
// ID, the two are merged and the endpoint that answers is kept; returns null if that is the other
// one.
Node* Cluster::settle(const std::string& endpoint, const std::string& id) {
  Node* const here = at(endpoint);
  if (here == nullptr) return nullptr;
  const auto same = [&](const Node& node) { return &node != here && node.id == id; };
  const auto other = std::ranges::find_if(nodes_, same);
  if (other == nodes_.end()) {
    here->id = id;
    return here;
  }
  const bool moves = !other->answers();
  if (moves) other->endpoint = endpoint;
  other->given = other->given || here->given;
  nodes_.erase(nodes_.begin() + (here - nodes_.data()));
  return moves ? at(endpoint) : nullptr;
}

// Returns whether a server belongs to another cluster than the nodes at other endpoints. The first
// node that answers determines which cluster is meant.
bool Cluster::is_foreign(const std::string& endpoint, const Status& status) const {
  return std::ranges::any_of(nodes_, [&](const Node& node) {
    return node.endpoint != endpoint && node.answers() && !node.status->cluster().empty() &&
           !status.cluster().empty() && node.status->cluster_id != status.cluster_id;
  });
}

void Cluster::take_foreign(const std::string& endpoint, const std::string& cluster_id,
                           Moment moment) {
  take_failure(endpoint, "it belongs to another cluster, " + cluster_id, moment);
  if (Node* const node = at(endpoint)) {
    node->foreign = true;
    node->foreign_cluster = cluster_id;
  }
}

void Cluster::take(const std::string& endpoint, Status status, Moment moment) {
  if (is_foreign(endpoint, status)) return take_foreign(endpoint, status.cluster_id, moment);
  Node* const node = settle(endpoint, status.id);
  if (node == nullptr) return;
  node->foreign = false;
  if (!node->problem.empty()) note(*node, "info", "answers again", moment.wall);
  node->problem.clear();
  if (node->status && node->status->boot != status.boot) {
    node->next_event = 1;
  } else if (node->status) {
    measure(*node, status, moment.now - *node->answered);
  }
  node->status = std::move(status);
  node->answered = moment.now;
  remember(*node, true, moment.now);
}

void Cluster::take(const std::string& endpoint, Members members) {
  Node* const node = at(endpoint);
  if (node == nullptr || node->foreign) return;
  node->members = std::move(members);
  if (const Members* agreed = this->members()) follow_members(*agreed);
}

void Cluster::take(const std::string& endpoint, std::vector<Event> events) {
  Node* const node = at(endpoint);
  if (node == nullptr || events.empty()) return;
  node->next_event = events.back().number + 1;
  add(std::move(events));
}

void Cluster::take_readiness(const std::string& endpoint, std::string not_ready) {
  if (Node* const node = at(endpoint)) node->not_ready = std::move(not_ready);
}

void Cluster::take_failure(const std::string& endpoint, const std::string& problem, Moment moment) {
  Node* const node = at(endpoint);
  if (node == nullptr) return;
  if (node->problem.empty()) note(*node, "warn", "does not answer: " + problem, moment.wall);
  node->problem = problem;
  node->foreign = false;
  node->failed = moment.now;
  node->writes_per_second.reset();
  node->reads_per_second.reset();
  node->snapshot_rates.clear();
  remember(*node, false, moment.now);
}

void Cluster::note(const Node& node, std::string level, std::string message, WallTime when) {
  add({{.time = time_text(when),
        .level = std::move(level),
        .node = node.name(),
        .message = std::move(message)}});
}

void Cluster::add(std::vector<Event> events) {
  for (Event& event : events) {
    event.serial = ++last_serial_;
    // Times in this format have the same order as their text.
    const auto place = std::ranges::upper_bound(events_, event.time, {}, &Event::time);
    events_.insert(place, std::move(event));
  }
  if (events_.size() > kMostEvents) {
    events_.erase(events_.begin(), events_.end() - static_cast<std::ptrdiff_t>(kMostEvents));
  }
}

// Adds, moves and removes nodes according to the members. Nodes that the user named are kept.
void Cluster::follow_members(const Members& members) {
  // Copied, because `members` may belong to a node that is removed here.
  const std::vector<Member> list = members.members;
  std::erase_if(nodes_, [&](const Node& node) {
    return !node.given && !std::ranges::contains(list, node.id, &Member::id);
  });
  for (const Member& member : list) {
    const auto known = std::ranges::find(nodes_, member.id, &Node::id);
    if (known != nodes_.end()) {
      const bool moved = !known->answers() && !known->given && !member.http_address.empty();
      if (moved) known->endpoint = member.http_address;
      continue;
    }
    const auto unnamed = std::ranges::find_if(nodes_, [&](const Node& node) {
      return node.id.empty() && io::same_endpoint(node.endpoint, member.http_address);
    });
    if (unnamed != nodes_.end()) {
      unnamed->id = member.id;
    } else {
      Node fresh{.endpoint = member.http_address, .id = member.id};
      if (fresh.endpoint.empty()) fresh.problem = "its HTTP address is not known";
      nodes_.push_back(std::move(fresh));
    }
  }
}

std::optional<std::uint64_t> match_lag(const Cluster& cluster, const Node& node) {
  const Node* const leader = cluster.leader();
  if (leader == nullptr || leader == &node) return std::nullopt;
  const Peer* const peer = leader->status->peer(node.id);
  // A new leader knows the match index only after the follower's first reply.
  if (peer == nullptr || peer->match_index.value_or(0) == 0) return std::nullopt;
  const std::uint64_t commit = leader->status->commit_index;
  return commit - std::min(*peer->match_index, commit);
}

Moment present_moment() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return {Instant(std::chrono::duration_cast<Duration>(now)), io::wall_time_now()};
}

}  // namespace anchor::monitor
