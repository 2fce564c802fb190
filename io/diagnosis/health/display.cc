#include "io/diagnosis/health/display.h"

#include <algorithm>
#include <cctype>
#include <cmath>

#include "core/base/text.h"
#include "io/diagnosis/health/backup_age.h"

namespace anchor::monitor {
namespace {

TonedText role_text(const Cluster& cluster, const Node& node, Instant now) {
  const std::string role = role_of(cluster, node);
  if (role == "LEADER") return {role, Tone::kGood};
  // The time since the last reply is also the age of the other columns.
  if (role == "DOWN") {
    return {node.answered ? role + " " + age(now - *node.answered) : role, Tone::kBad};
  }
  return {role, role == "FOLLOWER" || role == "ASKING" ? Tone::kPlain : Tone::kWarning};
}

TonedText lag_text(const Cluster& cluster, const Node& node) {
  const auto lag = match_lag(cluster, node);
  if (!lag) return {"-"};
  return *lag < kMuchLag ? TonedText{grouped(*lag)}
                         : TonedText{grouped(*lag) + " !", Tone::kWarning};
}

// Returns when the leader last heard the node. If that is unknown and the node does not answer,
// returns when it last answered.
TonedText contact_text(const Cluster& cluster, const Node& node, Instant now) {
  const Node* const leader = cluster.leader();
  if (leader == &node) return {"-"};
  const Peer* const peer = leader == nullptr ? nullptr : leader->status->peer(node.id);
  std::optional<Duration> silence;
  if (peer != nullptr && peer->last_contact_ms) {
    silence = std::chrono::milliseconds(*peer->last_contact_ms);
  } else if (!node.problem.empty() && node.answered) {
    silence = now - *node.answered;
  }
  if (!silence) return {"-"};
  return *silence < 2s ? TonedText{span_of_time(*silence)}
                       : TonedText{span_of_time(*silence) + " !", Tone::kBad};
}

TonedText state_of(const Peer& peer) {
  const std::uint64_t silence = peer.last_contact_ms.value_or(0);
  if (silence >= kSilentMs) {
    return {"SILENT " + span_of_time(std::chrono::milliseconds(silence)), Tone::kBad};
  }
  if (!peer.replication) return {};
  const Replication& replication = *peer.replication;
  if (replication.state == "replicate") {
    return {"PIPELINE " + std::to_string(replication.in_flight), Tone::kGood};
  }
  if (replication.state == "snapshot") return {"SNAPSHOT", Tone::kAccent};
  return {"PROBE", Tone::kWarning};
}

double share_of(std::uint64_t part, std::uint64_t whole) {
  if (whole == 0) return 0;
  return std::min(static_cast<double>(part) / static_cast<double>(whole), 1.0);
}

// Returns the length of a follower's bar: 1 up to a lag of 1,000 entries, which is normal under
// load. Each quarter less means ten times the lag.
double nearness(std::uint64_t lag) {
  constexpr double kNear = 1000;
  return std::clamp(1 - std::log10(static_cast<double>(lag + 1) / kNear) / 4, 0.0, 1.0);
}

// Returns "snapshot 61%  410 MiB of 672 MiB  38 MiB/s  ETA 7.0 s".
std::string snapshot_text(const Replication& replication, double rate) {
  if (replication.sent_bytes >= replication.total_bytes && replication.total_bytes > 0) {
    return "snapshot of " + amount(replication.total_bytes) + " sent, being installed";
  }
  const double share = share_of(replication.sent_bytes, replication.total_bytes);
  std::string text = "snapshot " + std::to_string(static_cast<int>(share * 100)) + "%  " +
                     amount(replication.sent_bytes) + " of " + amount(replication.total_bytes);
  if (rate >= 1) {
    const auto left = static_cast<double>(replication.total_bytes - replication.sent_bytes) / rate;
    text += "  " + amount(static_cast<std::uint64_t>(rate)) + "/s  ETA " +
            span_of_time(std::chrono::seconds(std::max(std::llround(left), 1LL)));
  }
  return text;
}

Traffic sum_of(const Cluster& cluster, const char* name, std::optional<double> Node::* rate,
               Requests Status::* kind) {
  Traffic sum{name};
  double busiest = -1;
  for (const Node& node : cluster.nodes()) {
    if (!node.answers()) continue;
    const Requests& requests = (*node.status).*kind;
    const std::optional<double> per_second = node.*rate;
    if (per_second) sum.per_second = sum.per_second.value_or(0) + *per_second;
    // A node reports its latencies for a while after its last request.
    if (per_second == 0.0) continue;
    if (per_second.value_or(0) > busiest) {
      busiest = per_second.value_or(0);
      sum.p50_us = requests.p50_us;
    }
    sum.p99_us = std::max(sum.p99_us, requests.p99_us);
  }
  return sum;
}

std::string store_text(const Status& status) {
  std::string text = amount(status.store_bytes);
  if (status.quota_bytes > 0) text += " of " + amount(status.quota_bytes);
  return text;
}

}  // namespace

std::string role_of(const Cluster& cluster, const Node& node) {
  if (!node.problem.empty()) return "DOWN";
  if (!node.status) return "ASKING";
  const Members* const members = cluster.members();
  const bool listed = members == nullptr || members->member(node.id) != nullptr;
  if (node.removed() || !listed) return "REMOVED";
  std::string role(name_of(node.status->role));
  for (char& c : role) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return role;
}

NodeRow row_of(const Cluster& cluster, const Node& node, Instant now) {
  static const Status kUnknown;
  const Status& status = node.status ? *node.status : kUnknown;
  const auto told = [&](const std::string& text) { return node.status ? text : "-"; };
  const auto operations = node.operations_per_second();
  return {{{node.name()},
           role_text(cluster, node, now),
           {told(grouped(status.term))},
           {told(grouped(status.commit_index))},
           {told(grouped(status.applied_index))},
           lag_text(cluster, node),
           contact_text(cluster, node, now),
           {told(latency(status.fsync_p99_us)), status.slow_disk ? Tone::kWarning : Tone::kPlain},
           {told(version_with_commit(status.version, status.build_commit))},
           {operations ? short_number(*operations) : "-"}}};
}

ReplicationRow replication_row(const Node& leader, const Peer& peer) {
  if (!peer.replication || peer.replication->state != "snapshot") {
    const std::uint64_t match = peer.match_index.value_or(0);
    const std::uint64_t commit = leader.status->commit_index;
    return {state_of(peer), match == 0 ? 0 : nearness(commit - std::min(match, commit))};
  }
  const Replication& replication = *peer.replication;
  const auto rate = leader.snapshot_rates.find(peer.id);
  return {state_of(peer), share_of(replication.sent_bytes, replication.total_bytes),
          snapshot_text(replication, rate == leader.snapshot_rates.end() ? 0 : rate->second)};
}

std::array<Traffic, 2> traffic_of(const Cluster& cluster) {
  return {sum_of(cluster, "write", &Node::writes_per_second, &Status::writes),
          sum_of(cluster, "read", &Node::reads_per_second, &Status::reads)};
}

std::vector<Fact> facts_of(const Cluster& cluster) {
  const Node* source = nullptr;
  for (const Node& node : cluster.nodes()) {
    if (!node.answers()) continue;
    if (source == nullptr || &node == cluster.leader()) source = &node;
  }
  if (source == nullptr) return {};
  const Status& status = *source->status;
  const bool led = source == cluster.leader();
  std::vector<Fact> facts{{"commit p99", latency(status.commit_p99_us)},
                          {"keys", grouped(status.keys)},
                          {"revision", grouped(status.revision)},
                          {"store", store_text(status)}};
  if (status.is_compressed()) facts.push_back({"stored as", amount(status.stored_bytes)});
  facts.push_back(
      {"leader is up", led ? span_of_time(std::chrono::milliseconds(status.uptime_ms)) : "-"});
  if (const std::vector<Backup> backups = backups_of(cluster); !backups.empty()) {
    const std::uint64_t oldest_ms = std::ranges::max(backups, {}, &Backup::age_ms).age_ms;
    facts.push_back({"backup age", span_of_time(std::chrono::milliseconds(oldest_ms))});
  }
  return facts;
}

}  // namespace anchor::monitor
