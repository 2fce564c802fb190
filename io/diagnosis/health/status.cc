#include "io/diagnosis/health/status.h"

#include <algorithm>
#include <array>

#include "core/base/released_texts.h"
#include "core/base/text.h"
#include "io/text/json_rows.h"

namespace anchor::monitor {

using io::Is;
using io::Json;
using io::list_in;
using io::number_in;
using io::text_in;

// --- The fields ---------------------------------------------------------------------------------

// A file for a bug report contains a field only if its row ends with one of these.
constexpr io::Shared kSharedNumber = io::Shared::kNumber;
constexpr io::Shared kSharedName = io::Shared::kName;
constexpr io::Shared kSharedWord = io::Shared::kWord;

constexpr io::IfEmpty kOmitIfEmpty = io::IfEmpty::kOmit;
constexpr io::IfEmpty kNullIfEmpty = io::IfEmpty::kNull;

constexpr auto json_words(Role /*any*/) {
  return std::to_array<std::string_view>({"Leader", "Follower", "Candidate", "Learner"});
}

// The digest and the sizes of compressed values must not be shared, because they could confirm a
// guessed value.
void json_rows(Is<Status> auto& status, auto&& row) {
  row("node_id", status.id, kSharedName);
  row("role", status.role, kSharedWord);
  row("term", status.term, kSharedNumber);
  row("commit_index", status.commit_index, kSharedNumber);
  row("applied_index", status.applied_index, kSharedNumber);
  row("leader_id", status.leader_id, kNullIfEmpty, kSharedName);
  row("leader_http_address", status.leader_http_address);
  row("no_leader", status.no_leader, kOmitIfEmpty);
  row("peers", status.peers);
  row("replication_lag", status.replication_lag);
  row("revision", status.revision, kSharedNumber);
  row("digest", status.digest);
  row("state_trusted", status.state_trusted, kSharedNumber);
  row("history_contradicts", status.history_contradicts, kOmitIfEmpty, kSharedNumber);
  row("short_of_disk", status.short_of_disk, kSharedNumber);
  row("short_of_memory", status.short_of_memory, kOmitIfEmpty, kSharedNumber);
  row("write_trouble", status.write_trouble, kOmitIfEmpty);
  row("overloaded_by", status.overloaded_by, kOmitIfEmpty);
  row("slow_disk", status.slow_disk, kSharedNumber);
  row("disk_stall_ms", status.disk_stall_ms, kOmitIfEmpty);
  row("fsync_p99_us", status.fsync_p99_us, kSharedNumber);
  row("commit_p99_us", status.commit_p99_us, kSharedNumber);
  row("timing", status.timing, kOmitIfEmpty);
  row("leader_priority", status.leader_priority, kOmitIfEmpty, kSharedNumber);
  row("writes", status.writes);
  row("reads", status.reads);
  row("keys", status.keys, kSharedNumber);
  row("store_bytes", status.store_bytes, kSharedNumber);
  row("quota_bytes", status.quota_bytes, kSharedNumber);
  row("stored_bytes", status.stored_bytes);
  row("memory_holds_bytes", status.memory_holds_bytes);
  row("uptime_ms", status.uptime_ms, kSharedNumber);
  row("version", status.version, kSharedName);
  row("build_commit", status.build_commit, kSharedName);
  row("cluster_id", status.cluster_id, kSharedName);
  row("boot", status.boot, kSharedNumber);
  row("scrub", status.scrub, kOmitIfEmpty);
  row("takeover", status.takeover, kOmitIfEmpty);
  row("repairs", status.repairs, kOmitIfEmpty);
  row("backups", status.backups, kOmitIfEmpty);
  row("warnings", status.warnings, kOmitIfEmpty);
  row("tls", status.tls, kOmitIfEmpty);
}

void json_rows(Is<NoLeader> auto& why, auto&& row) {
  row("reason", why.reason);
  row("missing_votes", why.missing_votes, kSharedName);
}

void json_rows(Is<Peer> auto& peer, auto&& row) {
  row("id", peer.id, kSharedName);
  row("address", peer.address);
  row("http_address", peer.http_address);
  row("role", peer.role, kSharedWord);
  row("connected", peer.connected, kSharedNumber);
  row("reachable", peer.reachable, kSharedNumber);
  row("blocked", peer.blocked, kOmitIfEmpty);
  row("round_trip_us", peer.round_trip_us, kSharedNumber);
  row("match_index", peer.match_index, kSharedNumber);
  row("last_contact_ms", peer.last_contact_ms, kSharedNumber);
  row("replication", peer.replication);
}

void json_rows(Is<Replication> auto& replication, auto&& row) {
  row("state", replication.state, kSharedWord);
  row("in_flight", replication.in_flight, kSharedNumber);
  row("sent_bytes", replication.sent_bytes);
  row("total_bytes", replication.total_bytes);
}

void json_rows(Is<Timing> auto& timing, auto&& row) {
  row("configured_timeout_ms", timing.configured_timeout_ms, kSharedNumber);
  row("election_timeout_ms", timing.election_timeout_ms, kSharedNumber);
  row("vote_wait_ms", timing.vote_wait_ms, kSharedNumber);
  row("loop_lag_us", timing.loop_lag_us, kSharedNumber);
  row("starved", timing.starved, kSharedNumber);
  row("recent_elections", timing.recent_elections, kSharedNumber);
}

void json_rows(Is<Requests> auto& requests, auto&& row) {
  row("count", requests.count, kSharedNumber);
  row("p50_us", requests.p50_us, kSharedNumber);
  row("p99_us", requests.p99_us, kSharedNumber);
}

void json_rows(Is<Scrub> auto& scrub, auto&& row) {
  row("passes", scrub.passes, kSharedNumber);
  row("read_bytes", scrub.read_bytes);
  row("findings", scrub.findings, kSharedNumber);
  row("progress", scrub.progress);
}

void json_rows(Is<Repairs> auto& repairs, auto&& row) {
  row("ongoing", repairs.ongoing);
  row("recent", repairs.recent, kSharedNumber);
  row("last", repairs.last);
  row("only_doubts", repairs.only_doubts, kOmitIfEmpty, kSharedNumber);
}

void json_rows(Is<Backup> auto& backup, auto&& row) {
  row("target", backup.target);
  row("age_ms", backup.age_ms, kSharedNumber);
  row("age_limit_ms", backup.age_limit_ms, kSharedNumber);
  row("behind", backup.is_behind(), kSharedNumber);
  row("restorable", backup.restorable, kSharedNumber);
  row("report_age_ms", backup.report_age_ms, kSharedNumber);
}

void json_rows(Is<Warning> auto& warning, auto&& row) {
  row("text", warning.text);
  row("next", warning.next);
  row("chosen", warning.chosen);
}

void json_rows(Is<Tls> auto& tls, auto&& row) {
  row("transition", tls.transition, kSharedNumber);
  row("plain_peers", tls.plain_peers);
  row("plain_clients", tls.plain_clients);
}

void json_rows(Is<Members> auto& members, auto&& row) {
  row("cluster_id", members.cluster_id);
  row("members", members.members);
  row("change", members.change);
  row("old_voters", members.old_voters, kOmitIfEmpty);
  row("new_voters", members.new_voters, kOmitIfEmpty);
}

void json_rows(Is<Member> auto& member, auto&& row) {
  row("id", member.id);
  row("address", member.address);
  row("http_address", member.http_address);
  row("learner", member.learner);
  row("leader", member.leader);
}

void json_rows(Is<Change> auto& change, auto&& row) {
  row("kind", change.kind);
  row("phase", change.phase);
  row("id", change.id, kNullIfEmpty);
  row("progress", change.progress);
}

// --- Writing and reading ------------------------------------------------------------------------

namespace {

// Drops deeply nested values, because copying or printing them could overflow the stack.
Json parsed(std::string_view text) {
  const auto shallow = [](int depth, Json::parse_event_t, Json&) { return depth < 8; };
  return Json::parse(text, shallow, /*allow_exceptions=*/false);
}

template <typename Take>
void each_in(const Json& object, const char* name, Take take) {
  for (const Json& element : list_in(object, name)) {
    if (element.is_object()) take(element);
  }
}

// Returns the fields of an event that have no member in Event, as text.
std::string other_fields(const Json& event) {
  constexpr std::array kShown{"id", "time", "level", "node", "message"};
  std::string text;
  for (const auto& [name, value] : event.items()) {
    if (std::ranges::contains(kShown, name)) continue;
    text += (text.empty() ? "" : " ") + name + "=";
    text += value.is_string() ? value.get<std::string>() : value.dump();
  }
  return text;
}

}  // namespace

std::string_view name_of(Role role) {
  return json_words(role).at(std::to_underlying(role));
}

const Peer* Status::peer(std::string_view peer_id) const {
  const auto found = std::ranges::find(peers, peer_id, &Peer::id);
  return found == peers.end() ? nullptr : &*found;
}

const Member* Members::member(std::string_view id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

bool is_no_cluster(std::string_view cluster_id) {
  return cluster_id == "0000000000000000";
}

Json status_json(const Status& status) {
  return io::to_json_value(status);
}

Json members_json(const Members& members) {
  return io::to_json_value(members);
}

Json backups_json(const std::vector<Backup>& backups) {
  return io::to_json_value(backups);
}

std::vector<io::SharedField> shared_status_fields() {
  std::vector<io::SharedField> fields;
  io::add_shared_fields<Status>("", fields);
  return fields;
}

std::optional<Status> parse_status(std::string_view text) {
  Status status;
  if (!io::read_json_value(parsed(text), status) || status.id.empty()) return std::nullopt;
  return status;
}

std::optional<Members> parse_members(std::string_view text) {
  const Json json = parsed(text);
  Members members;
  if (!io::read_json_value(json, members) || !json.contains("members")) return std::nullopt;
  return members;
}

std::optional<std::vector<Event>> parse_events(std::string_view text) {
  const Json json = parsed(text);
  if (!json.is_object() || !json.contains("events")) return std::nullopt;
  std::vector<Event> events;
  each_in(json, "events", [&](const Json& event) {
    events.push_back({.number = number_in(event, "id"),
                      .time = text_in(event, "time"),
                      .level = text_in(event, "level"),
                      .node = text_in(event, "node"),
                      .message = text_in(event, "message"),
                      .fields = other_fields(event)});
  });
  return events;
}

std::optional<KeyPage> parse_keys(std::string_view text) {
  const Json json = parsed(text);
  if (!json.is_object() || !json.contains("kvs")) return std::nullopt;
  KeyPage page{.revision = number_in(json, "revision"),
               .count = number_in(json, "count"),
               .more = json.value("more", Json()) == Json(true)};
  each_in(json, "kvs", [&](const Json& item) {
    const std::string key = text_in(item, "key");
    page.keys.push_back(
        {.key = item.contains("key_encoding") ? base64_decoded(key).value_or("") : key,
         .mod_revision = number_in(item, "mod_revision"),
         .version = number_in(item, "version"),
         .lease = number_in(item, "lease")});
  });
  return page;
}

std::string failed_checks(std::string_view lines) {
  // All other checks fail for the same reason.
  if (released_text::says_removed(lines)) return "member removed";
  std::string failed;
  while (!lines.empty()) {
    const std::size_t size = std::min(lines.find('\n'), lines.size());
    std::string_view line = lines.substr(0, size);
    lines.remove_prefix(std::min(size + 1, lines.size()));
    if (!line.starts_with("[-]")) continue;
    // Each reason is clear without the name of its check.
    const std::size_t space = line.find(' ');
    line.remove_prefix(space == std::string_view::npos ? 3 : space + 1);
    failed.append(failed.empty() ? "" : "; ").append(line);
  }
  return failed.empty() ? "not ready" : failed;
}

}  // namespace anchor::monitor
