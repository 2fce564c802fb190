// Parses requests as a connection passes them on, with any target, headers and body. Each request
// is either refused, with an error that gives the reason, or can be carried out by a replica: no
// key is too long, the path is not normalised, and what is to be written can be written.

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "core/base/assert.h"
#include "core/kv/commands/command.h"
#include "core/kv/commands/lease_query.h"
#include "core/kv/types/limits.h"
#include "core/replica/locks/locks.h"
#include "fuzz/decisions.h"
#include "fuzz/round_trip.h"
#include "server/routes/routes.h"

namespace anchor::server {
namespace {

constexpr const char* kTargets[] = {"/kv/",
                                    "/kv/?",
                                    "/kv/a?",
                                    "/txn",
                                    "/session",
                                    "/session/",
                                    "/settings",
                                    "/join",
                                    "/remove",
                                    "/promote",
                                    "/transfer",
                                    "/members",
                                    "/status",
                                    "/readyz?",
                                    "/",
                                    "/livez",
                                    "/health?",
                                    "/lease",
                                    "/lease?ttl=",
                                    "/lease/",
                                    "/lock/",
                                    "/lock/a?ttl=",
                                    "/watch?key=",
                                    "/watch?prefix=",
                                    "/auth",
                                    "/auth/enable",
                                    "/auth/users/",
                                    "/cluster?events_after=",
                                    "/console/",
                                    "/auth/users/a/tokens",
                                    "/auth/roles/",
                                    "/auth/password",
                                    "/auth/token",
                                    "/backup/log?from=",
                                    "/compact?revision=",
                                    "/events?from=",
                                    "/metrics",
                                    "/v3/",
                                    "/v3/kv/put",
                                    "/version"};
constexpr const char* kHeaders[] = {"Anchor-Session", "Anchor-Sequence", "If-Match",
                                    "If-None-Match",  "X-Consistency",   "Accept",
                                    "Content-Type"};

// Returns up to 255 bytes of the input.
std::string any_text(fuzz::Decisions& decisions) {
  std::string text;
  for (std::uint64_t left = decisions.below(256); left > 0 && decisions.any_left(); --left) {
    text.push_back(static_cast<char>(decisions.below(256)));
  }
  return text;
}

// Removes characters that cannot be part of a target in a request line.
std::string visible(std::string text) {
  std::erase_if(text, [](char c) { return c <= ' ' || c == '\x7f'; });
  return text;
}

void check_refusal(const io::HttpResponse& response, const io::HttpRequest& request) {
  ANCHOR_ASSERT(
      (response.status >= 400 && response.status < 500) ||
      (response.status == 501 && etcd_method_of(request) == etcd::Method::kUnimplemented));
  const auto* text = std::get_if<std::string>(&response.body);
  ANCHOR_ASSERT(text != nullptr && !text->empty());
  ANCHOR_ASSERT(response.header_lines.contains("Content-Type: "));
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  const bool administers =
      path == "/join" || path == "/remove" || path == "/promote" || path == "/transfer";
  ANCHOR_ASSERT(text->starts_with(R"({"success":false)") == administers);
}

void check_key(const std::string& key, std::string_view target) {
  ANCHOR_ASSERT(kv::valid_key(key));
  const std::string_view path = target.substr(0, target.find('?'));
  // Without an escape, the key is what the path names, byte for byte.
  if (!path.contains('%')) ANCHOR_ASSERT("/kv/" + key == path);
}

void check_accepted(const kv::LeaseQuery& query) {
  const auto decoded = kv::decode_lease_query(kv::encode_lease_query(query));
  ANCHOR_ASSERT(decoded && *decoded == query && query.id != kv::LeaseId());
}

// Checks that clients can have keys in the lock's queue.
void check_name(const std::string& lock) {
  constexpr std::size_t kDigits = 16;
  ANCHOR_ASSERT(kv::valid_key(Locks::line_of(lock) + std::string(kDigits, '0')));
}

void check_accepted(const WatchRequest& request) {
  const std::string& key = request.keys.key;
  const bool prefix = request.keys.prefix;
  ANCHOR_ASSERT(kv::valid_key(key) || (prefix && key.empty()));
  ANCHOR_ASSERT(request.from != kv::Revision());
}

void check_accepted(const ReplicaRequest& request, std::string_view target) {
  if (const auto* query = std::get_if<kv::LeaseQuery>(&request.body)) return check_accepted(*query);
  if (const auto* acquire = std::get_if<AcquireLock>(&request.body)) {
    ANCHOR_ASSERT(kv::valid_ttl(acquire->ttl) && acquire->wait >= Duration());
    return check_name(acquire->name);
  }
  if (const auto* release = std::get_if<ReleaseLock>(&request.body)) {
    return check_name(release->name);
  }
  if (const auto* read = std::get_if<Read>(&request.body)) {
    if (const auto* key = std::get_if<std::string>(&read->of)) check_key(*key, target);
    return;
  }
  const auto& command = std::get<kv::Command>(request.body);
  const Bytes encoded = kv::encode_command(command);
  ANCHOR_ASSERT(encoded.size() <= raft::kCommandBytesMost);
  const auto decoded = kv::decode_command(encoded);
  ANCHOR_ASSERT(decoded && *decoded == command);
  if (const auto* put = std::get_if<kv::Put>(&command.body)) {
    check_key(put->key, target);
    ANCHOR_ASSERT(put->value.size() <= kv::kValueBytes);
  } else if (const auto* erase = std::get_if<kv::Delete>(&command.body)) {
    check_key(erase->key, target);
  } else if (const auto* transaction = std::get_if<kv::Transaction>(&command.body)) {
    ANCHOR_ASSERT(kv::fault_in(*transaction, kv::kLowestLevel).empty());
  }
  ANCHOR_ASSERT(!kv::only_leaders_propose(command.body));
}

void route(fuzz::Decisions decisions) {
  const auto method = static_cast<io::HttpMethod>(
      decisions.below(static_cast<std::uint64_t>(io::HttpMethod::kOther) + 1));
  const std::string target =
      kTargets[decisions.below(std::size(kTargets))] + visible(any_text(decisions));
  std::vector<std::string> values;
  std::vector<io::HttpHeader> headers;
  values.reserve(4);
  for (std::uint64_t left = decisions.below(5); left > 0; --left) {
    const char* name = kHeaders[decisions.below(std::size(kHeaders))];
    values.push_back(decisions.coin() ? "application/json" : any_text(decisions));
    headers.push_back({.name = name, .value = values.back()});
  }
  std::string body;
  while (decisions.any_left()) body.push_back(static_cast<char>(decisions.below(256)));
  const io::HttpRequest sent{
      .method = method, .target = target, .headers = headers, .body = Bytes::copy_of(body)};
  const ParsedRequest parsed = parse_request(sent);
  if (const auto* refused = std::get_if<io::HttpResponse>(&parsed)) {
    check_refusal(*refused, sent);
  } else if (const auto* request = std::get_if<ReplicaRequest>(&parsed)) {
    check_accepted(*request, target);
  } else if (const auto* watch = std::get_if<WatchRequest>(&parsed)) {
    check_accepted(*watch);
  } else if (const auto* access = std::get_if<AccessRequest>(&parsed)) {
    check_accepted(with_secrets(*access, "hash"), target);
  }
}

}  // namespace
}  // namespace anchor::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::server::route(anchor::fuzz::Decisions(anchor::fuzz::as_view(data, size)));
  return 0;
}
