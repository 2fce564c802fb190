#include "io/monitor/answers.h"

#include <algorithm>
#include <array>

#include "core/base/released_texts.h"
#include "core/base/text.h"
#include "io/text/json_bytes.h"
#include "io/text/json_fields.h"

namespace anchor::monitor {
namespace {

using io::Json;
using io::list_in;
using io::text_in;

// Drops deeply nested values, because copying or printing them could overflow the stack.
Json parsed(std::string_view text) {
  const auto shallow = [](int depth, Json::parse_event_t, Json&) { return depth < 8; };
  return Json::parse(text, shallow, /*allow_exceptions=*/false);
}

// Returns nullopt if the field is missing, as in replies of older nodes.
std::optional<std::uint64_t> number_if_any(const Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number_unsigned()) return std::nullopt;
  return found->get<std::uint64_t>();
}

template <typename Take>
void each_in(const Json& object, const char* name, Take take) {
  for (const Json& element : list_in(object, name)) {
    if (element.is_object()) take(element);
  }
}

std::optional<Requests> requests_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_object()) return std::nullopt;
  const auto count = number_if_any(*found, "count");
  if (!count) return std::nullopt;
  return Requests{*count, number_if_any(*found, "p50_us").value_or(0),
                  number_if_any(*found, "p99_us").value_or(0)};
}

Peer peer_of(const Json& json) {
  Peer peer{.id = text_in(json, "id"),
            .http_address = text_in(json, "http_address"),
            .role = text_in(json, "role"),
            .match_index = number_if_any(json, "match_index"),
            .last_contact_ms = number_if_any(json, "last_contact_ms"),
            .connected = json.value("connected", Json()) != Json(false)};
  peer.reachable = peer.connected && json.value("reachable", Json()) != Json(false);
  peer.blocked = json.value("blocked", Json()) == Json(true);
  peer.round_trip_us = number_if_any(json, "round_trip_us");
  const auto found = json.find("replication");
  if (found != json.end() && found->is_object()) {
    peer.replication = Replication{.state = text_in(*found, "state"),
                                   .in_flight = number_if_any(*found, "in_flight").value_or(0),
                                   .sent_bytes = number_if_any(*found, "sent_bytes").value_or(0),
                                   .total_bytes = number_if_any(*found, "total_bytes").value_or(0)};
  }
  return peer;
}

std::optional<Timing> timing_in(const Json& status) {
  const auto found = status.find("timing");
  if (found == status.end() || !found->is_object()) return std::nullopt;
  const auto number = [&](const char* name) {
    return std::min<std::uint64_t>(io::number_in(*found, name), UINT32_MAX);
  };
  return Timing{.configured_timeout_ms = number("configured_timeout_ms"),
                .election_timeout_ms = number("election_timeout_ms"),
                .vote_wait_ms = number("vote_wait_ms"),
                .loop_lag_us = number("loop_lag_us"),
                .starved = found->value("starved", Json()) == Json(true),
                .recent_elections = number("recent_elections")};
}

Backup backup_of(const Json& json) {
  // Larger numbers would overflow a Duration.
  const auto ms = [&](const char* name) {
    return std::min(io::number_in(json, name), io::kLastNumber);
  };
  return {.target = text_in(json, "target"),
          .age_ms = ms("age_ms"),
          .age_limit_ms = ms("age_limit_ms"),
          .report_age_ms = ms("report_age_ms"),
          .restorable = json.value("restorable", Json()) == Json(true)};
}

std::vector<std::string> texts_in(const Json& object, const char* name) {
  std::vector<std::string> texts;
  for (const Json& element : list_in(object, name)) {
    if (element.is_string()) texts.push_back(element.get<std::string>());
  }
  return texts;
}

// Returns the fields of an event that have no member in Event, as text.
std::string other_fields(const Json& event) {
  constexpr std::array kShown{"id", "time", "level", "node", "message"};
  std::string text;
  for (const auto& [name, value] : event.items()) {
    if (std::ranges::find(kShown, name) != kShown.end()) continue;
    text += (text.empty() ? "" : " ") + name + "=";
    text += value.is_string() ? value.get<std::string>() : value.dump();
  }
  return text;
}

}  // namespace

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

