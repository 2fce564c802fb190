#include "server/node/node_status.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/released_texts.h"
#include "core/base/text.h"
#include "core/raft/waits.h"
#include "io/loop/loop_handles.h"
#include "server/node/node.h"
#include "server/process/system.h"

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

monitor::Replication replication_of(const raft::Progress& progress, std::uint64_t chunk_bytes) {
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

monitor::Role role_of(const Node& node) {
  if (node.raft().is_leader()) return monitor::Role::kLeader;
  if (node.removed() || !node.raft().state().is_voter()) return monitor::Role::kLearner;
  const bool candidate = std::holds_alternative<raft::Candidate>(node.raft().role());
  return candidate ? monitor::Role::kCandidate : monitor::Role::kFollower;
}

monitor::Timing timing_of(const raft::State& state, Instant now) {
  const Duration lag = state.measurements.lag();
  return {.configured_timeout_ms = io::ceil_ms(state.options.election_timeout),
          .election_timeout_ms = io::ceil_ms(state.timeout),
          .vote_wait_ms = io::ceil_ms(raft::wait_for_votes(state)),
          .loop_lag_us = microseconds(lag),
          .starved = lag >= raft::Measurements::kStarvedLag,
          .recent_elections = state.measurements.elections_since(now - monitor::kRecentElections)};
}

// A firewall that drops packets ends no connection at first, so the pings count too.
bool is_reachable(const Node& node, const raft::ServerId& id) {
  const raft::State& state = node.raft().state();
  const bool pings = state.is_voter() && state.configuration().is_voter(id);
  return node.peers().transport().connected(id) && !(pings && state.measurements.is_silent(id));
}

monitor::Peer peer_status(const Node& node, const raft::Member& member, Instant now) {
  const bool self = member.id == node.raft().state().self.id;
  monitor::Peer peer{.id = member.id.name(),
                     .address = member.address,
                     .http_address = member.http_address,
                     .connected = self || node.peers().transport().connected(member.id)};
  peer.reachable = self || is_reachable(node, member.id);
  peer.blocked = node.raft().state().blocked_paths.is_blocked(member.id, now);
  const raft::Measurements::Link* link = node.raft().state().measurements.link(member.id);
  if (link != nullptr && link->round_trip.current() > Duration())
    peer.round_trip_us = microseconds(link->round_trip.current());
  const auto known = node.raft().leader();
  if (self) {
    peer.role = role_of(node);
  } else if (known && known->peer.id == member.id) {
    peer.role = monitor::Role::kLeader;
  } else if (!node.raft().configuration().is_voter(member.id)) {
    peer.role = monitor::Role::kLearner;
  }
  const auto* leading = std::get_if<raft::Leader>(&node.raft().role());
  if (leading == nullptr) return peer;
  if (self) {
    peer.match_index = node.raft().log().durable_index().value();
    peer.last_contact_ms = 0;
    return peer;
  }
  const raft::Progress& progress = leading->followers.at(member.id);
  peer.match_index = progress.match.value();
  peer.last_contact_ms = io::ceil_ms(now - progress.last_heard);
  peer.replication = replication_of(progress, node.raft().state().options.snapshot_chunk_bytes);
  return peer;
}

// Returns the promotion of a learner that is still catching up; nullopt if there is none.
std::optional<monitor::Change> catching_up(const Node& node) {
  for (const raft::Member& member : node.raft().configuration().members) {
    if (!member.awaits_promotion) continue;
    monitor::Change change{.kind = "promote", .phase = "catching_up", .id = member.id.name()};
    if (const auto* leading = std::get_if<raft::Leader>(&node.raft().role())) {
      const double last = static_cast<double>(node.raft().log().last().index.value());
      change.progress = static_cast<double>(leading->followers.at(member.id).match.value()) / last;
    }
    return change;
  }
  return std::nullopt;
}

std::optional<monitor::Change> change_of(const Node& node) {
  const raft::Configuration& newest = node.raft().configuration();
  const auto& committed = node.raft().log().configuration_at(node.raft().commit_index());
  const bool open = committed.index != node.raft().log().configuration_index();
  if (!open && !newest.joint()) return catching_up(node);
  const raft::Configuration& from = committed.configuration ? *committed.configuration : newest;
  return monitor::Change{.kind = change_between(from, newest),
                         .phase = newest.joint() ? "joint" : "committing"};
}

}  // namespace

