#include "server/clients/etcd_series.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "server/etcd/messages/etcd_errors.h"
#include "server/etcd/messages/etcd_member_id.h"
#include "server/options/version.h"

namespace anchor::server {
namespace {

// Returns a member's id as etcd's labels have it.
std::string label_of(const raft::Member& member) {
  const std::string digits = hex16(etcd::member_id_of(member));
  return digits.substr(digits.find_first_not_of('0'));
}

void collect_etcd_server(const Node& node, Metrics& metrics) {
  const raft::State& state = node.raft().state();
  metrics.gauge("server_is_learner", "1 while this member does not vote")
      .add(state.is_voter() ? 0U : 1U);
  if (const raft::Member* self = state.configuration().find(state.self.id))
    metrics.gauge("server_id", "this member's id").add(1, {{"server_id", label_of(*self)}});
  metrics.counter("server_leader_changes_seen_total", "leader changes that this member has seen")
      .add(node.meters().leader_changes());
  metrics.gauge("server_proposals_committed_total", "index of the last committed entry")
      .add(node.raft().commit_index().value());
  metrics.gauge("server_proposals_applied_total", "index of the last applied entry")
      .add(node.replica().applied_index().value());
  metrics.gauge("server_proposals_pending", "writes that have no outcome yet")
      .add(node.requests().pending_writes());
  metrics.counter("server_proposals_failed_total", "writes that were refused or have timed out")
      .add(node.requests().failed_writes());
  metrics.gauge("server_quota_backend_bytes", "maximum size of the store")
      .add(node.settings().quota_bytes);
  metrics.gauge("mvcc_db_total_size_in_bytes", "size of the store, as counted for the quota")
      .add(node.store().size_bytes());
  metrics.gauge("mvcc_db_total_size_in_use_in_bytes", "the same, since the store has no free pages")
      .add(node.store().size_bytes());
  metrics.gauge("debugging_mvcc_keys_total", "keys in the store").add(node.store().tree().size());
  metrics.gauge("debugging_mvcc_current_revision", "the store's revision")
      .add(node.store().revision().value());
  metrics.gauge("debugging_mvcc_compact_revision", "the oldest revision that can be read")
      .add(node.store().oldest_readable().value());
  const std::string_view cluster_version = kEtcdClusterVersion;
  metrics.gauge("cluster_version", "the version of etcd that the cluster reports")
      .add(1, {{"cluster_version",
                std::string(cluster_version.substr(0, cluster_version.rfind('.')))}});
  metrics.histogram("disk_wal_fsync_duration_seconds", "time to write log entries durably")
      .add(node.disk().all_commits());
}

void collect_etcd_network(const Node& node, Metrics& metrics) {
  const io::PeerTransport& transport = node.peers().transport();
  const std::vector<raft::Member>& members = node.raft().configuration().members;
  const auto add = [&](const Metrics::Samples& samples, const char* label,
                       std::uint64_t io::PeerTraffic::* count) {
    for (const raft::Member& member : members) {
      const auto traffic = transport.traffic().find(member.id);
      if (traffic != transport.traffic().end())
        samples.add(traffic->second.*count, {{label, label_of(member)}});
    }
  };
  add(metrics.counter("network_peer_sent_bytes_total", "bytes of messages to a member"), "To",
      &io::PeerTraffic::sent_bytes);
  add(metrics.counter("network_peer_received_bytes_total", "bytes of messages from a member"),
      "From", &io::PeerTraffic::received_bytes);
  add(metrics.counter("network_peer_sent_failures_total", "messages that could not be sent"), "To",
      &io::PeerTraffic::unsent_count);
  const auto round_trips = metrics.histogram("network_peer_round_trip_time_seconds",
                                             "time until a member has confirmed a message");
  for (const raft::Member& member : members) {
    if (const auto* taken = transport.round_trips(member.id))
      round_trips.add(*taken, {{"To", label_of(member)}});
  }
}

// Returns the labels of each method of gRPC, with its kind.
std::vector<std::pair<std::size_t, Metrics::Labels>> grpc_methods(const RequestTimes& times) {
  std::vector<std::pair<std::size_t, Metrics::Labels>> methods;
  for (std::size_t kind = 0; kind < times.kinds().size(); ++kind) {
    const RequestKind& asked = times.kinds()[kind];
    const std::size_t slash = asked.route.find('/', 1);
    if (!asked.of_etcd || slash == std::string_view::npos) continue;
    const etcd::Method method = etcd_method_of_kind(kind);
    const char* type = etcd::answers_in_stream(method) ? "server_stream" : "unary";
    methods.emplace_back(
        kind, Metrics::Labels{{"grpc_method", std::string(asked.route.substr(slash + 1))},
                              {"grpc_service", std::string(asked.route.substr(1, slash - 1))},
                              {"grpc_type", etcd::is_stream(method) ? "bidi_stream" : type}});
  }
  return methods;
}

}  // namespace

void PutCounter::follow(const kv::History& history) {
  const std::optional<kv::Revision> seen = std::exchange(seen_, history.newest());
  if (!seen || *seen >= history.newest() || history.size() == 0) return;
  for (std::size_t at = history.first_after(std::max(*seen, history.compacted()));
       at < history.size(); at = history.rest_of_run(at).end) {
    if (history[at].after) ++count_;
  }
}

void collect_etcd_series(const Node* node, const PutCounter& puts, Metrics& metrics) {
  collect_process_series(metrics);
  metrics.set_prefix("etcd_");
  metrics.gauge("server_version", "the version of etcd that this server reports")
      .add(1, {{"server_version", kEtcdVersion}});
  metrics.gauge("server_has_leader", "1 while a leader is known")
      .add(node != nullptr && node->raft().leader() ? 1U : 0U);
  metrics.gauge("server_is_leader", "1 while this member is the leader")
      .add(node != nullptr && node->raft().is_leader() ? 1U : 0U);
  if (node == nullptr) return;
  collect_etcd_server(*node, metrics);
  metrics.counter("mvcc_put_total", "keys that this member has seen written").add(puts.count());
  collect_etcd_network(*node, metrics);
}

void collect_grpc_series(const io::GrpcCounts& counts, const RequestTimes& times,
                         Metrics& metrics) {
  static_assert(etcd::kCodeNames.size() == io::GrpcCounts::kCodeCount);
  metrics.set_prefix("etcd_network_client_grpc_");
  metrics.counter("received_bytes_total", "bytes of gRPC messages from clients")
      .add(counts.received_bytes);
  metrics.counter("sent_bytes_total", "bytes of gRPC messages to clients").add(counts.sent_bytes);
  const auto methods = grpc_methods(times);
  std::uint64_t unary = 0;
  std::uint64_t streams = 0;
  for (const auto& [kind, labels] : methods)
    (labels.back().second == "unary" ? unary : streams) += counts.kinds[kind].started;
  metrics.set_prefix("etcd_server_");
  metrics.counter("client_requests_total", "gRPC calls that have begun")
      .add(unary, {{"client_api_version", "unknown"}, {"type", "unary"}})
      .add(streams, {{"client_api_version", "unknown"}, {"type", "stream"}});
  metrics.set_prefix("grpc_server_");
  const auto started = metrics.counter("started_total", "gRPC calls that have begun");
  for (const auto& [kind, labels] : methods) started.add(counts.kinds[kind].started, labels);
  const auto handled = metrics.counter("handled_total", "gRPC calls that have ended, by status");
  for (const auto& [kind, labels] : methods) {
    // The dashboard subtracts these from the calls that have begun, and so needs one of each.
    for (std::size_t code = 0; code < etcd::kCodeNames.size(); ++code) {
      const std::uint64_t count = counts.kinds[kind].ended[code];
      if (count == 0 && code != 0) continue;
      Metrics::Labels all = labels;
      all.emplace(all.begin(), "grpc_code", etcd::kCodeNames[code]);
      handled.add(count, all);
    }
  }
  const auto durations = metrics.histogram("handling_seconds", "duration of unary calls");
  for (const auto& [kind, labels] : methods) {
    if (labels.back().second == "unary" && counts.kinds[kind].started > 0)
      durations.add(times.durations(kind), labels);
  }
}

}  // namespace anchor::server
