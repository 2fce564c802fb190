#include "server/api/lease_routes.h"

#include <memory>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "core/kv/tables/leases.h"
#include "core/kv/types/limits.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

constexpr std::string_view kOneLease = "/lease/";
constexpr std::string_view kKeepAlive = "/keepalive";

std::expected<kv::LeaseId, ApiError> lease_id_in_path(std::string_view text) {
  const auto id = parse_lease_id(text);
  if (id) return *id;
  return std::unexpected(
      bad_request(in_quotes(text) + " is not a lease's id, " + number_from(1, UINT64_MAX)));
}

std::expected<ReplicaRequest, ApiError> parse_grant(const HttpTarget& target) {
  if (target.parameters.empty()) {
    return std::unexpected(bad_parameter(
        "ttl is missing: give the time after which the lease expires, such as ?ttl=30s"));
  }
  const auto ttl = parse_ttl(target.parameters[0].value);
  if (!ttl) return std::unexpected(bad_parameter("ttl: " + ttl.error().message));
  return json_write(kv::GrantLease{*ttl});
}

std::expected<ReplicaRequest, ApiError> parse_list(const io::HttpRequest& request,
                                                   const HttpTarget& target) {
  if (!target.parameters.empty()) {
    return std::unexpected(bad_parameter("ttl is for POST, which grants a lease"));
  }
  ReplicaRequest parsed;
  parsed.body = Read{.of = AllLeases()};
  // The list is sent in parts, except to a client of HTTP/1.0.
  parsed.answer = {.large = request.version_1_0, .error_style = ErrorStyle::kJson};
  return parsed;
}

void append_head(std::string& json, kv::LeaseId id, Duration ttl) {
  json.push_back('{');
  append_number(json, "id", id.value());
  json.push_back(',');
  append_number(json, "ttl_ms", whole_milliseconds(ttl));
}