monitor::Status status_of(const Node& node) {
  const raft::State& state = node.raft().state();
  monitor::Status status{
      .id = state.self.id.name(),
      .role = role_of(node),
      .term = node.raft().term().value(),
      .commit_index = node.raft().commit_index().value(),
      // A dropped state includes no entry, so its digest is compared with no other.
      .applied_index = state.state_is_dropped() ? 0 : node.replica().applied_index().value(),
      .revision = node.store().revision().value(),
      .digest = hex16(node.store().digest()),
      .state_trusted =
          node.replica().serves() || state.state_is_dropped() || state.hard_state.log_end_unknown,
      .history_contradicts = state.trust.contradicted(),
      .short_of_disk = node.disk_room().short_of_disk,
      .short_of_memory = node.memory().room() == MemoryRoom::kShort,
      .write_trouble =
          std::string(node.requests().write_trouble().lasting(boottime_now()).value_or("")),
      .slow_disk = node.disk().slow(io::DiskWriter::Clock::now()),
      .fsync_p99_us = microseconds(node.disk().commits().p99()),
      .commit_p99_us = microseconds(node.meters().commits().p99()),
      .keys = node.store().tree().size(),
      .store_bytes = node.store().size_bytes(),
      .quota_bytes = node.settings().quota_bytes,
      .stored_bytes = node.store().stored_bytes(),
      .memory_holds_bytes = memory_holds_bytes(node),
      .cluster_id = hex16(state.cluster_id.value()),
      .boot = state.boot.value()};
  const NodeScrub::Progress& scrub = node.scrub().progress();
  status.scrub = {scrub.passes, scrub.read_bytes, scrub.findings, scrub.of_pass};
  if (const auto known = node.leader()) {
    status.leader_id = known->id;
    status.leader_http_address = known->http_address;
  }
  if (const auto why = node.no_leader()) {
    status.no_leader.reason = why->reason;
    for (const raft::ServerId& id : why->missing) {
      status.no_leader.missing_votes.push_back(id.name());
    }
  }
  const Instant now = boottime_now();
  status.timing = timing_of(state, now);
  if (const auto began = state.writes.oldest_began(); began && state.disk_stalls())
    status.disk_stall_ms = io::ceil_ms(now - *began);
  status.leader_priority = state.options.leader_priority;
  for (const raft::Member& member : node.raft().configuration().members) {
    status.peers.push_back(peer_status(node, member, now));
  }
  if (const auto* leading = std::get_if<raft::Leader>(&node.raft().role())) {
    for (const auto& [id, progress] : leading->followers) {
      status.replication_lag[id.name()] = node.raft().log().last().index - progress.match;
    }
  }
  return status;
}

monitor::Status status_without_node(std::string id) {
  return {.id = std::move(id), .digest = hex16(0), .cluster_id = hex16(0)};
}

std::uint64_t memory_holds_bytes(const Node& node) {
  const kv::Store& store = node.store();
  const std::uint64_t stored_mib = node.memory().watch().budget().state_bytes() >> 20;
  const std::uint64_t mib = store.stored_bytes() < store.size_bytes()
                                ? stored_mib * store.size_bytes() / store.stored_bytes()
                                : stored_mib;
  return std::min(mib << 20,
                  std::ranges::find(kv::kSettings, "quota_bytes", &kv::Setting::name)->most);
}

monitor::HeldData held_data(const Node& node) {
  return {node.raft().state().self.id.name(), memory_holds_bytes(node), node.store().size_bytes(),
          node.store().stored_bytes()};
}

monitor::Members members_of(const Node& node) {
  const auto known = node.raft().leader();
  monitor::Members members{.cluster_id = hex16(node.raft().state().cluster_id.value())};
  for (const raft::Member& member : node.raft().configuration().members) {
    members.members.push_back({.id = member.id.name(),
                               .address = member.address,
                               .http_address = member.http_address,
                               .learner = !node.raft().configuration().is_voter(member.id),
                               .leader = known && known->peer.id == member.id});
  }
  members.change = change_of(node);
  if (node.raft().configuration().joint()) {
    const auto name = [](const raft::ServerId& id) { return id.name(); };
    std::ranges::transform(node.raft().configuration().outgoing_voters,
                           std::back_inserter(members.old_voters), name);
    std::ranges::transform(node.raft().configuration().voters,
                           std::back_inserter(members.new_voters), name);
  }
  return members;
}

std::vector<HealthCheck> health_of(const Node& node) {
  std::vector<HealthCheck> checks{{.name = "leader"},
                                  {.name = "log"},
                                  {.name = "storage"},
                                  {.name = "member"},
                                  {.name = "state"}};
  const bool is_repairing = node.raft().state().hard_state.log_end_unknown;
  if (is_repairing) checks[3].failure = std::string("being repaired: ") + kLogBeingReplaced;
  if (node.removed()) checks[3].failure = "removed";
  if (const auto why = node.no_leader()) {
    checks[0].failure = "no leader: " + why->reason;
  } else if (!node.raft().leader()) {
    checks[0].failure = "no leader is known";
  }
  // The data must include everything that was committed until a short time ago, on any server.
  const auto age = node.replica().data_age();
  if (!age || *age > std::max<Duration>(10 * node.raft().state().timeout, 3s)) {
    checks[1].failure = node.removed() || node.raft().state().trust.contradicted() ||
                                node.raft().state().trust.replaced()
                            ? "no longer receives entries"
                            : std::string(released_text::kCatchingUp) + " with the leader";
  }
  if (node.raft().state().trust.contradicted()) {
    checks[4].failure = "a leader's log contradicts writes that this server has committed. " +
                        std::string(raft::kContradictionAdvice);
  } else if (node.raft().state().state_is_dropped()) {
    checks[4].failure = std::string(released_text::kCatchingUp) + " with the leader's snapshot";
  } else if (!node.replica().serves() && !node.raft().state().trust.replaced() && !is_repairing) {
    checks[4].failure =
        "this server's data differs from the majority's, or no majority has the same data";
  }
  constexpr auto kStalled = 5s;
  const auto oldest = node.disk().oldest_pending_since();
  if (const auto vanished = node.files().warning()) {
    checks[2].failure = vanished->text;
  } else if (oldest && io::DiskWriter::Clock::now() - *oldest > kStalled) {
    checks[2].failure = "the disk has not answered for more than 5 s";
  } else if (const io::DiskRoomFound& room = node.disk_room(); room.short_of_disk) {
    // Reads and deletes still work. If clients were sent elsewhere, they could not free space here.
    checks[2].failure = "short of disk: " + readable_size(room.free_bytes) + " left";
    checks[2].bearable = true;
  } else if (node.memory().room() == MemoryRoom::kShort) {
    checks[2].failure =
        "short of memory: " + readable_size(node.memory().watch().resident_bytes()) + " of " +
        readable_size(node.memory().watch().budget().limit_bytes()) + " used";
    checks[2].bearable = true;
  }
  return checks;
}

}  // namespace anchor::server
