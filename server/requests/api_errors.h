#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/kv/types/kv_types.h"
#include "core/raft/types/admin.h"
#include "core/replica/replica_io.h"
#include "io/http/http_message.h"
#include "io/text/json_bytes.h"
#include "server/node/node_status.h"

namespace anchor::server {

// The form in which a client wants errors: one line, or JSON. An EventSource, which is a browser's
// client for streams, gets JSON too, except for 503: it never retries after an error. So it gets an
// empty stream that tells it when to reconnect.
enum class ErrorStyle : std::uint8_t { kLine, kJson, kEventSource };
// Returns whether the request's Accept header names JSON.
bool accepts_json(const io::HttpRequest& request);
// Returns kLine for requests under /kv/ that do not accept JSON, so that curl's output is readable;
// kEventSource for requests of an EventSource; and kJson for all others.
ErrorStyle error_style(const io::HttpRequest& request);

// After this time a client should retry: elections take about as long.
inline constexpr std::uint64_t kRetryAfterMs = 500;

struct ApiError {
  int status = 400;
  std::string_view code{};  // static text
  std::string message{};    // one line
  // The write may or may not take effect. If false, it certainly does not.
  bool outcome_unknown = false;
  std::optional<std::uint64_t> retry_after_ms{};
  // The connection lacks a certificate, so no credentials in a request would help.
  bool needs_certificate = false;
  std::string_view kind{};  // static text that tells the causes of one code apart; may be empty
};

// Return the JSON of an error, and of the leader in it: null if the leader is unknown.
nlohmann::ordered_json error_json(const ApiError& error, const std::optional<LeaderInfo>& leader);
nlohmann::ordered_json leader_json(const std::optional<LeaderInfo>& leader);

io::HttpResponse render_error(const ApiError& error, ErrorStyle style,
                              const std::optional<LeaderInfo>& leader = std::nullopt);

// Every error of the API is made by one of the following functions, which hold its status, its code
// and its text. docs/reference/http-api.md lists the codes, on which programs rely.

// --- Invalid requests. The message names what is wrong ------------------------------------------

ApiError bad_request(std::string message);
ApiError bad_parameter(std::string message);
ApiError bad_key(std::string message);
ApiError unsupported_content(std::string message);
ApiError too_large(std::string message);
ApiError value_too_large(std::size_t limit = kv::kValueBytes);
ApiError value_without_length();
ApiError route_not_found();
ApiError console_off();
ApiError method_not_allowed(const std::string& allowed);
ApiError origin_not_allowed(std::string message);
// Returns the error for a request that the HTTP server could not read.
ApiError refused_by_http(const io::HttpRefusal& refusal);
// Returns "a number from 1 to 9007199254740991", the last number that every JSON parser holds
// exactly.
std::string number_from(std::uint64_t low, std::uint64_t high = io::kLastNumber);

// --- Reasons why this server, or the cluster, refuses requests for now --------------------------

ApiError no_leader();
ApiError overloaded();
ApiError clients_too_slow();
ApiError record_busy();
ApiError record_unreadable(const std::string& why);
ApiError shutting_down();
ApiError not_in_cluster();
ApiError removed_from_cluster();
ApiError meant_for_other_cluster(std::string_view meant, const std::string& own_id);
ApiError state_distrusted();
// A stale read found nothing, and the age of this server's data is unknown.
ApiError data_age_unknown();
ApiError over_quota();
ApiError quota_exceeded(const kv::QuotaExceeded& exceeded);
ApiError quorum_short_of_disk();
ApiError quorum_short_of_memory();

// --- Outcomes of requests for keys, leases, locks and sessions ----------------------------------

ApiError write_outcome_unknown();
ApiError previous_values_too_large();
ApiError command_refused();
ApiError key_not_found();
// `current` is the revision at which the key was last written; zero if there is no such key.
ApiError condition_failed(kv::Revision current);
ApiError revision_compacted(kv::Revision oldest);
ApiError entry_compacted(raft::Index index);
ApiError revision_in_future(kv::Revision current);
ApiError state_unmet(kv::Unmet::Reason reason);
ApiError prefix_changes_need_level();
ApiError quotas_need_level();
ApiError lease_not_found();
ApiError too_many_leases(const kv::LeasesFull& full);
ApiError lock_held();
ApiError lock_not_held();
// The next client in the queue got the lock, because this client's machine did not answer.
ApiError lock_client_unreachable();
ApiError session_not_found();
ApiError session_expired();
ApiError session_out_of_order(std::uint64_t last_sequence);
ApiError too_many_sessions(const kv::SessionsFull& full);

// --- Changes of the members, and snapshots ------------------------------------------------------

ApiError change_refused(const raft::AdminRequest& request, const raft::AdminRefused& refused);
ApiError change_not_applied(Refusal reason);
ApiError change_outcome_unknown();
ApiError snapshot_in_progress();
ApiError no_room_for_snapshot();
ApiError not_purged(const std::string& why);
ApiError plain_values_do_not_fit(const std::string& shortage);
ApiError nothing_committed();
ApiError snapshot_not_saved();
ApiError snapshot_unreadable();
// This server's store is below kv::kLowestLevel.
ApiError level_not_raised();
// The client of GET /backup, or of GET /backup/log, cannot read data of the cluster's `level`.
ApiError program_too_old(std::uint64_t level);
ApiError agent_too_old(std::uint64_t level);
// `own_id` is the id of this server's cluster.
ApiError backup_of_other_cluster(const std::string& own_id);
ApiError too_many_backups(std::size_t limit);
ApiError unknown_backup(std::string message);

// --- Credentials, rights, users and roles -------------------------------------------------------

ApiError unauthenticated(std::string message);
ApiError certificate_required(const std::string& why);
// Returns 401 or 403.
ApiError access_denied(const kv::Denied& denied, bool names_keys = true);
// This server does not know the credentials, but they may be newer than its data.
ApiError credentials_unconfirmed(const std::string& why);
ApiError rights_unknown();
ApiError too_many_attempts(std::uint64_t wait_ms);
ApiError passwords_busy();
ApiError change_refused(const kv::ChangeRefused& refused);
ApiError feature_level_lowered();
// `members` are those whose peer ports may accept plain connections.
ApiError insecure_peers(const std::vector<raft::ServerId>& members);

// Returns a text such as "the prefix 'app/'".
std::string describe_keys(const kv::KeyRange& keys);
// Returns the name that the API uses for the right.
std::string_view right_name(kv::Right right);

}  // namespace anchor::server
