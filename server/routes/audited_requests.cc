#include "server/routes/audited_requests.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "io/http/percent_encoding.h"

namespace anchor::server {
namespace {

std::string audited_key(std::string_view key) {
  std::string text;
  for (const char c : key) text += c == '/' ? "/" : io::percent_encoded({&c, 1});
  return text;
}

// Returns "PREFIX*" or "[FROM,TO)".
std::string audited_keys(const kv::KeyRange& keys) {
  if (keys.is_prefix()) return audited_key(keys.start) + "*";
  return "[" + audited_key(keys.start) + "," + audited_key(keys.end.value_or("")) + ")";
}

std::string audited_limit(const char* name, const std::optional<std::uint64_t>& limit) {
  if (!limit) return "";
  return std::string(" ") + name + "=" +
         (*limit == kv::kUnlimited ? "none" : std::to_string(*limit));
}

// Returns nullopt unless the command is administrative.
std::optional<std::string> details_of_command(const kv::CommandBody& body, bool with_keys) {
  std::string details;
  if (const auto* settings = std::get_if<kv::ChangeSettings>(&body)) {
    for (const auto& [name, value] : settings->values)
      details += " " + name + "=" + std::to_string(value);
  } else if (const auto* change = std::get_if<kv::ChangeCompression>(&body)) {
    // Users who may read the events may not have the right to learn the prefixes.
    if (change->excluded) details += " prefixes=" + std::to_string(change->excluded->size());
    if (!change->added.empty()) details += " added=" + std::to_string(change->added.size());
    if (!change->removed.empty()) details += " removed=" + std::to_string(change->removed.size());
  } else if (const auto* of_keys = std::get_if<kv::SetPrefixQuota>(&body)) {
    if (with_keys) details += " prefix=" + audited_key(of_keys->prefix);
    details += audited_limit("bytes", of_keys->bytes) + audited_limit("keys", of_keys->keys);
  } else if (const auto* of_user = std::get_if<kv::SetUserQuota>(&body)) {
    details += " of=" + audited_key(of_user->user) + audited_limit("leases", of_user->leases) +
               audited_limit("sessions", of_user->sessions);
  } else if (!std::holds_alternative<kv::RevokeLeasesOf>(body)) {
    return std::nullopt;
  }
  return details;
}

}  // namespace

std::optional<std::string> administrative_details(const ParsedRequest& request, bool with_keys) {
  std::string details;
  const auto describe = [&](const auto& change) {
    if constexpr (requires { change.id; }) details += " id=" + change.id.name();
    if constexpr (requires { change.roles; }) {
      const std::optional<std::vector<std::string>>& roles = change.roles;
      for (std::size_t i = 0; roles && i < std::min(roles->size(), kv::kMaxRolesPerUser); ++i)
        details += " role=" + (*roles)[i];
    }
    if constexpr (requires { change.role; }) {
      for (const kv::Right right : change.role.rights)
        details.append(" right=").append(right_name(right));
      if (!with_keys) return;
      for (const kv::KeyRange& keys : change.role.read) details += " read=" + audited_keys(keys);
      for (const kv::KeyRange& keys : change.role.write) details += " write=" + audited_keys(keys);
    }
  };
  const auto* write = std::get_if<ReplicaRequest>(&request);
  const auto* command = write == nullptr ? nullptr : std::get_if<kv::Command>(&write->body);
  if (const auto* members = std::get_if<raft::AdminRequest>(&request)) {
    std::visit(describe, *members);
  } else if (const auto* access = std::get_if<AccessRequest>(&request)) {
    std::visit(describe, access->command.change);
    if (access->password) details += " with a new password";
  } else if (command != nullptr) {
    const auto of_command = details_of_command(command->body, with_keys);
    if (!of_command) return std::nullopt;
    details = *of_command;
  } else if (const auto* call = std::get_if<etcd::Request>(&request)) {
    const auto of_call = etcd::audited_details(*call, with_keys);
    if (!of_call) return std::nullopt;
    details = *of_call;
  } else if (!std::holds_alternative<PurgeRequest>(request) &&
             !std::holds_alternative<SnapshotRequest>(request) &&
             !std::holds_alternative<RetireBackupRequest>(request)) {
    return std::nullopt;
  }
  // Servers keep their events in memory, and send them to each other.
  constexpr std::size_t kMostBytes = 4096;
  return details.size() > kMostBytes ? details.substr(0, kMostBytes) + " (shortened)" : details;
}

Audited subject_of(const ParsedRequest& request) {
  const auto* access = std::get_if<AccessRequest>(&request);
  const auto* call = std::get_if<etcd::Request>(&request);
  if (call != nullptr && etcd::row_of(call->method).audit == etcd::Audit::kAuditsAccess)
    return Audited::kAccess;
  if (access == nullptr) return Audited::kCluster;
  return access->command.is_of_own_credential() ? Audited::kOwnCredential : Audited::kAccess;
}

}  // namespace anchor::server
