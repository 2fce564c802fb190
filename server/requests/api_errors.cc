#include "server/requests/api_errors.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/text.h"
#include "core/kv/types/limits.h"

namespace anchor::server {
namespace {

// Returns whether a list of media ranges (RFC 9110, 12.5.1) has this media type, with any
// parameters.
bool names_type(std::string_view accept, std::string_view type) {
  while (!accept.empty()) {
    const std::size_t size = std::min(accept.find(','), accept.size());
    std::string_view range = accept.substr(0, size);
    range = range.substr(0, range.find(';'));
    range.remove_prefix(std::min(range.find_first_not_of(" \t"), range.size()));
    if (io::equals_ignoring_case(io::without_trailing_space(range), type)) return true;
    accept.remove_prefix(std::min(size + 1, accept.size()));
  }
  return false;
}

bool accepts(const io::HttpRequest& request, std::string_view type) {
  return std::ranges::any_of(request.headers, [type](const io::HttpHeader& header) {
    return io::equals_ignoring_case(header.name, "accept") && names_type(header.value, type);
  });
}

// Returns whether caches may keep such an answer unless told otherwise (RFC 9110, 15.1).
bool is_cacheable(int status) {
  return status == 404 || status == 405 || status == 410 || status == 414;
}

ApiError not_found(std::string message) {
  return {.status = 404, .code = "not_found", .message = std::move(message)};
}
// Clients can create any number of these objects, up to a limit.
ApiError too_many(std::string message) {
  return {.status = 429,
          .code = "overloaded",
          .message = std::move(message),
          .retry_after_ms = kRetryAfterMs};
}
ApiError only_reserve_left(const std::string& things) {
  return too_many("too many " + things +
                  ": the last tenth is kept for users who hold less than a hundredth; nothing was "
                  "applied. End those that you do not need");
}
// The client should try again, here or at another server.
ApiError unavailable(std::string_view code, std::string message) {
  return {
      .status = 503, .code = code, .message = std::move(message), .retry_after_ms = kRetryAfterMs};
}

// Returns the key in quotes, with percent-encoding for bytes that do not belong into a line of
// text.
std::string shown_key(std::string_view key) {
  const std::string quoted = in_quotes(key);
  const bool is_text = valid_utf8(quoted);
  std::string shown;
  for (const char c : quoted) {
    const auto byte = static_cast<unsigned char>(c);
    const bool printable = byte >= ' ' && (byte < 0x7f || (is_text && byte > 0x7f));
    shown += printable ? std::string(1, c) : "%" + hexadecimal(as_bytes(std::string_view(&c, 1)));
  }
  return shown;
}

// Returns a stream of Server-Sent Events that has no event.
io::HttpResponse render_for_event_source(const ApiError& error) {
  // An EventSource also makes this pause before later reconnections.
  constexpr std::uint64_t kPauseMs = 1000;
  io::HttpResponse response;
  response.add_header("Content-Type", "text/event-stream");
  response.add_header("Cache-Control", "no-store");
  response.body = ": " + std::string(error.code) + ": " + error.message +
                  "\nretry: " + std::to_string(kPauseMs) + "\n\n";
  return response;
}

}  // namespace

std::string describe_keys(const kv::KeyRange& keys) {
  if (keys == kv::KeyRange()) return "all keys";
  if (keys == kv::KeyRange::of_key(keys.start)) return "the key " + shown_key(keys.start);
  if (keys.is_prefix()) return "the prefix " + shown_key(keys.start);
  return "the keys from " + shown_key(keys.start) + " to " +
         (keys.end ? shown_key(*keys.end) : "the end");
}

bool accepts_json(const io::HttpRequest& request) {
  return accepts(request, "application/json");
}

ErrorStyle error_style(const io::HttpRequest& request) {
  if (request.target.starts_with("/kv/")) {
    return accepts_json(request) ? ErrorStyle::kJson : ErrorStyle::kLine;
  }
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  const bool streams = path == "/watch" || path == "/events";
  return streams && accepts(request, "text/event-stream") ? ErrorStyle::kEventSource
                                                          : ErrorStyle::kJson;
}

nlohmann::ordered_json leader_json(const std::optional<LeaderInfo>& leader) {
  if (!leader) return nullptr;
  return {{"id", leader->id}, {"http_address", leader->http_address}};
}

nlohmann::ordered_json error_json(const ApiError& error, const std::optional<LeaderInfo>& leader) {
  nlohmann::ordered_json json;
  json["error"] = error.message;
  json["code"] = error.code;
  json["outcome"] = error.outcome_unknown ? "unknown" : "not_applied";
  json["leader"] = leader_json(leader);
  if (error.retry_after_ms) json["retry_after_ms"] = *error.retry_after_ms;
  if (!error.kind.empty()) json["kind"] = error.kind;
  return json;
}

io::HttpResponse render_error(const ApiError& error, ErrorStyle style,
                              const std::optional<LeaderInfo>& leader) {
  if (style == ErrorStyle::kEventSource && error.status == 503) {
    return render_for_event_source(error);
  }
  io::HttpResponse response{.status = error.status};
  if (style != ErrorStyle::kLine) {
    response.add_header("Content-Type", "application/json");
    response.body =
        error_json(error, leader).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) +
        "\n";
  } else {
    response.add_header("Content-Type", "text/plain; charset=utf-8");
    response.body = std::string(error.code) + ": " + error.message + "\n";
  }
  if (error.status == 401) {
    response.add_header("WWW-Authenticate", R"(Bearer realm="anchor")");
    response.add_header("WWW-Authenticate", R"(Basic realm="anchor", charset="UTF-8")");
  }
  if (is_cacheable(error.status)) response.add_header("Cache-Control", "no-store");
  if (error.retry_after_ms) {
    response.add_header("Retry-After", (*error.retry_after_ms + 999) / 1000);
  }
  if (error.status == 503 && leader) response.add_header("X-Raft-Leader", leader->id);
  return response;
}

