#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/top/top_model.h"

namespace anchor::cli::top {

// Simulates the answers of the nodes of a cluster, and passes them to a model.
class FakeCluster {
 public:
  using Json = nlohmann::ordered_json;

  // Creates the servers n1, n2 and so on. n1 leads in term 42.
  explicit FakeCluster(int size) {
    for (int i = 1; i <= size; ++i) add_member("n" + std::to_string(i), false);
    lead("n1", 42);
  }

  void add_member(const std::string& id, bool learner) {
    const std::string number = std::to_string(nodes_.size() + 1);
    const std::string http = "10.0.0." + number + ":8001";
    nodes_.push_back({.id = id, .http = http, .learner = learner});
    members_["members"].push_back({{"id", id},
                                   {"address", "10.0.0." + number + ":9001"},
                                   {"http_address", http},
                                   {"learner", learner}});
  }

  void lead(const std::string& id, std::uint64_t term) {
    leader_ = id;
    term_ = term;
  }

  struct Server {
    std::string id{};
    std::string http{};
    bool learner = false;
    bool up = true;
    bool connected = true;  // to the leader
    std::uint64_t lag = 0;
    std::uint64_t writes = 0;  // per second
    std::uint64_t count = 0;   // writes so far
    Json replication = {{"state", "replicate"}, {"in_flight", 1}};
    Json more = Json::object();  // fields to add to its status or to replace
    std::string not_ready{};
  };
  Server& operator[](std::size_t i) { return nodes_[i]; }
  Json& members() { return members_; }

  // Advances the time by a second, and lets all servers answer again.
  void tick(Model& model) {
    ++seconds_;
    model.moment = {Instant(std::chrono::seconds(1'000'000 + seconds_)),
                    WallTime(std::chrono::seconds(1'767'276'000 + seconds_))};
    for (Server& node : nodes_) {
      commit_ += node.writes;
      node.count += node.writes;
    }
    for (const Server& node : nodes_) answer(model, node);
  }

  Model model(int seconds) {
    Model made{.cluster = Cluster({nodes_.front().http})};
    for (int i = 0; i < seconds; ++i) tick(made);
    return made;
  }

 private:
  // Replaces invalid UTF-8, as a server does.
  static std::string text_of(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
  }

  void answer(Model& model, const Server& node) {
    if (!node.up) {
      model.cluster.take_failure(node.http, "Connection refused", model.moment);
      return;
    }
    model.cluster.take(node.http, *parse_status(text_of(status(node))), model.moment);
    model.cluster.take_readiness(node.http, node.not_ready);
    model.cluster.take(node.http, *parse_members(text_of(members_)));
  }

  Json status(const Server& node) const {
    const bool leads = node.id == leader_;
    Json json{{"node_id", node.id},
              {"role", leads          ? "Leader"
                       : node.learner ? "Learner"
                                      : "Follower"},
              {"term", term_},
              {"commit_index", commit_ - node.lag},
              {"applied_index", commit_ - node.lag},
              {"leader_id", leader_.empty() ? Json(nullptr) : Json(leader_)},
              {"revision", commit_ - 50 - node.lag},
              {"digest", "00000000" + std::to_string(10'000'000 + (commit_ - node.lag) % 1000)},
              {"fsync_p99_us", 1800},
              {"version", "0.5.0"},
              {"cluster_id", "5f3a9c2100000000"},
              {"boot", 7},
              {"writes", {{"count", node.count}, {"p50_us", 1100}, {"p99_us", 4700}}},
              {"reads", {{"count", node.count / 4}, {"p50_us", 210}, {"p99_us", 950}}},
              {"commit_p99_us", leads ? 3900 : 0},
              {"uptime_ms", 93'784'000},
              {"keys", 412},
              {"store_bytes", 96'468'992},
              {"stored_bytes", 96'468'992},
              {"quota_bytes", 8'589'934'592},
              {"peers", Json::array()}};
    for (const Server& peer : nodes_) json["peers"].push_back(peer_of(peer, leads));
    json.update(node.more);
    return json;
  }

  Json peer_of(const Server& peer, bool known) const {
    Json json{{"id", peer.id},          {"http_address", peer.http},  {"connected", peer.connected},
              {"match_index", nullptr}, {"last_contact_ms", nullptr}, {"replication", nullptr}};
    json["reachable"] = peer.connected;
    if (!known) return json;
    json["match_index"] = commit_ - peer.lag;
    json["last_contact_ms"] = peer.up ? 12 : 12'400;
    if (peer.id != leader_) json["replication"] = peer.replication;
    return json;
  }

  std::vector<Server> nodes_;
  Json members_{
      {"cluster_id", "5f3a9c2100000000"}, {"members", Json::array()}, {"change", nullptr}};
  std::string leader_;
  std::uint64_t term_ = 0;
  std::uint64_t commit_ = 1'284'551;
  std::uint64_t seconds_ = 0;
};

}  // namespace anchor::cli::top