std::optional<Status> parse_status(std::string_view text) {
  const Json json = parsed(text);
  if (!json.is_object() || text_in(json, "node_id").empty()) return std::nullopt;
  const auto number = [&](const char* name) { return number_if_any(json, name).value_or(0); };
  Status status{.id = text_in(json, "node_id"),
                .role = text_in(json, "role"),
                .term = number("term"),
                .commit_index = number("commit_index"),
                .applied_index = number("applied_index"),
                .revision = number("revision"),
                .digest = text_in(json, "digest"),
                .leader_id = text_in(json, "leader_id"),
                .version = text_in(json, "version"),
                .build_commit = text_in(json, "build_commit"),
                .cluster_id = text_in(json, "cluster_id"),
                .boot = number("boot"),
                .fsync_p99_us = number("fsync_p99_us"),
                .writes = requests_in(json, "writes"),
                .reads = requests_in(json, "reads"),
                .commit_p99_us = number_if_any(json, "commit_p99_us"),
                .uptime_ms = number_if_any(json, "uptime_ms"),
                .keys = number_if_any(json, "keys"),
                .store_bytes = number_if_any(json, "store_bytes"),
                .quota_bytes = number_if_any(json, "quota_bytes"),
                .stored_bytes = number_if_any(json, "stored_bytes"),
                .memory_holds_bytes = number_if_any(json, "memory_holds_bytes"),
                .short_of_disk = json.value("short_of_disk", Json()) == Json(true),
                .short_of_memory = json.value("short_of_memory", Json()) == Json(true),
                .write_trouble = text_in(json, "write_trouble"),
                .state_trusted = json.value("state_trusted", Json()) != Json(false),
                .history_contradicts = json.value("history_contradicts", Json()) == Json(true),
                .slow_disk = json.value("slow_disk", Json()) == Json(true)};
  status.timing = timing_in(json);
  status.disk_stall_ms = number("disk_stall_ms");
  status.leader_priority = number("leader_priority");
  status.overloaded_by = text_in(json, "overloaded_by");
  status.takeover = text_in(json, "takeover");
  status.has_cluster = !is_no_cluster(status.cluster_id);
  if (!status.has_cluster) status.cluster_id.clear();
  each_in(json, "warnings", [&](const Json& warning) {
    status.warnings.push_back({text_in(warning, "text"), text_in(warning, "next"),
                               warning.value("chosen", Json()) == Json(true)});
  });
  if (const auto repairs = json.find("repairs"); repairs != json.end() && repairs->is_object()) {
    status.repair = text_in(*repairs, "ongoing");
    status.only_doubts = repairs->value("only_doubts", Json()) == Json(true);
  }
  if (const auto why = json.find("no_leader"); why != json.end()) {
    status.missing_votes = texts_in(*why, "missing_votes");
  }
  each_in(json, "backups", [&](const Json& each) { status.backups.push_back(backup_of(each)); });
  each_in(json, "peers", [&](const Json& peer) { status.peers.push_back(peer_of(peer)); });
  return status;
}

std::optional<Members> parse_members(std::string_view text) {
  const Json json = parsed(text);
  if (!json.is_object() || !json.contains("members")) return std::nullopt;
  Members members{.old_voters = texts_in(json, "old_voters"),
                  .new_voters = texts_in(json, "new_voters"),
                  .cluster_id = text_in(json, "cluster_id")};
  each_in(json, "members", [&](const Json& member) {
    members.members.push_back({.id = text_in(member, "id"),
                               .address = text_in(member, "address"),
                               .http_address = text_in(member, "http_address"),
                               .learner = member.value("learner", Json()) == Json(true)});
  });
  const auto change = json.find("change");
  if (change != json.end() && change->is_object()) {
    members.change = Change{.kind = text_in(*change, "kind"),
                            .phase = text_in(*change, "phase"),
                            .id = text_in(*change, "id")};
    const auto progress = change->find("progress");
    if (progress != change->end() && progress->is_number()) {
      members.change->progress = progress->get<double>();
    }
  }
  return members;
}

std::optional<std::vector<Event>> parse_events(std::string_view text) {
  const Json json = parsed(text);
  if (!json.is_object() || !json.contains("events")) return std::nullopt;
  std::vector<Event> events;
  each_in(json, "events", [&](const Json& event) {
    events.push_back({.number = number_if_any(event, "id").value_or(0),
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
  KeyPage page{.revision = number_if_any(json, "revision").value_or(0),
               .count = number_if_any(json, "count").value_or(0),
               .more = json.value("more", Json()) == Json(true)};
  each_in(json, "kvs", [&](const Json& item) {
    const std::string key = text_in(item, "key");
    page.keys.push_back(
        {.key = item.contains("key_encoding") ? base64_decoded(key).value_or("") : key,
         .mod_revision = number_if_any(item, "mod_revision").value_or(0),
         .version = number_if_any(item, "version").value_or(0),
         .lease = number_if_any(item, "lease").value_or(0)});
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
