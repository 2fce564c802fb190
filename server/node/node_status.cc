#include <algorithm>
#include <iterator>
#include <utility>

#include "server/node/node.h"
#include "server/options/version.h"
#include "server/process/system.h"

// How a node reports on itself and its cluster.
namespace anchor::server {
namespace {

std::vector<raft::ServerId> without(const std::vector<raft::ServerId>& ids,
                                    const std::vector<raft::ServerId>& others) {
  std::vector<raft::ServerId> left;
  std::ranges::set_difference(ids, others, std::back_inserter(left));
  return left;
}

// Returns what kind of change leads from one configuration to the other, as one word.
std::string change_between(const raft::Configuration& from, const raft::Configuration& to) {
  if (to.joint()) {
    const bool more = !without(to.voters, to.outgoing_voters).empty();
    const bool fewer = !without(to.outgoing_voters, to.voters).empty();
    if (more && fewer) return "replace";
    return more ? "promote" : "remove";
  }
  if (from.joint()) return change_between(from, from);
  if (to.members.size() != from.members.size()) {
    return to.members.size() > from.members.size() ? "join" : "remove";
  }
  return "move";
}

// Returns a text such as "1.2 GiB".
std::string readable_size(std::uint64_t bytes) {
  constexpr std::uint64_t kMebi = 1 << 20;
  constexpr std::uint64_t kGibi = 1 << 30;
  const std::uint64_t unit = bytes < kGibi ? kMebi : kGibi;
  const std::uint64_t tenths = bytes * 10 / unit;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) +
         (unit == kGibi ? " GiB" : " MiB");
}

std::uint64_t microseconds(Duration duration) {
  return static_cast<std::uint64_t>(duration.count());
}

NodeStatus::Replication replication_of(const raft::Progress& progress, std::uint64_t chunk_bytes) {
  if (const auto* probe = std::get_if<raft::Probe>(&progress.state)) {
    return {.state = "probe", .in_flight = probe->waiting ? 1U : 0U};
  }
  if (const auto* replicate = std::get_if<raft::Replicate>(&progress.state)) {
    return {.state = "replicate", .in_flight = replicate->in_flight.size()};
  }
  const auto& sending = std::get<raft::SendSnapshot>(progress.state);
  const std::uint64_t open_bytes = sending.sent_bytes - sending.acknowledged_bytes;
  return {.state = "snapshot",
          .in_flight = (open_bytes + chunk_bytes - 1) / chunk_bytes,
          .sent_bytes = sending.sent_bytes,
          .total_bytes = sending.file.size_bytes};
}

}  // namespace

NodeStatus::Role Node::role() const {
  if (raft().is_leader()) return NodeStatus::Role::kLeader;
  if (removed() || !raft().state().is_voter()) return NodeStatus::Role::kLearner;
  const bool candidate = std::holds_alternative<raft::Candidate>(raft().role());
  return candidate ? NodeStatus::Role::kCandidate : NodeStatus::Role::kFollower;
}

NodeStatus::PeerStatus Node::peer_status(const raft::Member& member, Instant now) const {
  const bool self = member.id == raft().state().self.id;
  NodeStatus::PeerStatus peer{.id = member.id.name(),
                              .address = member.address,
                              .http_address = member.http_address,
                              .connected = self || transport_.connected(member.id)};
  const auto known = raft().leader();
  if (self) {
    peer.role = role();
  } else if (known && known->peer.id == member.id) {
    peer.role = NodeStatus::Role::kLeader;
  } else if (!raft().configuration().is_voter(member.id)) {
    peer.role = NodeStatus::Role::kLearner;
  }
  const auto* leading = std::get_if<raft::Leader>(&raft().role());
  if (leading == nullptr) return peer;
  if (self) {
    peer.match_index = raft().log().durable_index().value();
    peer.last_contact_ms = 0;
    return peer;
  }
  const raft::Progress& progress = leading->followers.at(member.id);
  peer.match_index = progress.match.value();
  peer.last_contact_ms = ceil_ms(now - progress.last_heard);
  peer.replication = replication_of(progress, raft().state().options.snapshot_chunk_bytes);
  return peer;
}