// --- Invalid requests ---------------------------------------------------------------------------

ApiError bad_request(std::string message) {
  return {.code = "bad_request", .message = std::move(message)};
}
ApiError bad_parameter(std::string message) {
  return {.code = "bad_parameter", .message = std::move(message)};
}
ApiError bad_key(std::string message) {
  return {.code = "bad_key", .message = std::move(message)};
}
ApiError unsupported_content(std::string message) {
  return {.status = 415, .code = "bad_request", .message = std::move(message)};
}
ApiError too_large(std::string message) {
  return {.status = 413, .code = "too_large", .message = std::move(message)};
}
ApiError value_too_large(std::size_t limit) {
  return too_large("a value has at most " + std::to_string(limit) + " bytes");
}
ApiError value_without_length() {
  return {.status = 411,
          .code = "bad_request",
          .message = "a value needs a Content-Length or chunked encoding"};
}
ApiError console_off() {
  ApiError error = route_not_found();
  error.message = "this server was started with --no-console";
  return error;
}

ApiError route_not_found() {
  return not_found("no such route");
}
ApiError method_not_allowed(const std::string& allowed) {
  return {.status = 405, .code = "method_not_allowed", .message = "allowed: " + allowed};
}
ApiError origin_not_allowed(std::string message) {
  return {.status = 403, .code = "origin_not_allowed", .message = std::move(message)};
}

ApiError refused_by_http(const io::HttpRefusal& refusal) {
  ApiError error{
      .status = refusal.status, .code = refusal.code, .message = std::string(refusal.message)};
  if (refusal.status == 503) error.retry_after_ms = kRetryAfterMs;
  return error;
}

std::string number_from(std::uint64_t low, std::uint64_t high) {
  return "a number from " + std::to_string(low) + " to " + std::to_string(high);
}

