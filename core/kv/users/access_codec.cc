#include "core/kv/users/access_codec.h"

#include "core/kv/types/item_codec.h"
#include "core/wire/flat_message.h"

namespace anchor::kv {
namespace {

// --- To bytes -----------------------------------------------------------------------------------

void write_ranges(capnp::List<proto::KeyRange>::Builder to, const std::vector<KeyRange>& ranges) {
  for (unsigned i = 0; i < to.size(); ++i) write_range(to[i], ranges[i]);
}

void write_role(proto::Role::Builder to, const Role& role) {
  to.setName(wire::as_data(role.name));
  auto rights = to.initRights(static_cast<unsigned>(role.rights.size()));
  for (unsigned i = 0; i < rights.size(); ++i) rights.set(i, std::to_underlying(role.rights[i]));
  write_ranges(to.initRead(static_cast<unsigned>(role.read.size())), role.read);
  write_ranges(to.initWrite(static_cast<unsigned>(role.write.size())), role.write);
}

template <typename Builder>
void write_role_names(Builder to, const std::vector<std::string>& names) {
  auto list = to.initRoles(static_cast<unsigned>(names.size()));
  for (unsigned i = 0; i < list.size(); ++i) list.set(i, wire::as_data(names[i]));
}

void write_credential(proto::Credential::Builder to, const Credential& credential) {
  to.setNumber(credential.number);
  to.setHash(wire::as_data(credential.hash));
}

struct AccessChangeWriter {
  proto::ChangeAccess::Builder to;