NodeStatus Node::status() const {
  const raft::State& state = raft().state();
  NodeStatus status{
      .node_id = state.self.id.name(),
      .role = role(),
      .term = raft().term().value(),
      .commit_index = raft().commit_index().value(),
      // A dropped state includes no entry, so its digest is compared with no other.
      .applied_index = state.state_is_dropped() ? 0 : replica_.applied_index().value(),
      .revision = replica_.store().revision().value(),
      .digest = replica_.store().digest(),
      .state_trusted = replica_.serves() || state.state_is_dropped(),
      .history_contradicts = state.contradicted,
      .short_of_disk = disk_watch_->latest().short_of_disk,
      .short_of_memory = memory_room_ == MemoryRoom::kShort,
      .write_trouble = write_trouble_.lasting(boottime_now()),
      .slow_disk = disk_.slow(io::DiskWriter::Clock::now()),
      .fsync_p99_us = microseconds(disk_.commits().p99()),
      .commit_p99_us = microseconds(meters_.commits().p99()),
      .keys = replica_.store().tree().size(),
      .store_bytes = replica_.store().size_bytes(),
      .quota_bytes = settings().quota_bytes,
      .version = version(),
      .cluster_id = state.cluster_id.value(),
      .boot = state.boot.value()};
  if (const auto known = leader()) {
    status.leader_id = known->id;
    status.leader_http_address = known->http_address;
  }
  if (const auto why = no_leader()) {
    status.no_leader.emplace(why->reason);
    for (const raft::ServerId& id : why->missing) {
      status.no_leader->missing_votes.push_back(id.name());
    }
  }
  const Instant now = boottime_now();
  for (const raft::Member& member : raft().configuration().members) {
    status.peers.push_back(peer_status(member, now));
  }
  if (const auto* leading = std::get_if<raft::Leader>(&raft().role())) {
    for (const auto& [id, progress] : leading->followers) {
      status.replication_lag[id.name()] = raft().log().last().index - progress.match;
    }
  }
  return status;
}

// Returns the promotion of a learner that is still catching up; nullopt if there is none.
std::optional<ClusterMembers::Change> Node::catching_up() const {
  for (const raft::Member& member : raft().configuration().members) {
    if (!member.awaits_promotion) continue;
    ClusterMembers::Change change{
        .kind = "promote", .phase = "catching_up", .id = member.id.name(), .progress = {}};
    if (const auto* leading = std::get_if<raft::Leader>(&raft().role())) {
      const double last = static_cast<double>(raft().log().last().index.value());
      change.progress = static_cast<double>(leading->followers.at(member.id).match.value()) / last;
    }
    return change;
  }
  return std::nullopt;
}

std::optional<ClusterMembers::Change> Node::change() const {
  const raft::Configuration& newest = raft().configuration();
  const auto& committed = raft().log().configuration_at(raft().commit_index());
  const bool open = committed.index != raft().log().configuration_index();
  if (!open && !newest.joint()) return catching_up();
  const raft::Configuration& from = committed.configuration ? *committed.configuration : newest;
  return ClusterMembers::Change{.kind = change_between(from, newest),
                                .phase = newest.joint() ? "joint" : "committing",
                                .id = {},
                                .progress = {}};
}

ClusterMembers Node::members() const {
  const auto known = raft().leader();
  ClusterMembers members{.cluster_id = raft().state().cluster_id.value()};
  for (const raft::Member& member : raft().configuration().members) {
    members.members.push_back({.id = member.id.name(),
                               .address = member.address,
                               .http_address = member.http_address,
                               .learner = !raft().configuration().is_voter(member.id),
                               .leader = known && known->peer.id == member.id});
  }
  members.change = change();
  if (raft().configuration().joint()) {
    const auto name = [](const raft::ServerId& id) { return id.name(); };
    std::ranges::transform(raft().configuration().outgoing_voters,
                           std::back_inserter(members.old_voters), name);
    std::ranges::transform(raft().configuration().voters, std::back_inserter(members.new_voters),
                           name);
  }
  return members;
}

