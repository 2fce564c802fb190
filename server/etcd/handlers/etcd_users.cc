#include <algorithm>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/etcd/etcd_passwords.h"
#include "io/etcd/etcd_rights.h"
#include "io/tls/secrets.h"
#include "server/etcd/handlers/etcd_handlers.h"

// The methods of etcd's service Auth for users and roles.
namespace anchor::etcd {
namespace {

Status precondition(std::string_view text) {
  return etcd_error(Code::kFailedPrecondition, text);
}

constexpr std::string_view kNoSuchUser = "user name not found";
constexpr std::string_view kNoSuchRole = "role name not found";

// --- Reading ------------------------------------------------------------------------------------

// As in etcd, a user may read itself and its roles.
bool is_own(const AccessRead& read, Method method, const std::string& name) {
  const kv::User* user = read.access.user_of(read.caller);
  if (user == nullptr) return false;
  if (method == Method::kUserGet) return user->name == name;
  return method == Method::kRoleGet && std::ranges::count(user->roles, name) > 0;
}

void answer_role(Calls& calls, const Call& call, kv::Role role) {
  if (std::ranges::count(role.rights, kv::Right::kRoot) > 0)
    role.read = role.write = {kv::KeyRange()};
  pb::RoleGetResponse response;
  *response.mutable_header() = calls.header();
  for (const io::EtcdPermission& permission : io::etcd_permissions_of(role)) {
    pb::Permission& to = *response.add_perm();
    to.set_permtype(static_cast<pb::Permission::Type>(permission.type));
    // Tools show this form as "all keys".
    if (role.name != kv::kRootRole) to.set_key(permission.key);
    to.set_range_end(permission.range_end);
  }
  calls.answer(call, std::move(response));
}

void answer_read(Calls& calls, const Call& call, Method method, const std::string& name,
                 const kv::Access& access) {
  const bool hides_root = calls.store().settings().follows_etcd() && !access.has_added_root_role();
  const auto is_shown = [&](const std::string& role) {
    return !hides_root || role != kv::kRootRole;
  };
  if (method == Method::kRoleGet) {
    const auto role = access.roles().find(name);
    if (role == access.roles().end() || !is_shown(name))
      return calls.fail(call, precondition(kNoSuchRole));
    return answer_role(calls, call, *role->second);
  }
  if (method == Method::kUserList) {
    pb::UserListResponse response;
    *response.mutable_header() = calls.header();
    for (const auto& each : access.users()) response.add_users(each.first);
    return calls.answer(call, std::move(response));
  }
  pb::RoleListResponse response;
  *response.mutable_header() = calls.header();
  if (method == Method::kRoleList) {
    for (const auto& each : access.roles()) {
      if (is_shown(each.first)) response.add_roles(each.first);
    }
  } else if (const kv::User* user = access.find_user(name)) {
    response.mutable_roles()->Add(user->roles.begin(), user->roles.end());
  } else {
    return calls.fail(call, precondition(kNoSuchUser));
  }
  calls.answer(call, std::move(response));
}

// --- Changing -----------------------------------------------------------------------------------

// A change, and the password whose hash it still lacks.
struct AccessChange {
  kv::ChangeAccess command;
  std::string password{};
};
using ParsedChange = std::expected<AccessChange, Status>;

template <typename Asked>
const Asked& asked_in(const Request& request) {
  return dynamic_cast<const Asked&>(*request.body.message);
}

std::unexpected<Status> bad_name(const std::string& kind, const std::string& name, bool as_etcd) {
  if (name.empty()) return std::unexpected(invalid(kind + " name is empty"));
  if (as_etcd) {
    return std::unexpected(Status{Code::kInvalidArgument,
                                  "in anchor, the name of a user or role has at most 256 bytes of "
                                  "UTF-8, and no control characters"});
  }
  return std::unexpected(Status{
      Code::kInvalidArgument,
      "in anchor, the name of a user or role has 1 to 64 letters, digits and ._@- and begins with "
      "a letter or digit; that of a user may also contain ':'"});
}

std::expected<std::string, Status> parse_hash(const std::string& encoded) {
  const auto hash = base64_decoded(encoded);
  if (hash && io::is_bcrypt_hash(*hash)) return *hash;
  return std::unexpected(
      Status{Code::kInvalidArgument, "hashedPassword must be bcrypt with a cost of at most 14"});
}

ParsedChange parse_new_user(const pb::UserAddRequest& asked, bool as_etcd) {
  const std::string& name = asked.name();
  if (!(as_etcd ? kv::valid_etcd_name(name) : kv::valid_user_name(name)))
    return bad_name("user", name, as_etcd);
  kv::AddUser add{name};
  if (asked.options().no_password()) return AccessChange{{add}};
  if (!as_etcd || !asked.password().empty()) return AccessChange{{add}, asked.password()};
  // etcd would ignore the hash, and so leave the user open to anyone.
  add.password_hash = TRY(asked.hashedpassword().empty() ? std::string(io::kEmptyPasswordHash)
                                                         : parse_hash(asked.hashedpassword()));
  return AccessChange{{add}};
}

ParsedChange parse_new_role(const std::string& name, bool as_etcd) {
  if (as_etcd ? kv::valid_etcd_name(name) : kv::valid_name(name))
    return AccessChange{{kv::AddRole{name}}};
  return bad_name("role", name, as_etcd);
}

ParsedChange parse_new_password(const pb::NameRequest& asked, bool as_etcd) {
  // In etcd, a password takes precedence over a hash.
  if (asked.hashedpassword().empty() || (as_etcd && !asked.password().empty()))
    return AccessChange{{kv::ChangeUser{asked.name(), std::nullopt, ""}}, asked.password()};
  const auto hash = TRY(parse_hash(asked.hashedpassword()));
  return AccessChange{{kv::ChangeUser{asked.name(), std::nullopt, hash}}};
}

ParsedChange parse_permission(const pb::RoleGrantPermissionRequest& asked) {
  const pb::Permission& given = asked.perm();
  if (!asked.has_perm()) return std::unexpected(invalid("permission not given"));
  const kv::GrantKeys grant =
      io::EtcdPermission{static_cast<io::EtcdPermission::Type>(given.permtype()), given.key(),
                         given.range_end()}
          .granted_to(asked.name());
  if (grant.keys.empty() || !pb::Permission::Type_IsValid(given.permtype()))
    return std::unexpected(invalid("invalid auth management"));
  return AccessChange{{grant}};
}

ParsedChange parse_change(const Request& request, bool as_etcd) {
  switch (request.method) {
    case Method::kAuthEnable:
      return AccessChange{{kv::EnableForRoot{}}};
    case Method::kUserAdd:
      return parse_new_user(asked_in<pb::UserAddRequest>(request), as_etcd);
    case Method::kUserDelete:
      return AccessChange{{kv::RemoveUser{asked_in<pb::NameRequest>(request).name()}}};
    case Method::kUserChangePassword:
      return parse_new_password(asked_in<pb::NameRequest>(request), as_etcd);
    case Method::kUserGrantRole: {
      const auto& asked = asked_in<pb::UserGrantRoleRequest>(request);
      return AccessChange{{kv::GrantRole{asked.user(), asked.role()}}};
    }
    case Method::kUserRevokeRole: {
      const auto& asked = asked_in<pb::UserRevokeRoleRequest>(request);
      return AccessChange{{kv::GrantRole{asked.name(), asked.role(), false}}};
    }
    case Method::kRoleAdd:
      return parse_new_role(asked_in<pb::NameRequest>(request).name(), as_etcd);
    case Method::kRoleDelete:
      return AccessChange{{kv::RemoveRole{asked_in<pb::RoleRequest>(request).role()}}};
    case Method::kRoleGrantPermission:
      return parse_permission(asked_in<pb::RoleGrantPermissionRequest>(request));
    case Method::kRoleRevokePermission: {
      const auto& asked = asked_in<pb::RoleRequest>(request);
      const kv::GrantKeys grant =
          io::EtcdPermission{{}, asked.key(), asked.range_end()}.granted_to({});
      return AccessChange{{kv::GrantKeys{asked.role(), grant.keys}}};
    }
    default:
      return AccessChange{{kv::SwitchAccess{false}}};
  }
}

Status status_of_refusal(Method method, const kv::ChangeRefused& refused, bool enabled) {
  using Reason = kv::ChangeRefused::Reason;
  const bool enables = method == Method::kAuthEnable;
  switch (refused.reason) {
    case Reason::kNotFound:
      if (enables) return precondition("root user does not exist");
      return precondition(refused.is_of_missing_user() ? kNoSuchUser : kNoSuchRole);
    case Reason::kExists:
      return precondition(method == Method::kUserAdd ? "user name already exists"
                                                     : "role name already exists");
    case Reason::kNotGranted:
      if (enables) return precondition("root user does not have root role");
      return precondition(method == Method::kUserRevokeRole
                              ? "role is not granted to the user"
                              : "permission is not granted to the role");
    case Reason::kLastRoot:
    case Reason::kInvalid:
      if (enabled && !enables) return invalid("invalid auth management");
      break;
    case Reason::kLimit:
    case Reason::kLevelUnknown:
      break;
  }
  return {Code::kFailedPrecondition, refused.message};
}

void propose(Calls& calls, const Call& call, Method method, kv::ChangeAccess change) {
  change.as_etcd = true;
  calls.node().submit(
      kv::Command(std::move(change)), call.caller, [&calls, call, method](const Outcome& outcome) {
        const auto* applied = std::get_if<WriteApplied>(&outcome);
        const kv::CommandResult* result = applied != nullptr ? &applied->result : nullptr;
        if (const auto* refused = std::get_if<kv::ChangeRefused>(result))
          return calls.fail(call,
                            status_of_refusal(method, *refused, calls.store().access().enabled()));
        if (std::get_if<kv::AccessChanged>(result) == nullptr)
          return calls.fail(call, calls.status_of(call, outcome));
        // The client's next request on this server must find the new rights.
        calls.backend().catch_up(
            {}, [&calls, call](bool) { calls.answer(call, calls.backend().known_revision()); });
      });
}

std::optional<Status> obstacle_to(const Calls& calls, Method method) {
  if (method != Method::kAuthEnable || calls.store().access().enabled() ||
      calls.store().settings().follows_etcd()) {
    return std::nullopt;
  }
  const std::vector<raft::ServerId> insecure = calls.node().peers().insecure_members();
  if (insecure.empty()) return std::nullopt;
  return Status{Code::kFailedPrecondition,
                server::insecure_peers(insecure).message + " of 'anchorctl auth enable'"};
}

void hash_and_propose(Calls& calls, server::Passwords& passwords, const Call& call, Method method,
                      const AccessChange& change) {
  if (change.password.size() > server::kMaxSecretBytes)
    return calls.fail(call,
                      {Code::kInvalidArgument, "a password has at most 1024 bytes in anchor"});
  if (const auto obstacle = obstacle_to(calls, method)) return calls.fail(call, *obstacle);
  if (change.password.empty()) return propose(calls, call, method, change.command);
  const auto hashed = [&calls, call, method,
                       command = change.command](const Result<std::string>& hash) mutable {
    if (!hash) return calls.fail(call, too_many_requests());
    if (auto* add = std::get_if<kv::AddUser>(&command.change)) add->password_hash = *hash;
    if (auto* set = std::get_if<kv::ChangeUser>(&command.change)) set->password_hash = *hash;
    propose(calls, call, method, command);
  };
  if (!passwords.hash(change.password, server::Passwords::Setter::kThroughEtcd, call.caller.sender,
                      hashed))
    calls.fail(call, too_many_requests());
}

}  // namespace

void read_access(Calls& calls, const Call& call, const Request& request) {
  if (request.body.fault) return calls.fail(call, *request.body.fault);
  const Method method = request.method;
  std::string name;
  if (method == Method::kUserGet) name = asked_in<pb::NameRequest>(request).name();
  if (method == Method::kRoleGet) name = asked_in<pb::RoleRequest>(request).role();
  calls.submit<AccessRead>(call, Read{.of = AccessState{kv::Right::kUser}},
                           [&calls, call, method, name](const AccessRead& read) {
                             const auto denied = read.access.check(call.caller, kv::Right::kRoot);
                             if (denied && !is_own(read, method, name))
                               return calls.fail(call, calls.status_of(call, *denied));
                             answer_read(calls, call, method, name, read.access);
                           });
}

void change_access(Calls& calls, server::Passwords& passwords, const Call& call,
                   const Request& request) {
  constexpr std::size_t kMostRequestBytes = 2 * kv::kMaxRoleBytes;
  if (request.body.fault) return calls.fail(call, *request.body.fault);
  if (request.body.message && request.body.message->ByteSizeLong() > kMostRequestBytes)
    return calls.fail(call, request_too_large());
  // A server that has just started may not know the rules yet.
  calls.backend().catch_up(call.caller.sender, [&calls, &passwords, call, request](bool current) {
    if (!current) return calls.fail(call, no_leader());
    const ParsedChange change = parse_change(request, calls.store().settings().follows_etcd());
    if (!change) return calls.fail(call, change.error());
    hash_and_propose(calls, passwords, call, request.method, *change);
  });
}

}  // namespace anchor::etcd
