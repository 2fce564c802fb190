#include "cli/data/etcd_access.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "cli/data/protobuf.h"
#include "core/base/text.h"
#include "io/etcd/etcd_rights.h"
#include "io/tls/secrets.h"

namespace anchor::cli {
namespace {

// Field numbers of etcd's messages User, Role and Permission.
enum EtcdUserField : std::uint8_t { kEtcdPassword = 2, kEtcdRoles, kEtcdOptions };
enum EtcdRoleField : std::uint8_t { kEtcdPermissions = 2 };
enum EtcdPermissionField : std::uint8_t { kEtcdType = 1, kEtcdFirstKey, kEtcdRangeEnd };

Result<void> change_access(kv::Access& access, const kv::ChangeAccess& change) {
  const auto changed = access.apply(change);
  return changed ? Result<void>() : failure(changed.error().message);
}

Result<void> add_etcd_role(kv::Access& access, std::string_view name, std::string_view record) {
  // That role has all rights, whatever its record says.
  if (name == kv::kRootRole) return {};
  kv::Role role{std::string(name)};
  const auto add_permission = [&role](std::string_view message) -> Result<void> {
    const auto fields = read_protobuf(message);
    if (!fields) return std::unexpected(fields.error());
    const std::uint64_t type = fields->numbers[kEtcdType];
    if (type > io::EtcdPermission::kReadWrite) return failure("a permission has an unknown type");
    const kv::GrantKeys grant = io::EtcdPermission{static_cast<io::EtcdPermission::Type>(type),
                                                   std::string(fields->bytes[kEtcdFirstKey]),
                                                   std::string(fields->bytes[kEtcdRangeEnd])}
                                    .granted_to({});
    if (grant.reads && !grant.keys.empty()) role.read.push_back(grant.keys);
    if (grant.writes && !grant.keys.empty()) role.write.push_back(grant.keys);
    return {};
  };
  const auto read = read_protobuf(record, add_permission, kEtcdPermissions);
  return read ? change_access(access, {kv::SetRole{std::move(role)}})
              : std::unexpected(read.error());
}

Result<void> add_etcd_user(kv::Access& access, std::string_view name, std::string_view record) {
  kv::AddUser user{std::string(name)};
  const auto add_role = [&user](std::string_view role) -> Result<void> {
    user.roles.emplace_back(role);
    return {};
  };
  const auto fields = read_protobuf(record, add_role, kEtcdRoles);
  if (!fields) return std::unexpected(fields.error());
  const auto options = read_protobuf(fields->bytes[kEtcdOptions]);
  if (!options) return std::unexpected(options.error());
  // With the option no_password, etcd stores a password but refuses it.
  if (options->numbers[1] == 0) user.password_hash = fields->bytes[kEtcdPassword];
  if (!user.password_hash.empty() && !io::is_bcrypt_hash(user.password_hash))
    return failure("its password is not a bcrypt hash with a cost of at most 14");
  return change_access(access, {std::move(user)});
}

}  // namespace

Result<kv::Access> read_etcd_users(const Bolt& database) {
  kv::Access access;
  const auto add_all = [&](const char* bucket, const std::string& kind, auto add) {
    return database.for_each(bucket, [&](std::string_view name, std::string_view record) {
      Result<void> added = add(access, name, record);
      if (!added) {
        added = failure("etcd's " + kind + " " + in_quotes(name) +
                        " does not fit (docs/reference/limits.md): " + added.error().message);
      }
      return added;
    });
  };
  const auto switch_on = [&](std::string_view name, std::string_view value) -> Result<void> {
    if (name != "authEnabled" || value != "\x01") return {};
    const auto is_root = [&](const auto& each) {
      return access.grants(*each.second, kv::Right::kRoot);
    };
    if (std::ranges::any_of(access.users(), is_root))
      return change_access(access, {kv::SwitchAccess{true}});
    return failure("etcd has authentication switched on, but no user with the role root");
  };
  Result<void> read = add_all("authRoles", "role", add_etcd_role);
  if (read) read = add_all("authUsers", "user", add_etcd_user);
  if (read) read = database.for_each("auth", switch_on);
  if (!read) return std::unexpected(read.error());
  return access;
}

}  // namespace anchor::cli
