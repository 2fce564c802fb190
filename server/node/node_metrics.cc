#include "server/node/node_metrics.h"

namespace anchor::server {
namespace {

void collect_leadership(Metrics& metrics, bool has_leader, bool is_leader) {
  metrics.gauge("has_leader", "1 while a leader is known").add(has_leader ? 1U : 0U);
  metrics.gauge("is_leader", "1 while this server is the leader").add(is_leader ? 1U : 0U);
}

void collect_consensus(const Node& node, Metrics& metrics) {
  collect_leadership(metrics, node.raft().leader().has_value(), node.raft().is_leader());
  metrics
      .counter("leader_changes_total",
               "leader changes that this server has seen, at most one in each term")
      .add(node.meters().leader_changes());
  metrics.gauge("term", "the current term").add(node.raft().term().value());
  metrics.gauge("commit_index", "index of the last log entry that is known to be committed")
      .add(node.raft().commit_index().value());
  metrics.gauge("applied_index", "index of the last log entry that the store has applied")
      .add(node.replica().applied_index().value());
  metrics.gauge("log_bytes", "size of the entries in the log").add(node.raft().log().bytes());
  metrics.counter("digest_checks_total", "comparisons of the members' data")
      .add(node.meters().digest_checks());
  metrics
      .counter("digest_mismatches_total",
               "times that this server found its data to differ from the majority's, or no "
               "majority with the same data")
      .add(node.meters().digest_mismatches());
}

void collect_writes(const Node& node, Metrics& metrics) {
  metrics.gauge("proposals_pending", "writes of this server's clients that have no outcome yet")
      .add(node.requests().pending_writes());
  metrics
      .counter("proposals_failed_total",
               "writes of this server's clients that were refused, or whose outcome is unknown")
      .add(node.requests().failed_writes());
  metrics
      .counter("quota_refusals_total",
               "writes of this server's clients that the quota of a prefix or user, or a reserve, "
               "has refused")
      .add(node.requests().refused_shares());
  metrics.counter("proposals_committed_total", "entries committed since this server started")
      .add(node.meters().committed(node.replica()));
  metrics.counter("proposals_applied_total", "entries applied since this server started")
      .add(node.meters().applied(node.replica()));
}

void collect_peers(const Node& node, Metrics& metrics) {
  metrics.gauge("members", "members of the cluster, including learners")
      .add(node.raft().configuration().members.size());
  const auto round_trips = metrics.histogram(
      "peer_round_trip_seconds",
      "time from sending a message to another server until that server has received it");
  for (const raft::Member& member : node.raft().configuration().members) {
    const auto* taken = node.peers().transport().round_trips(member.id);
    if (taken != nullptr) round_trips.add(*taken, {{"peer", member.id.name()}});
  }
  const auto lag = metrics.gauge(
      "peer_match_lag_entries",
      "log entries that another server does not have yet; reported by the leader only");
  const auto* leading = std::get_if<raft::Leader>(&node.raft().role());
  if (leading == nullptr) return;
  for (const auto& [id, progress] : leading->followers) {
    lag.add(node.raft().log().last().index - progress.match, {{"peer", id.name()}});
  }
}

void collect_store(const Node& node, Metrics& metrics) {
  const kv::Store& store = node.store();
  metrics.gauge("keys", "keys in the store").add(store.tree().size());
  metrics.gauge("leases", "leases in the store").add(store.leases().size());
  metrics.gauge("sessions", "sessions in the store").add(store.sessions().size());
  metrics.gauge("db_bytes", "size of the store, as counted for the quota").add(store.size_bytes());
  metrics.gauge("history_bytes", "size that the history adds to the store, as in a snapshot")
      .add(store.plain_snapshot_bytes() - store.size_bytes());
  metrics.gauge("quota_bytes", "maximum size of the store").add(node.settings().quota_bytes);
}

void collect_scrub(const NodeScrub::Progress& scrub, Metrics& metrics) {
  metrics.counter("scrub_passes_total", "complete passes of the scrub over this server's files")
      .add(scrub.passes);
  metrics.counter("scrub_read_bytes_total", "bytes that the scrub has read and verified")
      .add(scrub.read_bytes);
  metrics.counter("scrub_findings_total", "damaged records and files that the scrub has found")
      .add(scrub.findings);
}

}  // namespace

void collect_metrics(const Node& node, std::size_t watches, Metrics& metrics) {
  collect_consensus(node, metrics);
  collect_writes(node, metrics);
  collect_peers(node, metrics);
  collect_store(node, metrics);
  collect_scrub(node.scrub().progress(), metrics);
  metrics.gauge("watchers", "watches of this server's clients").add(watches);
  const auto failed =
      metrics.gauge("check_failed", "1 while this check of /readyz makes the server unready");
  for (const HealthCheck& check : health_of(node)) {
    failed.add(check.failure && !check.bearable ? 1U : 0U, {{"check", check.name}});
  }
  const io::DiskRoomFound& room = node.disk_room();
  if (node.options().disk_reserve_bytes > 0 && room.measured) {
    metrics.gauge("disk_free_bytes", "free disk space, without the reserve").add(room.free_bytes);
  }
  metrics.gauge("short_of_disk", "1 while the disk is nearly full")
      .add(room.short_of_disk ? 1U : 0U);
  metrics.gauge("memory_used_bytes", "anonymous memory of this process")
      .add(node.memory().watch().resident_bytes());
  metrics.gauge("memory_limit_bytes", "memory that this process may use")
      .add(node.memory().watch().budget().limit_bytes());
  metrics.gauge("short_of_memory", "1 while the memory is nearly full")
      .add(node.memory().room() == MemoryRoom::kShort ? 1U : 0U);
  metrics.histogram("disk_commit_duration_seconds", "time to write log entries durably to the disk")
      .add(node.disk().all_commits());
  metrics
      .histogram("snapshot_duration_seconds",
                 "time from the start of a snapshot until it is durable")
      .add(node.meters().snapshots());
  metrics.histogram("step_duration_seconds", "duration of the steps of the state machine")
      .add(node.meters().steps());
}

void collect_compression_metrics(const Node& node, Metrics& metrics) {
  const kv::Store& store = node.store();
  metrics.gauge("db_stored_bytes", "size of the store with compressed values, and dictionaries")
      .add(store.stored_bytes());
  metrics.gauge("history_stored_bytes", "size that the history adds, with compressed values")
      .add(store.snapshot_bytes() - store.stored_bytes());
  metrics
      .gauge("memory_holds_bytes",
             "quota that this server's memory would hold if values compress as they do now")
      .add(memory_holds_bytes(node));
  metrics.gauge("compressed_values", "keys whose value is compressed")
      .add(store.compression().items());
  metrics.gauge("dictionaries", "dictionaries for compression, including retired ones")
      .add(store.compression().held().size());
}

void collect_metrics_without_node(Metrics& metrics) {
  collect_leadership(metrics, /*has_leader=*/false, /*is_leader=*/false);
}

}  // namespace anchor::server