// --- Reasons why requests are refused for now ---------------------------------------------------

ApiError no_leader() {
  return unavailable("no_leader", "no leader could take the request; it was not applied");
}
ApiError overloaded() {
  return unavailable("overloaded", "the cluster is overloaded; the request was not applied");
}
ApiError clients_too_slow() {
  return unavailable("overloaded",
                     "the clients of this server read their answers too slowly; the request was "
                     "not applied");
}
ApiError record_busy() {
  return unavailable("overloaded", "too many requests read this server's record; try again later");
}
ApiError record_unreadable(const std::string& why) {
  return unavailable("not_ready", "cannot read the record: " + why + "; check this server's disk");
}
ApiError shutting_down() {
  return unavailable("not_ready", "this server is shutting down; the request was not applied");
}
ApiError not_in_cluster() {
  return unavailable(
      "not_ready",
      "this server is not in a cluster yet, or is being repaired; the request was not applied");
}
ApiError removed_from_cluster() {
  return {.status = 503,
          .code = "not_ready",
          .message =
              "this server was removed from its cluster; ask one of its members. The request was "
              "not applied"};
}
ApiError meant_for_other_cluster(std::string_view meant, const std::string& own_id) {
  return {.status = 421,
          .code = "other_cluster",
          .message = "the request is meant for cluster " + in_quotes(meant) +
                     ", but this server belongs to cluster " + own_id + "; check the address"};
}
ApiError state_distrusted() {
  return unavailable("state_distrusted",
                     "this server does not trust its data, which may differ from the majority's "
                     "(its /readyz says why); "
                     "ask another server. The request was not applied");
}
ApiError data_age_unknown() {
  return unavailable("not_ready",
                     "nothing was found, but this server has not heard from a leader since its "
                     "start and may lack recent writes: try again, or ask another server");
}
ApiError over_quota() {
  return {.status = 507,
          .code = "no_space",
          .message =
              "the store has reached its quota; the write was not applied. Deletes still "
              "work, and free space"};
}
ApiError quota_exceeded(const kv::QuotaExceeded& exceeded) {
  constexpr std::array kUnits{" bytes", " keys", " leases", " sessions"};
  const bool of_keys = exceeded.resource <= kv::QuotaExceeded::Resource::kKeys;
  return {.status = 507,
          .code = "quota_exceeded",
          .message = "quota exceeded: " +
                     (of_keys ? describe_keys(kv::KeyRange::of_prefix(exceeded.subject))
                              : "the user " + in_quotes(exceeded.subject)) +
                     " has " + grouped(exceeded.used) + " of " + grouped(exceeded.limit) +
                     kUnits.at(std::to_underlying(exceeded.resource)) +
                     ", and this request needs more; nothing was applied. Free some, or ask an "
                     "operator to raise the quota"};
}
ApiError quorum_short_of_memory() {
  return {.status = 507,
          .code = "no_space",
          .message =
              "too few servers have free memory; the write was not applied. Deletes still work; "
              "delete keys or give the servers more memory, and writes continue by themselves",
          .retry_after_ms = kRetryAfterMs};
}
ApiError quorum_short_of_disk() {
  return {.status = 507,
          .code = "no_space",
          .message =
              "too few servers have free disk space; the write was not applied. Deletes "
              "still work; free some disk space or reduce --disk-reserve, and writes continue by "
              "themselves",
          .retry_after_ms = kRetryAfterMs};
}

// --- Outcomes -----------------------------------------------------------------------------------

ApiError write_outcome_unknown() {
  return {.status = 504,
          .code = "unknown_outcome",
          .message = "the write may or may not be applied, now or later",
          .outcome_unknown = true};
}
ApiError previous_values_too_large() {
  return too_large("the previous values are larger than 2 MiB; nothing was applied");
}
ApiError command_refused() {
  return {.status = 500, .code = "internal", .message = "the store refused the command"};
}

