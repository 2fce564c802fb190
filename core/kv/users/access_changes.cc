// How users and roles are changed, and restored from a snapshot.

#include <algorithm>
#include <tuple>

#include "core/base/released_texts.h"
#include "core/base/text.h"
#include "core/kv/tables/numbered_table.h"
#include "core/kv/users/access.h"
#include "core/kv/users/access_codec.h"

namespace anchor::kv {
namespace {

// The keys of the records. In this order, each record refers only to earlier ones.
constexpr std::string_view kAccessRecord = "access";
constexpr std::string_view kRoleRecords = "role/";
constexpr std::string_view kUserRecords = "user/";
// Exists only if that role was added under etcd's rules.
constexpr std::string_view kRootRoleRecord = "role/root";

using Reason = ChangeRefused::Reason;
using Edited = std::expected<AccessChanged, ChangeRefused>;

std::unexpected<ChangeRefused> declined(Reason reason, std::string message) {
  return std::unexpected(ChangeRefused{reason, std::move(message)});
}

std::unexpected<ChangeRefused> no_such(const std::string& kind, std::string_view name) {
  return declined(Reason::kNotFound, "there is no " + kind + " " + in_quotes(name));
}

std::unexpected<ChangeRefused> over_limit(const std::string& owner, std::size_t limit,
                                          const std::string& things) {
  return declined(Reason::kLimit,
                  owner + " can have at most " + std::to_string(limit) + " " + things);
}

template <typename T, typename Projection = std::identity>
void sort_without_repeats(std::vector<T>& list, Projection projection = {}) {
  std::ranges::sort(list, {}, projection);
  list.erase(std::ranges::unique(list).begin(), list.end());
}

// Returns the size of the keys as users write them: a prefix counts once.
std::size_t range_bytes(const std::vector<KeyRange>& ranges) {
  std::size_t bytes = 0;
  for (const KeyRange& range : ranges) {
    bytes += range.start.size() + (range.end && !range.is_prefix() ? range.end->size() : 0);
  }
  return bytes;
}

}  // namespace

bool valid_name(std::string_view name) {
  const auto alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  const auto allowed = [&](char c) {
    return alphanumeric(c) || std::string_view("._@-").contains(c);
  };
  return !name.empty() && name.size() <= 64 && alphanumeric(name.front()) &&
         std::ranges::all_of(name, allowed);
}

bool valid_user_name(std::string_view name) {
  std::string plain(name);
  std::ranges::replace(plain, ':', '.');
  return valid_name(plain);
}

bool valid_etcd_name(std::string_view name) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  return !name.empty() && name.size() <= kMaxEtcdNameBytes && valid_utf8(name) &&
         std::ranges::none_of(name, is_control);
}

bool Access::has_added_root_role() const {
  return records().find(kRootRoleRecord) != nullptr;
}

bool Access::has_etcd_names() const {
  return !std::ranges::all_of(users(), valid_user_name, &ByName<User>::value_type::first) ||
         !std::ranges::all_of(roles(), valid_name, &ByName<Role>::value_type::first);
}

// After a refusal the copy may be inconsistent, and must be discarded.
class Access::Editor {
 public:
  // `from` must outlive this object.
  Editor(const Access& from, bool as_etcd, const Caller& caller = {})
      : original_(from),
        tables_(*from.tables_),
        as_etcd_(as_etcd),
        caller_(from.user_of(caller)),
        presented_(caller.credential) {}

  Edited operator()(const SetRole& set) { return put(set.role); }

  Edited operator()(const RemoveRole& remove) {
    if (remove.name == kRootRole && (!as_etcd_ || tables_.enabled))
      return declined(Reason::kInvalid, "the role root cannot be removed");
    if (!has_role(remove.name)) return no_such("role", remove.name);
    tables_.roles.erase(remove.name);
    tables_.keys_of_role.erase(remove.name);
    if (remove.name == kRootRole) tables_.roles.insert(*Access().roles().begin());
    erase_record(std::string(kRoleRecords) + remove.name);
    for (const auto& [name, user] : ByName<User>(tables_.users)) {
      if (!std::ranges::binary_search(user->roles, remove.name)) continue;
      User changed = *take(name);
      std::erase(changed.roles, remove.name);
      if (Edited done = put(std::move(changed)); !done) return done;
    }
    return AccessChanged{remove.name};
  }

  Edited operator()(const AddUser& add) {
    User user{.id = UserId(++tables_.last_number), .name = add.name, .roles = add.roles};
    user.password = new_password(add.password_hash);
    return add.token_hash.empty() ? put(std::move(user))
                                  : put_with_token(std::move(user), add.token_hash);
  }