std::vector<raft::ServerId> Node::insecure_members() const {
  std::vector<raft::ServerId> ids;
  for (const raft::Member& member : raft().configuration().members) {
    if (!transport_.requires_tls(member.peer())) ids.push_back(member.id);
  }
  return ids;
}

std::vector<HealthCheck> Node::health() const {
  std::vector<HealthCheck> checks{{.name = "leader"},
                                  {.name = "log"},
                                  {.name = "storage"},
                                  {.name = "member"},
                                  {.name = "state"}};
  if (removed()) checks[3].failure = "removed";
  if (const auto why = no_leader()) {
    checks[0].failure = "no leader: " + why->reason;
  } else if (!raft().leader()) {
    checks[0].failure = "no leader is known";
  }
  // The data must include everything that was committed until a short time ago, on any server.
  const auto age = replica_.data_age();
  if (!age || *age > std::max<Duration>(10 * raft().state().options.election_timeout, 3s)) {
    checks[1].failure = removed() || raft().state().contradicted || raft().state().replaced
                            ? "no longer receives entries"
                            : "catching up with the leader";
  }
  if (raft().state().contradicted) {
    checks[4].failure = "a leader's log contradicts writes that this server has committed. " +
                        std::string(raft::kContradictionAdvice);
  } else if (raft().state().state_is_dropped()) {
    checks[4].failure = "catching up with the leader's snapshot";
  } else if (!replica_.serves() && !raft().state().replaced) {
    checks[4].failure =
        "this server's data differs from the majority's, or no majority has the same data";
  }
  constexpr auto kStalled = 5s;
  const auto oldest = disk_.oldest_pending_since();
  if (oldest && io::DiskWriter::Clock::now() - *oldest > kStalled) {
    checks[2].failure = "the disk has not answered for more than 5 s";
  } else if (const io::DiskRoomFound& room = disk_watch_->latest(); room.short_of_disk) {
    // Reads and deletes still work. If clients were sent elsewhere, they could not free space here.
    checks[2].failure = "short of disk: " + readable_size(room.free_bytes) + " left";
    checks[2].bearable = true;
  } else if (memory_room_ == MemoryRoom::kShort) {
    checks[2].failure = "short of memory: " + readable_size(memory_.resident_bytes()) + " of " +
                        readable_size(memory_.budget().limit_bytes()) + " used";
    checks[2].bearable = true;
  }
  return checks;
}

// Entries that are not applied yet may have data.
bool Node::held_data() const {
  const kv::Store& store = replica_.store();
  return replica_.applied_index() < raft().log().last().index ||
         store.revision() > kv::Revision(1) || store.leases().size() > 0 ||
         store.sessions().size() > 0 || store.access().version() > 0;
}

std::optional<raft::NoLeader> Node::no_leader() const {
  const bool lasts = boottime_now() - leader_known_at_ >= options_.replica.leader_wait;
  if (raft().leader() || !lasts) return std::nullopt;
  return raft::explain_no_leader(raft());
}

// --- Metrics ------------------------------------------------------------------------------------

void Node::collect(Metrics& metrics, std::size_t etcd_watches) const {
  collect_consensus(metrics);
  collect_writes(metrics);
  collect_peers(metrics);
  collect_store(metrics);
  metrics.gauge("watchers", "watches of this server's clients").add(watches_.size() + etcd_watches);
  const auto failed =
      metrics.gauge("check_failed", "1 while this check of /readyz makes the server unready");
  for (const HealthCheck& check : health()) {
    failed.add(check.failure && !check.bearable ? 1U : 0U, {{"check", check.name}});
  }
  const io::DiskRoomFound& room = disk_watch_->latest();
  // Without a reserve, the free space is not measured.
  if (options_.disk_reserve_bytes > 0) {
    metrics.gauge("disk_free_bytes", "free disk space, without the reserve").add(room.free_bytes);
  }
  metrics.gauge("short_of_disk", "1 while the disk is nearly full")
      .add(room.short_of_disk ? 1U : 0U);
  metrics.gauge("memory_used_bytes", "anonymous memory of this process")
      .add(memory_.resident_bytes());
  metrics.gauge("memory_limit_bytes", "memory that this process may use")
      .add(memory_.budget().limit_bytes());
  metrics.gauge("short_of_memory", "1 while the memory is nearly full")
      .add(memory_room_ == MemoryRoom::kShort ? 1U : 0U);
  metrics.histogram("disk_commit_duration_seconds", "time to write log entries durably to the disk")
      .add(disk_.all_commits());
  metrics
      .histogram("snapshot_duration_seconds",
                 "time from the start of a snapshot until it is durable")
      .add(meters_.snapshots());
  metrics.histogram("step_duration_seconds", "duration of the steps of the state machine")
      .add(meters_.steps());
}