ApiError key_not_found() {
  return not_found("no such key");
}
ApiError condition_failed(kv::Revision current) {
  return {.status = 412,
          .code = "condition_failed",
          .message = current == kv::Revision()
                         ? "there is no such key"
                         : "the key's revision is " + std::to_string(current.value())};
}
ApiError revision_compacted(kv::Revision oldest) {
  return {.status = 410,
          .code = "compacted",
          .message = "the revision is compacted: the oldest that can be read is " +
                     std::to_string(oldest.value())};
}
ApiError entry_compacted(raft::Index index) {
  return {.status = 410,
          .code = "compacted",
          .message = "this server's log no longer has entry " + std::to_string(index.value()) +
                     "; ask another server, or begin with GET /backup"};
}
ApiError revision_in_future(kv::Revision current) {
  return bad_parameter("the revision is in the future: the current revision is " +
                       std::to_string(current.value()));
}

ApiError state_unmet(kv::Unmet::Reason reason) {
  switch (reason) {
    case kv::Unmet::Reason::kKeyMissing:
      return not_found("keep_value and keep_lease need a key that exists; nothing was applied");
    case kv::Unmet::Reason::kCompacted:
      return {.status = 410,
              .code = "compacted",
              .message = "the history is already compacted to this revision or a later one"};
    case kv::Unmet::Reason::kFutureRevision:
      return bad_parameter("the revision is in the future; nothing was applied");
    case kv::Unmet::Reason::kLeaseExists:
      break;  // no route chooses a lease's id
  }
  return command_refused();
}
ApiError prefix_changes_need_level() {
  return {.status = 409,
          .code = "feature_level",
          .message =
              "adding and removing single prefixes needs feature level 8; nothing was changed. "
              "Replace the whole list with PUT, or upgrade all servers and run 'anchorctl "
              "settings feature_level=8', which cannot be undone"};
}
ApiError quotas_need_level() {
  return {.status = 409,
          .code = "feature_level",
          .message =
              "quotas, and revoking all leases of a user, need feature level 8; nothing was "
              "changed. Upgrade all servers and run 'anchorctl settings feature_level=8', which "
              "cannot be undone"};
}

ApiError lease_not_found() {
  return not_found("lease not found or expired; nothing was applied");
}
ApiError too_many_leases(const kv::LeasesFull& full) {
  if (full.but_for_reserve) return only_reserve_left("leases (setting lease_count)");
  return too_many("too many leases (setting lease_count); nothing was applied");
}

ApiError lock_held() {
  return {.status = 409,
          .code = "lock_held",
          .message = "another client holds the lock, and the wait has ended"};
}
ApiError lock_not_held() {
  return not_found(
      "the lock is not held with this token; it may have been released or have expired");
}
ApiError lock_client_unreachable() {
  return unavailable("not_ready",
                     "the connection was interrupted when it was this request's turn to get the "
                     "lock; the lock was not given. Try again");
}

ApiError session_not_found() {
  return not_found("session not found");
}
ApiError session_expired() {
  return {.status = 410,
          .code = "session_expired",
          .message =
              "the session has expired; nothing was applied now, but an earlier attempt of "
              "this write may have been applied"};
}
ApiError session_out_of_order(std::uint64_t last_sequence) {
  return {.status = 409,
          .code = "session_order",
          .message = "the session's last sequence number is " + std::to_string(last_sequence) +
                     ", and the next write must have the one after it; this write was not applied"};
}
ApiError too_many_sessions(const kv::SessionsFull& full) {
  if (full.but_for_reserve) return only_reserve_left("sessions (setting session_count)");
  return too_many("too many sessions (setting session_count); none was opened");
}

// --- Changes of the members, and snapshots ------------------------------------------------------

