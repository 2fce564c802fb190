#pragma once

// The routes under /auth: users, roles, tokens, and the switch of access control.

#include <expected>
#include <optional>
#include <string>

#include "core/kv/store/store.h"
#include "core/kv/users/access.h"
#include "server/api/replica_request.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// A change whose command still lacks the hashes of its secrets.
struct AccessRequest {
  kv::ChangeAccess command;
  std::optional<std::string> password{};
  bool wants_token = false;
  // The change switches access control on, and the client has not accepted plain peer ports.
  bool needs_secure_peers = false;
  // The change switches access control on, and the client has accepted them.
  bool accepts_insecure_peers = false;
};

// Parses GET /auth and all reads below it.
std::expected<ReplicaRequest, ApiError> parse_access_read(const io::HttpRequest& request,
                                                          const HttpTarget& target);
std::expected<AccessRequest, ApiError> parse_access_switch(const io::HttpRequest& request,
                                                           const HttpTarget& target);
std::expected<AccessRequest, ApiError> parse_user_change(const io::HttpRequest& request,
                                                         const HttpTarget& target);
std::expected<AccessRequest, ApiError> parse_token_change(const io::HttpRequest& request,
                                                          const HttpTarget& target);
std::expected<AccessRequest, ApiError> parse_role_change(const io::HttpRequest& request,
                                                         const HttpTarget& target);
// Parses POST /auth/password and POST /auth/token.
std::expected<AccessRequest, ApiError> parse_own_change(const io::HttpRequest& request,
                                                        const HttpTarget& target);
// Returns the credentials in the body of POST /auth/password, as authorization_with() does.
Result<std::optional<std::string>> old_password_in(const io::HttpRequest& request);

// Returns an error if the request has a name that only etcd's rules allow, and the store has no use
// for such names.
std::optional<ApiError> check_names(const AccessRequest& request, const kv::Store& store);

// Completes the command with a new token if one is wanted, and with the hash of its password.
ReplicaRequest with_secrets(AccessRequest request, const std::string& password_hash);

// GET /auth?consistency=stale: the caller's permissions as this server knows them.
struct OwnAccessRequest {};
io::HttpResponse render_own_access(const AccessRead& read);

io::HttpResponse render(const AccessRead& read, const AnswerOptions& options);
io::HttpResponse render(const kv::AccessChanged& changed, const AnswerOptions& options);

// Returns ranges as the API shows those of a role.
nlohmann::ordered_json key_ranges_json(const std::vector<kv::KeyRange>& ranges);

}  // namespace anchor::server