  Edited operator()(const ChangeUser& change) {
    std::optional<User> user = take(change.name);
    if (!user) return no_such("user", change.name);
    if (change.roles) user->roles = *change.roles;
    if (change.password_hash) user->password = new_password(*change.password_hash);
    return put(*std::move(user));
  }

  Edited operator()(const RemoveUser& remove) {
    if (must_keep_root(remove.name)) return root_must_stay();
    if (!take(remove.name)) return no_such("user", remove.name);
    return AccessChanged{remove.name};
  }

  Edited operator()(const AddToken& add) {
    std::optional<User> user = take(add.user);
    if (!user) return no_such("user", add.user);
    return put_with_token(*std::move(user), add.hash);
  }

  Edited operator()(const RevokeToken& revoke) {
    std::optional<User> user = take(revoke.user);
    if (!user) return no_such("user", revoke.user);
    const auto revoked = [&](const Credential& token) { return token.number == revoke.number; };
    if (std::erase_if(user->tokens, revoked) > 0) return put(*std::move(user));
    return declined(Reason::kNotFound, "the user " + in_quotes(revoke.user) +
                                           " has no token with the id " +
                                           std::to_string(revoke.number));
  }

  Edited operator()(const RecoverRoot& recover) {
    const User* root = tables_.oldest_root();
    if (root == nullptr) return declined(Reason::kNotFound, "no user has the 'root' permission");
    User user = *take(root->name);
    // The command is repeated if its outcome was unknown.
    std::erase_if(user.tokens,
                  [&](const Credential& token) { return token.hash == recover.token_hash; });
    if (user.tokens.size() == kMaxTokensPerUser) user.tokens.erase(user.tokens.begin());
    return put_with_token(std::move(user), recover.token_hash);
  }

  Edited operator()(const SwitchAccess& switches) {
    tables_.enabled = switches.enabled;
    return AccessChanged();
  }

  Edited operator()(const ChangeOwnPassword& change) {
    const bool presented =
        caller_ != nullptr && caller_->password && caller_->password->number == presented_;
    if (!presented || change.hash.empty()) {
      return declined(Reason::kInvalid, "only the old password can be replaced by a new one");
    }
    return (*this)(ChangeUser{caller_->name, std::nullopt, change.hash});
  }

  Edited operator()(const ReplaceOwnToken& replace) {
    if (caller_ == nullptr || !(*this)(RevokeToken{caller_->name, presented_})) {
      return declined(Reason::kInvalid,
                      "only a token can replace itself; a password, a login or a certificate "
                      "cannot create one");
    }
    return (*this)(AddToken{caller_->name, replace.hash});
  }

  Edited operator()(const AddRole& add) {
    if (add.name == kRootRole && !as_etcd_) return AccessChanged{add.name};
    if (has_role(add.name))
      return declined(Reason::kExists, "the role " + in_quotes(add.name) + " already exists");
    return put(add.name == kRootRole ? *tables_.roles.at(add.name) : Role{add.name});
  }

  Edited operator()(const GrantRole& grant) {
    if (!grant.granted && grant.name == kRootRole && must_keep_root(grant.user))
      return root_must_stay();
    std::optional<User> user = take(grant.user);
    if (!user) return no_such("user", grant.user);
    if (grant.granted) {
      user->roles.push_back(grant.name);
    } else if (std::erase(user->roles, grant.name) == 0) {
      return declined(Reason::kNotGranted, "the user does not have this role");
    }
    return put(*std::move(user));
  }

  Edited operator()(const GrantKeys& grant) {
    if (!has_role(grant.name)) return no_such("role", grant.name);
    const bool grants = grant.reads || grant.writes;
    if (grants && grant.name == kRootRole && !as_etcd_) return AccessChanged{grant.name};
    Role role = *tables_.roles.at(grant.name);
    if (std::erase(role.read, grant.keys) + std::erase(role.write, grant.keys) == 0 && !grants)
      return declined(Reason::kNotGranted, "the role has no right on exactly these keys");
    if (grant.reads) role.read.push_back(grant.keys);
    if (grant.writes) role.write.push_back(grant.keys);
    return put(std::move(role));
  }

