#include "server/routes/audited_requests.h"

#include <algorithm>
#include <variant>
#include <vector>

namespace anchor::server {

std::optional<std::string> administrative_details(const ParsedRequest& request) {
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
    }
  };
  const auto* write = std::get_if<ReplicaRequest>(&request);
  const auto* command = write == nullptr ? nullptr : std::get_if<kv::Command>(&write->body);
  if (const auto* members = std::get_if<raft::AdminRequest>(&request)) {
    std::visit(describe, *members);
  } else if (const auto* access = std::get_if<AccessRequest>(&request)) {
    std::visit(describe, access->command.change);
    if (access->password) details += " with a new password";
  } else if (command != nullptr && std::holds_alternative<kv::ChangeSettings>(command->body)) {
    for (const auto& [name, value] : std::get<kv::ChangeSettings>(command->body).values)
      details += " " + name + "=" + std::to_string(value);
  } else if (const auto* call = std::get_if<etcd::Request>(&request)) {
    if (call->method != etcd::Method::kCompact) return std::nullopt;
  } else if (!std::holds_alternative<SnapshotRequest>(request)) {
    return std::nullopt;
  }
  return details;
}

}  // namespace anchor::server