void Node::collect_leadership(Metrics& metrics, bool has_leader, bool is_leader) {
  metrics.gauge("has_leader", "1 while a leader is known").add(has_leader ? 1U : 0U);
  metrics.gauge("is_leader", "1 while this server is the leader").add(is_leader ? 1U : 0U);
}

void Node::collect_consensus(Metrics& metrics) const {
  collect_leadership(metrics, raft().leader().has_value(), raft().is_leader());
  metrics
      .counter("leader_changes_total",
               "leader changes that this server has seen, at most one in each term")
      .add(meters_.leader_changes());
  metrics.gauge("term", "the current term").add(raft().term().value());
  metrics.gauge("commit_index", "index of the last log entry that is known to be committed")
      .add(raft().commit_index().value());
  metrics.gauge("applied_index", "index of the last log entry that the store has applied")
      .add(replica_.applied_index().value());
  metrics.gauge("log_bytes", "size of the entries in the log").add(raft().log().bytes());
  metrics.counter("digest_checks_total", "comparisons of the members' data")
      .add(meters_.digest_checks());
  metrics
      .counter("digest_mismatches_total",
               "times that this server found its data to differ from the majority's, or no "
               "majority with the same data")
      .add(meters_.digest_mismatches());
}

void Node::collect_writes(Metrics& metrics) const {
  metrics.gauge("proposals_pending", "writes of this server's clients that have no outcome yet")
      .add(pending_writes_);
  metrics
      .counter("proposals_failed_total",
               "writes of this server's clients that were refused, or whose outcome is unknown")
      .add(failed_writes_);
  metrics.counter("proposals_committed_total", "entries committed since this server started")
      .add(meters_.committed(replica_));
  metrics.counter("proposals_applied_total", "entries applied since this server started")
      .add(meters_.applied(replica_));
}

void Node::collect_peers(Metrics& metrics) const {
  metrics.gauge("members", "members of the cluster, including learners")
      .add(raft().configuration().members.size());
  const auto round_trips = metrics.histogram(
      "peer_round_trip_seconds",
      "time from sending a message to another server until that server has received it");
  for (const raft::Member& member : raft().configuration().members) {
    const auto* taken = transport_.round_trips(member.id);
    if (taken != nullptr) round_trips.add(*taken, {{"peer", member.id.name()}});
  }
  const auto lag = metrics.gauge(
      "peer_match_lag_entries",
      "log entries that another server does not have yet; reported by the leader only");
  const auto* leading = std::get_if<raft::Leader>(&raft().role());
  if (leading == nullptr) return;
  for (const auto& [id, progress] : leading->followers) {
    lag.add(raft().log().last().index - progress.match, {{"peer", id.name()}});
  }
}

void Node::collect_store(Metrics& metrics) const {
  const kv::Store& store = replica_.store();
  metrics.gauge("keys", "keys in the store").add(store.tree().size());
  metrics.gauge("leases", "leases in the store").add(store.leases().size());
  metrics.gauge("sessions", "sessions in the store").add(store.sessions().size());
  metrics.gauge("db_bytes", "size of the store, as counted for the quota").add(store.size_bytes());
  metrics.gauge("history_bytes", "size that the history adds to the store, as in a snapshot")
      .add(store.snapshot_bytes() - store.size_bytes());
  metrics.gauge("quota_bytes", "maximum size of the store").add(settings().quota_bytes);
}

}  // namespace anchor::server