  Edited operator()(const EnableForRoot& /*enable*/) {
    if (as_etcd_ && tables_.enabled) return AccessChanged();
    const auto found = tables_.users.find(kRootUser);
    if (found == tables_.users.end()) return no_such("user", kRootUser);
    const User& root = *found->second;
    if (!tables_.grants(root, Right::kRoot))
      return declined(Reason::kNotGranted, "the user root lacks the right root");
    if (!as_etcd_ && !root.password && root.tokens.empty() && caller_ != &root) {
      return declined(Reason::kInvalid,
                      "the user root has no credential: give it a password, or send this request "
                      "with its client certificate");
    }
    return (*this)(SwitchAccess{true});
  }

  // Adds a record from a snapshot. Returns whether it is valid.
  bool restore(const Item& record) {
    const Bytes value = Bytes::copy_of(record.stored_value());
    if (record.key().starts_with(kRoleRecords)) {
      Result<Role> role = decode_role(value);
      return role && put(*std::move(role));
    }
    if (record.key().starts_with(kUserRecords)) {
      Result<User> user = decode_user(value);
      return user && user->id != UserId() && user->id.value() <= tables_.last_number &&
             put(*std::move(user));
    }
    if (record.key() != kAccessRecord || value.size() != 2 * kNumberBytes + 1) return false;
    tables_.version = number_at(value.text());
    tables_.last_number = number_at(value.text().substr(kNumberBytes));
    tables_.enabled = value.text().back() != '\0';
    return true;
  }

  Edited apply(const ChangeAccess::Change& change) {
    ++tables_.version;
    return std::visit(*this, change);
  }

  std::shared_ptr<const Tables> finish() && {
    std::string value;
    append_number(value, tables_.version);
    append_number(value, tables_.last_number);
    value.push_back(tables_.enabled ? '\1' : '\0');
    put_record(kAccessRecord, as_bytes(value));
    return std::make_shared<const Tables>(std::move(tables_));
  }

 private:
  bool has_role(const std::string& name) const {
    if (as_etcd_ && name == kRootRole) return original_.has_added_root_role();
    return tables_.roles.contains(name);
  }
  bool must_keep_root(std::string_view user) const {
    return as_etcd_ && tables_.enabled && user == kRootUser;
  }
  static Edited root_must_stay() {
    return declined(Reason::kInvalid,
                    "the user root must keep the role root while access control is on");
  }
  // A name that only etcd's rules allow stays valid for changes under anchor's rules.
  template <typename T>
  bool allows_etcd_name(const std::string& name, const ByName<T>& existing) const {
    return as_etcd_ ? valid_etcd_name(name) : existing.contains(name);
  }

  Edited put(Role role) {
    if (role.name == kRootRole && (!as_etcd_ || role.rights != std::vector{Right::kRoot}))
      return declined(Reason::kInvalid, "the role root cannot be changed");
    const auto for_roles = [](Right right) {
      return right >= Right::kMonitor && right <= Right::kRoot;
    };
    const bool named = valid_name(role.name) || allows_etcd_name(role.name, original_.roles());
    if (!named || !std::ranges::all_of(role.rights, for_roles)) {
      return declined(Reason::kInvalid, "the role's name or one of its permissions is invalid");
    }
    if (role.read.size() + role.write.size() > kMaxRangesPerRole) {
      return over_limit("a role", kMaxRangesPerRole, "prefixes and ranges");
    }
    if (range_bytes(role.read) + range_bytes(role.write) > kMaxRoleBytes) {
      return over_limit("a role", kMaxRoleBytes, "bytes of prefixes and ranges");
    }
    const auto bounds = [](const KeyRange& range) { return std::tie(range.start, range.end); };
    sort_without_repeats(role.rights);
    sort_without_repeats(role.read, bounds);
    sort_without_repeats(role.write, bounds);
    const auto stored = std::make_shared<const Role>(std::move(role));
    tables_.roles[stored->name] = stored;
    if (tables_.roles.size() > kMaxRoles) return over_limit("a cluster", kMaxRoles, "roles");
    tables_.keys_of_role[stored->name] =
        std::make_shared<const RoleKeys>(RoleKeys{RangeSet(stored->read), RangeSet(stored->write)});
    for (auto& [id, indexed] : tables_.by_id) {
      if (std::ranges::binary_search(indexed.user->roles, stored->name)) refresh(indexed);
    }
    put_record(std::string(kRoleRecords) + stored->name, encode_role(*stored).view());
    return AccessChanged{stored->name};
  }