  void operator()(const SetRole& set) { write_role(to.initSetRole(), set.role); }
  void operator()(const RemoveRole& remove) {
    to.setRemoveRole();
    to.setName(wire::as_data(remove.name));
  }
  void operator()(const AddUser& add) {
    to.setAddUser();
    to.setName(wire::as_data(add.name));
    write_role_names(to, add.roles);
    to.setTokenHash(wire::as_data(add.token_hash));
    to.setPasswordHash(wire::as_data(add.password_hash));
  }
  void operator()(const ChangeUser& change) {
    to.setChangeUser();
    to.setName(wire::as_data(change.name));
    if (change.roles) write_role_names(to, *change.roles);
    if (change.password_hash) to.setPasswordHash(wire::as_data(*change.password_hash));
  }
  void operator()(const RemoveUser& remove) {
    to.setRemoveUser();
    to.setName(wire::as_data(remove.name));
  }
  void operator()(const AddToken& add) {
    to.setAddToken();
    to.setName(wire::as_data(add.user));
    to.setTokenHash(wire::as_data(add.hash));
  }
  void operator()(const RevokeToken& revoke) {
    to.setRevokeToken(revoke.number);
    to.setName(wire::as_data(revoke.user));
  }
  void operator()(const RecoverRoot& recover) {
    to.setRecoverRoot();
    to.setTokenHash(wire::as_data(recover.token_hash));
  }
  void operator()(const SwitchAccess& switches) { to.setSwitchAccess(switches.enabled); }
  void operator()(const ChangeOwnPassword& change) {
    to.setChangeOwnPassword();
    to.setPasswordHash(wire::as_data(change.hash));
  }
  void operator()(const ReplaceOwnToken& replace) {
    to.setReplaceOwnToken();
    to.setTokenHash(wire::as_data(replace.hash));
  }
  void operator()(const AddRole& add) {
    to.setAddRole();
    to.setName(wire::as_data(add.name));
  }
  void operator()(const GrantRole& grant) {
    to.setGrantRole(grant.granted);
    to.setName(wire::as_data(grant.user));
    write_role_names(to, {grant.name});
  }
  void operator()(const GrantKeys& grant) {
    auto keys = to.initGrantKeys();
    write_range(keys.initKeys(), grant.keys);
    keys.setReads(grant.reads);
    keys.setWrites(grant.writes);
    to.setName(wire::as_data(grant.name));
  }
  void operator()(const EnableForRoot& /*enable*/) { to.setEnableForRoot(); }
};

// --- From bytes ---------------------------------------------------------------------------------

Result<Role> read_role(proto::Role::Reader from) {
  Role role{.name = as_string(from.getName())};
  for (const std::uint8_t right : from.getRights()) role.rights.push_back(Right{right});
  for (const auto& [list, ranges] :
       {std::pair(from.getRead(), &role.read), std::pair(from.getWrite(), &role.write)}) {
    for (const auto& each : list) {
      auto range = TRY(read_range(each));
      ranges->push_back(std::move(range));
    }
  }
  return role;
}

std::vector<std::string> read_role_names(capnp::List<capnp::Data>::Reader from) {
  std::vector<std::string> names;
  for (const auto& name : from) names.push_back(as_string(name));
  return names;
}

Credential read_credential(proto::Credential::Reader from) {
  return {from.getNumber(), as_string(from.getHash())};
}

Result<ChangeAccess> read_kind_of_change(proto::ChangeAccess::Reader from) {
  const std::string name = as_string(from.getName());
  const std::vector<std::string> roles = read_role_names(from.getRoles());
  const std::string token = as_string(from.getTokenHash());
  const std::string password = as_string(from.getPasswordHash());
  switch (from.which()) {
    case proto::ChangeAccess::SET_ROLE: {
      auto role = TRY(read_role(from.getSetRole()));
      return ChangeAccess{SetRole{std::move(role)}};
    }
    case proto::ChangeAccess::REMOVE_ROLE:
      return ChangeAccess{RemoveRole{name}};
    case proto::ChangeAccess::ADD_USER:
      return ChangeAccess{AddUser{name, roles, token, password}};
    case proto::ChangeAccess::CHANGE_USER: {
      ChangeUser change{name};
      if (from.hasRoles()) change.roles = roles;
      if (from.hasPasswordHash()) change.password_hash = password;
      return ChangeAccess{std::move(change)};
    }
    case proto::ChangeAccess::REMOVE_USER:
      return ChangeAccess{RemoveUser{name}};
    case proto::ChangeAccess::ADD_TOKEN:
      return ChangeAccess{AddToken{name, token}};
    case proto::ChangeAccess::REVOKE_TOKEN:
      return ChangeAccess{RevokeToken{name, from.getRevokeToken()}};
    case proto::ChangeAccess::RECOVER_ROOT:
      return ChangeAccess{RecoverRoot{token}};
    case proto::ChangeAccess::SWITCH_ACCESS:
      return ChangeAccess{SwitchAccess{from.getSwitchAccess()}};
    case proto::ChangeAccess::CHANGE_OWN_PASSWORD:
      return ChangeAccess{ChangeOwnPassword{password}};
    case proto::ChangeAccess::REPLACE_OWN_TOKEN:
      return ChangeAccess{ReplaceOwnToken{token}};
    case proto::ChangeAccess::ADD_ROLE:
      return ChangeAccess{AddRole{name}};
    case proto::ChangeAccess::GRANT_ROLE:
      if (roles.size() != 1) return failure("a grant has exactly one role");
      return ChangeAccess{GrantRole{name, roles.front(), from.getGrantRole()}};
    case proto::ChangeAccess::GRANT_KEYS: {
      const auto grant = from.getGrantKeys();
      auto keys = TRY(read_range(grant.getKeys()));
      return ChangeAccess{GrantKeys{name, std::move(keys), grant.getReads(), grant.getWrites()}};
    }
    case proto::ChangeAccess::ENABLE_FOR_ROOT:
      return ChangeAccess{EnableForRoot{}};
  }
  return failure("this version does not support this kind of change of users or roles");
}

// The builder grows if a record is larger.
constexpr std::size_t kUsualRecordBytes = 1024;

}  // namespace

void write_caller(proto::Caller::Builder to, const Caller& caller) {
  to.setUser(caller.user.value());
  to.setCredential(caller.credential);
  to.setKind(std::to_underlying(caller.kind));
}

Caller read_caller(proto::Caller::Reader from) {
  const Caller::Kind kind{from.getKind()};
  if (kind > Caller::Kind::kServer) return {};
  return {UserId(from.getUser()), from.getCredential(), kind};
}

void write_access_change(proto::ChangeAccess::Builder to, const ChangeAccess& command) {
  std::visit(AccessChangeWriter{to}, command.change);
  to.setAsEtcd(command.as_etcd);
}

Result<ChangeAccess> read_access_change(proto::ChangeAccess::Reader from) {
  Result<ChangeAccess> command = read_kind_of_change(from);
  if (command) command->as_etcd = from.getAsEtcd();
  return command;
}

Bytes encode_role(const Role& role) {
  wire::FlatBuilder builder(0, kUsualRecordBytes);
  write_role(builder.init_root<proto::Role>(), role);
  return builder.finish();
}

Result<Role> decode_role(const Bytes& bytes) {
  return wire::read_flat<proto::Role>(
      bytes, [](proto::Role::Reader from, const Bytes&) { return read_role(from); });
}

Bytes encode_user(const User& user) {
  wire::FlatBuilder builder(0, kUsualRecordBytes);
  auto to = builder.init_root<proto::User>();
  to.setId(user.id.value());
  to.setName(wire::as_data(user.name));
  write_role_names(to, user.roles);
  auto tokens = to.initTokens(static_cast<unsigned>(user.tokens.size()));
  for (unsigned i = 0; i < tokens.size(); ++i) write_credential(tokens[i], user.tokens[i]);
  if (user.password) write_credential(to.initPassword(), *user.password);
  return builder.finish();
}

Result<User> decode_user(const Bytes& bytes) {
  return wire::read_flat<proto::User>(bytes,
                                      [](proto::User::Reader from, const Bytes&) -> Result<User> {
                                        User user{UserId(from.getId()), as_string(from.getName()),
                                                  read_role_names(from.getRoles())};
                                        for (const auto& token : from.getTokens())
                                          user.tokens.push_back(read_credential(token));
                                        if (from.hasPassword())
                                          user.password = read_credential(from.getPassword());
                                        return user;
                                      });
}

}  // namespace anchor::kv