ApiError change_refused(const raft::AdminRequest& request, const raft::AdminRefused& refused) {
  ApiError error{.status = 409, .code = "not_ready", .message = refused.message};
  // Whether a refusal as "not ready" is about one server, and not about the cluster.
  const bool concerns_one_server = std::holds_alternative<raft::PromoteServer>(request) ||
                                   std::holds_alternative<raft::TransferLeadership>(request);
  switch (refused.reason) {
    case raft::AdminRefusal::kChangeInProgress:
      error.code = "change_in_progress";
      error.retry_after_ms = kRetryAfterMs;
      break;
    case raft::AdminRefusal::kQuorumAtRisk:
      error.code = "quorum_at_risk";
      break;
    case raft::AdminRefusal::kNotFound:
      error.status = 404;
      error.code = "not_found";
      break;
    case raft::AdminRefusal::kNotReady:
      if (!concerns_one_server) error.status = 503;
      error.retry_after_ms = kRetryAfterMs;
      break;
    case raft::AdminRefusal::kIdentityTaken:
      break;
  }
  return error;
}
ApiError change_not_applied(Refusal reason) {
  return reason == Refusal::kNoLeader
             ? unavailable("no_leader", "no leader could take the request; nothing was changed")
             : unavailable("overloaded", "the cluster is overloaded; nothing was changed");
}
ApiError change_outcome_unknown() {
  return {.status = 504,
          .code = "unknown_outcome",
          .message = "the change may or may not be made, now or later; GET /members shows it",
          .outcome_unknown = true};
}

ApiError snapshot_in_progress() {
  return {.status = 409,
          .code = "change_in_progress",
          .message = "a snapshot is already being taken",
          .retry_after_ms = kRetryAfterMs};
}
// Status 503, since another server may have room, or this one later.
ApiError no_room_for_snapshot() {
  return unavailable("no_space",
                     "not enough disk space for another snapshot on this server: free some space, "
                     "or ask another server");
}
ApiError not_purged(const std::string& why) {
  return unavailable("not_ready", "the purge is not complete: " + why + "; repeat it later");
}
ApiError plain_values_do_not_fit(const std::string& shortage) {
  return {
      .status = 409,
      .code = "limit_reached",
      .message = shortage +
                 "; nothing was changed. Delete keys or give the servers more memory. To expand "
                 "only the values that fit, use force=true ('anchorctl settings --force')"};
}
ApiError nothing_committed() {
  return unavailable("not_ready",
                     "this server does not know which of its log entries are committed, because "
                     "it has not heard from a leader: start the other servers, or ask another one");
}
ApiError snapshot_not_saved() {
  return unavailable("not_ready",
                     "a snapshot could not be saved, and will be retried; see this server's log "
                     "for the cause");
}
ApiError backup_of_other_cluster(const std::string& own_id) {
  return {.status = 409,
          .code = "other_cluster",
          .message = "the report is for another cluster; this server belongs to " + own_id};
}
ApiError too_many_backups(std::size_t limit) {
  return {.status = 409,
          .code = "limit_reached",
          .message = "the cluster already knows " + std::to_string(limit) +
                     " backups; remove one with 'anchorctl backup retire'"};
}
ApiError unknown_backup(std::string message) {
  return {.status = 404, .code = "unknown_backup", .message = std::move(message)};
}
ApiError level_not_raised() {
  return unavailable(
      "not_ready",
      "this server makes no snapshot, backup or purge until the cluster has feature level 6, "
      "which it gets by itself when all members are connected; try again later");
}
ApiError program_too_old(std::uint64_t level) {
  return {.status = 409,
          .code = "agent_too_old",
          .message = "this program cannot read a backup of the cluster's feature level " +
                     std::to_string(level) + ": upgrade anchorctl to the servers' version"};
}
ApiError agent_too_old(std::uint64_t level) {
  return {.status = 409,
          .code = "agent_too_old",
          .message =
              "this backup agent is too old for this server or for the cluster's feature level " +
              std::to_string(level) +
              ", so new writes are not backed up: upgrade anchorctl to the servers' version, "
              "and start the agent again with the same URL"};
}
ApiError snapshot_unreadable() {
  return unavailable("not_ready",
                     "the newest snapshot is damaged or cannot be read, and a new one is being "
                     "taken; see this server's log for details");
}