  // Adds a user. To change one, take() it first.
  Edited put(User user) {
    const auto malformed = [](const Credential& token) {
      return token.hash.size() != kTokenHashBytes;
    };
    const bool named = valid_user_name(user.name) || allows_etcd_name(user.name, original_.users());
    if (!named || std::ranges::any_of(user.tokens, malformed) ||
        (user.password && user.password->hash.size() > kMaxPasswordHashBytes)) {
      return declined(Reason::kInvalid, "the user's name or one of its credentials is invalid");
    }
    sort_without_repeats(user.roles);
    if (user.roles.size() > kMaxRolesPerUser)
      return over_limit("a user", kMaxRolesPerUser, "roles");
    if (user.tokens.size() > kMaxTokensPerUser)
      return over_limit("a user", kMaxTokensPerUser, "tokens");
    for (const std::string& role : user.roles) {
      if (!tables_.roles.contains(role)) return no_such("role", role);
    }
    const auto stored = std::make_shared<const User>(std::move(user));
    if (!tables_.users.emplace(stored->name, stored).second ||
        !tables_.by_id.emplace(stored->id, stored.get()).second) {
      return declined(Reason::kExists, "the user " + in_quotes(stored->name) + " already exists");
    }
    if (tables_.users.size() > kMaxUsers) return over_limit("a cluster", kMaxUsers, "users");
    for (const Credential& token : stored->tokens) {
      if (tables_.by_token.emplace(prefix_of(token.hash), stored.get()).second) continue;
      return declined(Reason::kExists, "this token is already in use");
    }
    refresh(tables_.by_id.at(stored->id));
    put_record(std::string(kUserRecords) + stored->name, encode_user(*stored).view());
    return AccessChanged{stored->name};
  }

  // Call after each change of the user or of one of its roles.
  void refresh(IndexedUser& indexed) const {
    indexed.version = tables_.version;
    indexed.keys.clear();
    for (const std::string& role : indexed.user->roles) {
      const auto found = tables_.keys_of_role.find(role);
      if (found != tables_.keys_of_role.end()) indexed.keys.push_back(found->second.get());
    }
  }

  Edited put_with_token(User user, const std::string& hash) {
    user.tokens.push_back({++tables_.last_number, hash});
    Edited done = put(std::move(user));
    if (done) done->token_number = tables_.last_number;
    return done;
  }

  // Removes a user and returns it; nullopt if there is none.
  std::optional<User> take(const std::string& name) {
    const auto taken = tables_.users.extract(name);
    if (taken.empty()) return std::nullopt;
    const User& user = *taken.mapped();
    tables_.by_id.erase(user.id);
    for (const Credential& token : user.tokens) tables_.by_token.erase(prefix_of(token.hash));
    erase_record(std::string(kUserRecords) + name);
    return user;
  }

  std::optional<Credential> new_password(const std::string& hash) {
    if (hash.empty()) return std::nullopt;
    return Credential{++tables_.last_number, hash};
  }

  void put_record(std::string_view key, ByteView value) {
    erase_record(key);
    ItemRef record = Item::create(key, value, {});
    tables_.digest += record->hash();
    tables_.records.put(std::move(record));
  }

  void erase_record(std::string_view key) {
    if (const ItemRef erased = tables_.records.erase(key)) tables_.digest -= hash_item(*erased);
  }

  const Access& original_;
  Tables tables_;
  bool as_etcd_;
  const User* caller_;  // in the original; null if unknown
  std::uint64_t presented_;
};

// A leader sends its followers only the reason and the text.
bool ChangeRefused::is_of_missing_user() const {
  return reason == Reason::kNotFound && released_text::says_no_such_user(message);
}

std::expected<AccessChanged, ChangeRefused> Access::apply(const ChangeAccess& command,
                                                          const Caller& caller) {
  Editor editor(*this, command.as_etcd, caller);
  Edited done = editor.apply(command.change);
  if (!done) return done;
  auto changed = std::move(editor).finish();
  const bool needs_root = !command.as_etcd || enabled();
  if (needs_root && changed->oldest_root() == nullptr && tables_->oldest_root() != nullptr) {
    return declined(Reason::kLastRoot,
                    "no user with the 'root' permission would remain: give that permission to "
                    "another user first");
  }
  tables_ = std::move(changed);
  done->enabled = enabled();
  return done;
}

Result<Access> Access::restore(const std::vector<ItemRef>& records) {
  Access access;
  if (records.empty()) return access;
  Editor editor(access, /*as_etcd=*/true);
  for (const ItemRef& record : records) {
    if (!editor.restore(*record)) return failure("a user or a role is invalid");
  }
  access.tables_ = std::move(editor).finish();
  return access;
}

}  // namespace anchor::kv