// `name` is empty if the user was removed.
void append_owner(std::string& json, UserId owner, const std::string& name) {
  if (owner == UserId() || owner == kv::kUnknownHolder) return;
  json.push_back(',');
  append_number(json, "owner_id", owner.value());
  const auto text = name.empty() ? nlohmann::json() : nlohmann::json(name);
  json.append(",\"owner\":")
      .append(text.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

// Appends a string, or an object if the key is not UTF-8.
void append_key(std::string& json, const std::string& key) {
  std::string object = "{";
  io::append_bytes(object, "key", "key_encoding", key);
  object.pop_back();
  constexpr std::string_view kName = "{\"key\":";
  json.append(valid_utf8(key) ? object.substr(kName.size()) : object + "}");
}

// Renders a lease with its remaining time and its keys.
io::HttpResponse render_lease(kv::LeaseId id, const kv::LeaseStatus& lease) {
  std::string json;
  append_head(json, id, lease.ttl);
  append_owner(json, lease.owner, lease.owner_name);
  json.push_back(',');
  append_number(json, "remaining_ms", whole_milliseconds(lease.remaining));
  json.append(",\"keys\":[");
  for (const std::string& key : lease.keys) {
    if (&key != &lease.keys.front()) json.push_back(',');
    append_key(json, key);
  }
  json.append(lease.more_keys ? "],\"more\":true}" : "],\"more\":false}");
  io::HttpResponse response = json_answer(std::move(json));
  response.add_header("Cache-Control", "no-cache");
  return response;
}

class LeaseList {
 public:
  explicit LeaseList(const LeasesRead& read)
      : leases_(read.leases),
        access_(read.access),
        owner_(read.owner),
        at_(leases_.table().tree().begin()) {}

  std::optional<std::string> next() {
    if (ended_) return std::nullopt;
    std::string part = std::exchange(begun_, true) ? "" : "{\"leases\":[";
    // Other users' leases take time too.
    std::size_t skips_left = 16384;
    for (; at_.valid() && part.size() < io::kPartBytes && skips_left > 0; at_.next()) {
      const auto lease = kv::Leases::lease_of(*at_.item());
      if (owner_ && lease->owner != *owner_) {
        --skips_left;
        continue;
      }
      if (std::exchange(listed_any_, true)) part.push_back(',');
      append_head(part, lease->id, lease->ttl);
      const kv::User* user = access_.find_user(lease->owner);
      append_owner(part, lease->owner, user != nullptr ? user->name : "");
      part.push_back('}');
    }
    ended_ = !at_.valid();
    if (ended_) part.append("]}\n");
    // An empty part would pause the answer.
    if (part.empty()) part.push_back(' ');
    return part;
  }

 private:
  const kv::Leases leases_;
  const kv::Access access_;
  const std::optional<UserId> owner_;
  kv::Tree::Cursor at_;
  bool begun_ = false;
  bool listed_any_ = false;
  bool ended_ = false;
};

}  // namespace

std::expected<ReplicaRequest, ApiError> parse_leases(const io::HttpRequest& request,
                                                     const HttpTarget& target) {
  return request.method == io::HttpMethod::kPost ? parse_grant(target)
                                                 : parse_list(request, target);
}

std::expected<ReplicaRequest, ApiError> parse_one_lease(const io::HttpRequest& request,
                                                        const HttpTarget& target) {
  const auto id = TRY(lease_id_in_path(target.path.substr(kOneLease.size())));
  if (request.method == io::HttpMethod::kDelete) return json_write(kv::RevokeLease{id});
  ReplicaRequest parsed;
  parsed.body = kv::LeaseQuery{.id = id, .keep_alive = false};
  parsed.answer = {.large = true, .error_style = ErrorStyle::kJson, .lease = id};
  return parsed;
}

std::expected<ReplicaRequest, ApiError> parse_revoke_all(const io::HttpRequest& /*request*/,
                                                         const HttpTarget& target) {
  const std::string_view text = target.path.substr(std::string_view("/lease/owner/").size());
  const auto owner = parse_number(text, 1, io::kLastNumber);
  if (!owner) {
    return std::unexpected(bad_request(in_quotes(text) + " is not a user's id, " + number_from(1) +
                                       "; GET /quotas shows the ids of the owners"));
  }
  ReplicaRequest write = json_write(kv::RevokeLeasesOf{UserId(*owner)});
  write.answer.level_error = quotas_need_level;
  return write;
}

std::expected<ReplicaRequest, ApiError> parse_keep_alive(const io::HttpRequest& /*request*/,
                                                         const HttpTarget& target) {
  std::string_view text = target.path.substr(kOneLease.size());
  text.remove_suffix(kKeepAlive.size());
  const auto id = TRY(lease_id_in_path(text));
  ReplicaRequest parsed;
  parsed.body = kv::LeaseQuery{.id = id, .keep_alive = true};
  parsed.answer = {.writes = true, .error_style = ErrorStyle::kJson, .lease = id};
  return parsed;
}

Result<Duration> parse_ttl(std::string_view text) {
  return parse_duration(text, kv::kLeaseTtlLeast, kv::kLeaseTtlMost);
}

std::optional<kv::LeaseId> parse_lease_id(std::string_view text) {
  const auto id = parse_number(text, 1, UINT64_MAX);
  return id ? std::optional(kv::LeaseId(*id)) : std::nullopt;
}

io::HttpResponse render(const kv::LeaseGranted& granted, const AnswerOptions& /*options*/) {
  return json_answer({{"id", granted.id.value()}, {"ttl_ms", whole_milliseconds(granted.ttl)}});
}

io::HttpResponse render(const kv::LeaseRevoked& revoked, const AnswerOptions& /*options*/) {
  return keys_deleted_answer(revoked.revision, revoked.deleted);
}

io::HttpResponse render(const kv::LeasesRevoked& revoked, const AnswerOptions& /*options*/) {
  return json_answer({{"revision", revoked.revision.value()},
                      {"leases", revoked.count},
                      {"deleted", revoked.deleted}});
}

io::HttpResponse render(const LeaseQueryDone& told, const AnswerOptions& options) {
  if (!told.answer) return render_error(lease_not_found(), options.error_style);
  if (options.writes) return render(kv::LeaseGranted{options.lease, told.answer->ttl}, options);
  return render_lease(options.lease, *told.answer);
}

io::HttpResponse render(const LeasesRead& read, const AnswerOptions& /*options*/) {
  io::HttpResponse response;
  response.add_header("Content-Type", "application/json");
  response.add_header("Cache-Control", "no-cache");
  add_read_headers(read.revision, read.applied_index, {}, response);
  response.body = [list = std::make_unique<LeaseList>(read)] { return list->next(); };
  return response;
}

}  // namespace anchor::server