// --- Credentials, rights, users and roles -------------------------------------------------------

ApiError unauthenticated(std::string message) {
  return {.status = 401, .code = "unauthenticated", .message = std::move(message)};
}

ApiError certificate_required(const std::string& why) {
  ApiError error = unauthenticated("this server requires a valid client certificate: " + why);
  error.needs_certificate = true;
  return error;
}

ApiError access_denied(const kv::Denied& denied, bool names_keys) {
  if (denied.right == kv::Right::kUser)
    return unauthenticated("the request has no credentials, or they were revoked");
  std::string message = "the user " + in_quotes(denied.user);
  message += denied.right == kv::Right::kOwner
                 ? " does not own this lease or session, may not write all keys of the lease, or "
                   "may not read the session's last "
                   "answer. Only root may end those from before access control"
                 : " lacks the " + in_quotes(right_name(denied.right)) + " permission";
  if (names_keys && (denied.right == kv::Right::kRead || denied.right == kv::Right::kWrite))
    message += " on " + describe_keys(denied.keys);
  const char* const kind = denied.right == kv::Right::kOwner ? "not_owner" : "lacks_right";
  return {.status = 403, .code = "forbidden", .message = std::move(message), .kind = kind};
}

ApiError credentials_unconfirmed(const std::string& why) {
  return unavailable(
      "not_ready", why +
                       ", but this server may lack the newest users, because it has not caught up "
                       "with a leader: check the credentials, try again, or ask another server");
}

ApiError rights_unknown() {
  return unavailable(
      "not_ready",
      "this server has not loaded its users and roles yet; the request was not applied");
}

ApiError too_many_attempts(std::uint64_t wait_ms) {
  return {.status = 429,
          .code = "too_many_attempts",
          .message = "too many wrong passwords from this address: wait, or use a token",
          .retry_after_ms = wait_ms};
}

ApiError passwords_busy() {
  return unavailable("overloaded",
                     "this server cannot process more passwords now; the request was not applied");
}

ApiError change_refused(const kv::ChangeRefused& refused) {
  const std::string& message = refused.message;
  const auto conflict = [&](std::string_view code) {
    return ApiError{.status = 409, .code = code, .message = message};
  };
  switch (refused.reason) {
    case kv::ChangeRefused::Reason::kNotFound:
    case kv::ChangeRefused::Reason::kNotGranted:
      return not_found(message);
    case kv::ChangeRefused::Reason::kExists:
      return conflict("already_exists");
    case kv::ChangeRefused::Reason::kLastRoot:
      return conflict("last_root");
    case kv::ChangeRefused::Reason::kLimit:
      return conflict("limit_reached");
    case kv::ChangeRefused::Reason::kLevelUnknown:
      return conflict("feature_level");
    case kv::ChangeRefused::Reason::kInvalid:
      break;
  }
  return bad_request(message);
}

ApiError feature_level_lowered() {
  return {.status = 409,
          .code = "feature_level",
          .message =
              "the cluster has a higher feature level, which includes this one and cannot be "
              "lowered; no setting was changed"};
}

ApiError insecure_peers(const std::vector<raft::ServerId>& members) {
  return {
      .status = 409,
      .code = "insecure_peers",
      .message =
          "these members accept plain connections, or unverified ones, on their peer ports, or are "
          "not connected: " +
          raft::names_of(members) +
          ". Anyone who reaches such a port can read and change everything. Set up TLS, or "
          "accept this with --insecure-peers (in JSON: insecure_peers)"};
}

std::string_view right_name(kv::Right right) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"user", "owner", "read", "write", "monitor", "operate", "backup", "root"});
  return kNames.at(std::to_underlying(right));
}

}  // namespace anchor::server
