#include "server/api/quota_routes.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "core/kv/types/range_set.h"
#include "io/http/owners_json.h"
#include "io/text/json_bytes.h"
#include "io/text/json_fields.h"
#include "server/api/access_routes.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {
namespace {

// A missing field leaves the limit as it is, and null removes it.
std::optional<std::uint64_t> read_limit(JsonFields& fields, const char* name) {
  if (!fields.has(name)) return std::nullopt;
  fields.allow_null(name);
  return fields.optional_number(name).value_or(kv::kUnlimited);
}

std::expected<ReplicaRequest, ApiError> quota_write(kv::CommandBody command, JsonFields& fields) {
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  ReplicaRequest write = json_write(std::move(command));
  write.answer.level_error = quotas_need_level;
  return write;
}

// Returns the keys that these roles may write.
template <typename RoleNames>
kv::RangeSet keys_written_by(const kv::Access& access, const RoleNames& roles) {
  std::vector<kv::KeyRange> ranges;
  for (const std::string& role : roles) ranges.append_range(access.roles().at(role)->write);
  return kv::RangeSet(std::move(ranges));
}

// Returns the roles of the users who may write under the prefix. Root is left out, since it may
// write everywhere.
std::set<std::string> roles_of_writers(const kv::Access& access, const std::string& prefix) {
  const kv::KeyRange keys = kv::KeyRange::of_prefix(prefix);
  std::set<std::string> writing;
  for (const auto& [name, role] : access.roles()) {
    if (std::ranges::any_of(role->write, [&](const auto& range) { return range.overlaps(keys); }))
      writing.insert(name);
  }
  std::set<std::string> roles;
  for (const auto& [name, user] : access.users()) {
    const auto writes = [&](const std::string& role) { return writing.contains(role); };
    if (std::ranges::any_of(user->roles, writes) && !access.grants(*user, kv::Right::kRoot))
      roles.insert_range(user->roles);
  }
  return roles;
}

// Returns the ranges of those users that quotas do not cover completely.
std::vector<kv::KeyRange> unlimited_ranges(const kv::StoreState& store, const std::string& prefix) {
  if (!store.access().enabled()) return {kv::KeyRange()};
  std::vector<kv::KeyRange> prefixes;
  for (const kv::Quotas::OfPrefix& quota : store.quotas().of_prefixes())
    prefixes.push_back(kv::KeyRange::of_prefix(quota.prefix));
  const kv::RangeSet limited(std::move(prefixes));
  std::vector<kv::KeyRange> ranges =
      keys_written_by(store.access(), roles_of_writers(store.access(), prefix)).parts();
  std::erase_if(ranges, [&](const kv::KeyRange& range) {
    const kv::KeyRange* part = limited.part_with(range.start);
    return range.is_one_key() || (part != nullptr && !range.ends_after(*part));
  });
  return ranges;
}

io::Json prefix_quotas_json(const kv::StoreState& store, const Caller& caller) {
  const kv::Access& access = store.access();
  const kv::RangeSet written = access.check(caller, kv::Right::kOperate)
                                   ? keys_written_by(access, access.user_of(caller)->roles)
                                   : kv::RangeSet({kv::KeyRange()});
  io::Json list = io::Json::array();
  for (const kv::Quotas::OfPrefix& quota : store.quotas().of_prefixes()) {
    if (written.parts_in(kv::KeyRange::of_prefix(quota.prefix)).empty()) continue;
    io::Json& json = list.emplace_back();
    io::put_bytes(json, "prefix", "prefix_encoding", quota.prefix);
    json.update({{"bytes", quota.used.bytes},
                 {"bytes_limit", io::limit_json(quota.limit.bytes)},
                 {"keys", quota.used.keys},
                 {"keys_limit", io::limit_json(quota.limit.keys)}});
  }
  return list;
}

}  // namespace

std::expected<QuotasRequest, ApiError> parse_quotas_request(const io::HttpRequest& /*request*/,
                                                            const HttpTarget& target) {
  if (target.parameters.empty()) return QuotasRequest{};
  return QuotasRequest{target.parameters[0].value};
}

io::HttpResponse render_quotas(const QuotasRequest& request, const kv::StoreState& store,
                               const Caller& caller) {
  io::Json json{{"prefixes", prefix_quotas_json(store, caller)},
                {"owners", io::owners_json(store, caller)},
                {"access_control", store.access().enabled()}};
  if (!store.access().check(caller, kv::Right::kOperate)) {
    json["cluster"] = {{"bytes_limit", store.settings().quota_bytes},
                       {"leases_limit", store.settings().lease_count},
                       {"sessions_limit", store.settings().session_count}};
  }
  if (request.writers_of) {
    constexpr std::size_t kMostRanges = 100;
    std::vector<kv::KeyRange> ranges = unlimited_ranges(store, *request.writers_of);
    json["unlimited_count"] = ranges.size();
    ranges.resize(std::min(ranges.size(), kMostRanges));
    json["unlimited"] = key_ranges_json(ranges);
  }
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

std::expected<ReplicaRequest, ApiError> parse_prefix_quota(const io::HttpRequest& request,
                                                           const HttpTarget& /*target*/) {
  auto fields = TRY(read_json_body(request));
  kv::SetPrefixQuota quota{fields.bytes("prefix", "prefix_encoding").value_or("")};
  if (quota.prefix.empty() || quota.prefix.size() > kv::Quotas::kPrefixBytes) {
    fields.check("prefix", failure("must have 1 to " + std::to_string(kv::Quotas::kPrefixBytes) +
                                   " bytes; the setting quota_bytes limits all keys together"));
  }
  quota.bytes = read_limit(fields, "bytes");
  quota.keys = read_limit(fields, "keys");
  if (!quota.bytes && !quota.keys) fields.fail("give the field 'bytes', 'keys', or both");
  return quota_write(std::move(quota), fields);
}

std::expected<ReplicaRequest, ApiError> parse_user_quota(const io::HttpRequest& request,
                                                         const HttpTarget& /*target*/) {
  auto fields = TRY(read_json_body(request));
  kv::SetUserQuota quota{fields.text("user")};
  if (!kv::valid_etcd_name(quota.user)) fields.check("user", failure("it is not a user's name"));
  quota.leases = read_limit(fields, "leases");
  quota.sessions = read_limit(fields, "sessions");
  if (!quota.leases && !quota.sessions) fields.fail("give the field 'leases', 'sessions', or both");
  return quota_write(std::move(quota), fields);
}

io::HttpResponse render(const kv::QuotaSet& /*set*/, const AnswerOptions& /*options*/) {
  return json_answer({{"changed", true}});
}

}  // namespace anchor::server
