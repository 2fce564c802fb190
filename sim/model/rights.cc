#include "sim/model/rights.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace anchor::sim {
namespace {

using kv::Right;

// Returns null unless the caller has presented a current credential of its user.
const Rights::User* authenticated(const Rights& rights, const Caller& caller) {
  for (const auto& [name, user] : rights.users) {
    const std::uint64_t number = caller.credential;
    if (user.id != caller.user || number == 0) continue;
    if (number == user.id.value() || number == user.password || user.tokens.contains(number)) {
      return &user;
    }
  }
  return nullptr;
}

bool has_right(const Rights& rights, const Rights::User* user, Right right) {
  return user != nullptr && std::ranges::any_of(user->roles, [&](const std::string& role) {
           return std::ranges::count(rights.roles.at(role).rights, right) > 0;
         });
}

// Returns the name of the oldest user with the right root; an empty string if there is none.
std::string oldest_root(const Rights& rights) {
  std::map<UserId, std::string> roots;
  for (const auto& [name, user] : rights.users) {
    if (has_right(rights, &user, Right::kRoot)) roots[user.id] = name;
  }
  return roots.empty() ? "" : roots.begin()->second;
}

// Changes a copy of the rights. Each operator returns why it refuses the change, or nullopt.
struct RightsEditor {
  using Reason = kv::ChangeRefused::Reason;
  using Refused = std::optional<Reason>;

  Rights rights;
  Caller caller;
  bool as_etcd = false;
  kv::AccessChanged answer{};

  Refused operator()(const kv::SetRole& set) {
    answer.name = set.role.name;
    rights.roles[set.role.name] = set.role;
    if (set.role.name != "root") return {};
    rights.root_role_added = true;
    return as_etcd && set.role.rights == std::vector{Right::kRoot} ? Refused() : Reason::kInvalid;
  }
  Refused operator()(const kv::RemoveRole& remove) {
    answer.name = remove.name;
    for (auto& [name, user] : rights.users) user.roles.erase(remove.name);
    if (remove.name == "root") {
      if (!as_etcd || rights.enabled) return Reason::kInvalid;
      rights.roles["root"] = Rights().roles["root"];
      return std::exchange(rights.root_role_added, false) ? Refused() : Reason::kNotFound;
    }
    return rights.roles.erase(remove.name) == 0 ? Reason::kNotFound : Refused();
  }
  Refused operator()(const kv::AddUser& add) {
    const bool exists = rights.users.contains(add.name);
    rights.users[add.name] = {UserId(++rights.last_number)};
    const Refused refused = (*this)(kv::ChangeUser{add.name, add.roles, add.password_hash});
    if (refused || exists) return refused.value_or(Reason::kExists);
    return add.token_hash.empty() ? Refused() : (*this)(kv::AddToken{add.name, add.token_hash});
  }
  Refused operator()(const kv::ChangeUser& change) {
    Rights::User* user = find(change.name);
    if (user == nullptr) return Reason::kNotFound;
    if (change.roles) user->roles = std::set(change.roles->begin(), change.roles->end());
    if (change.password_hash) {
      user->password = change.password_hash->empty() ? 0 : ++rights.last_number;
    }
    const auto exists = [&](const std::string& role) { return rights.roles.contains(role); };
    return std::ranges::all_of(user->roles, exists) ? Refused() : Reason::kNotFound;
  }
  Refused operator()(const kv::RemoveUser& remove) {
    answer.name = remove.name;
    if (as_etcd && rights.enabled && remove.name == "root") return Reason::kInvalid;
    return rights.users.erase(remove.name) == 0 ? Reason::kNotFound : Refused();
  }
  Refused operator()(const kv::AddToken& add) {
    Rights::User* user = find(add.user);
    if (user == nullptr) return Reason::kNotFound;
    if (user->tokens.size() == kv::kMaxTokensPerUser) return Reason::kLimit;
    for (const auto& [name, other] : rights.users) {
      for (const auto& [number, hash] : other.tokens) {
        if (hash == add.hash) return Reason::kExists;
      }
    }
    answer.token_number = ++rights.last_number;
    user->tokens[answer.token_number] = add.hash;
    return {};
  }
  Refused operator()(const kv::RevokeToken& revoke) {
    Rights::User* user = find(revoke.user);
    return user != nullptr && user->tokens.erase(revoke.number) > 0 ? Refused() : Reason::kNotFound;
  }
  Refused operator()(const kv::RecoverRoot& recover) {
    Rights::User* root = find(oldest_root(rights));
    if (root == nullptr) return Reason::kNotFound;
    std::erase_if(root->tokens,
                  [&](const auto& each) { return each.second == recover.token_hash; });
    if (root->tokens.size() == kv::kMaxTokensPerUser) root->tokens.erase(root->tokens.begin());
    return (*this)(kv::AddToken{answer.name, recover.token_hash});
  }
  Refused operator()(const kv::SwitchAccess& switches) {
    rights.enabled = switches.enabled;
    return {};
  }
  Refused operator()(const kv::ChangeOwnPassword& change) {
    for (const auto& [name, user] : rights.users) {
      if (user.password != caller.credential || change.hash.empty()) continue;
      return (*this)(kv::ChangeUser{name, std::nullopt, change.hash});
    }
    return Reason::kInvalid;
  }
  Refused operator()(const kv::ReplaceOwnToken& replace) {
    for (auto& [name, user] : rights.users) {
      if (user.tokens.erase(caller.credential) > 0)
        return (*this)(kv::AddToken{name, replace.hash});
    }
    return Reason::kInvalid;
  }
  Refused operator()(const kv::AddRole& add) {
    answer.name = add.name;
    if (as_etcd && add.name == "root")
      return std::exchange(rights.root_role_added, true) ? Reason::kExists : Refused();
    const bool added = rights.roles.emplace(add.name, kv::Role{add.name}).second;
    return added || add.name == "root" ? Refused() : Reason::kExists;
  }
  Refused operator()(const kv::GrantRole& grant) {
    if (as_etcd && rights.enabled && grant == kv::GrantRole{"root", "root", false})
      return Reason::kInvalid;
    Rights::User* user = find(grant.user);
    if (user == nullptr) return Reason::kNotFound;
    if (!grant.granted) return user->roles.erase(grant.name) > 0 ? Refused() : Reason::kNotGranted;
    user->roles.insert(grant.name);
    return rights.roles.contains(grant.name) ? Refused() : Reason::kNotFound;
  }
  Refused operator()(const kv::GrantKeys& grant) {
    answer.name = grant.name;
    if (!rights.roles.contains(grant.name)) return Reason::kNotFound;
    kv::Role& role = rights.roles.at(grant.name);
    bool effective = grant.reads || grant.writes;
    const bool is_fixed = grant.name == "root" && !as_etcd;
    if (is_fixed && effective) return {};
    if (as_etcd && grant.name == "root" && !rights.root_role_added) return Reason::kNotFound;
    for (const auto& [ranges, granted] :
         {std::pair(&role.read, grant.reads), std::pair(&role.write, grant.writes)}) {
      effective |= std::erase(*ranges, grant.keys) > 0;
      if (granted) ranges->push_back(grant.keys);
    }
    if (!effective) return Reason::kNotGranted;
    return is_fixed ? Reason::kInvalid : Refused();
  }
  Refused operator()(const kv::EnableForRoot& /*enable*/) {
    if (as_etcd && rights.enabled) return {};
    if (!rights.users.contains("root")) return Reason::kNotFound;
    const Rights::User& root = rights.users.at("root");
    if (!has_right(rights, &root, Right::kRoot)) return Reason::kNotGranted;
    rights.enabled = true;
    const bool known =
        root.password != 0 || !root.tokens.empty() || authenticated(rights, caller) == &root;
    return known || as_etcd ? Refused() : Reason::kInvalid;
  }

  // Names the user in the answer, and returns it; null if it does not exist.
  Rights::User* find(const std::string& name) {
    answer.name = name;
    return rights.users.contains(name) ? &rights.users.at(name) : nullptr;
  }
};

// The keys that a command could read and write.
struct TouchedKeys {
  std::vector<kv::KeyRange> read{};
  std::vector<kv::KeyRange> written{};

  template <typename Part>
  void operator()(const Part& part) {
    if constexpr (requires { part.key; }) written.push_back(kv::KeyRange::of_key(part.key));
    if constexpr (requires { part.range; }) written.push_back(part.range);
    if constexpr (requires { part.want_previous; }) {
      if (part.want_previous) read.push_back(written.back());
    }
    if constexpr (requires { part.condition; }) {
      if (!std::holds_alternative<kv::Always>(part.condition)) read.push_back(written.back());
    }
  }
  void operator()(const kv::GetOperation& get) { read.push_back(get.range); }
  void operator()(const kv::ViewOperation& view) { read.push_back(view.range); }
  void operator()(const kv::Transaction& transaction) {
    for (const auto& compare : transaction.compare) {
      read.push_back(compare.range.value_or(kv::KeyRange::of_key(compare.key)));
    }
    for (const kv::Operation& operation : transaction.success) std::visit(*this, operation);
    for (const kv::Operation& operation : transaction.failure) std::visit(*this, operation);
  }
};

// Ignores order and repeats.
template <typename T>
bool same_elements(const std::vector<T>& a, const std::vector<T>& b) {
  const auto in_both = [&](const T& each) {
    return std::ranges::count(a, each) > 0 && std::ranges::count(b, each) > 0;
  };
  return std::ranges::all_of(a, in_both) && std::ranges::all_of(b, in_both);
}

}  // namespace

kv::CommandResult Rights::apply(const kv::ChangeAccess& command, const Caller& caller) {
  RightsEditor editor{*this, caller, command.as_etcd};
  if (const auto reason = std::visit(editor, command.change)) return kv::ChangeRefused{*reason};
  const bool may_lose_root = command.as_etcd && !enabled;
  if (!may_lose_root && oldest_root(editor.rights).empty() && !oldest_root(*this).empty()) {
    return kv::ChangeRefused{kv::ChangeRefused::Reason::kLastRoot};
  }
  *this = std::move(editor.rights);
  editor.answer.enabled = enabled;
  return editor.answer;
}

bool Rights::knows(const Caller& caller) const {
  return authenticated(*this, caller) != nullptr;
}

bool Rights::allows(const Caller& caller, Right right) const {
  if (!enabled || caller.is_server()) return true;
  const User* user = authenticated(*this, caller);
  if (right == Right::kUser) return user != nullptr;
  return has_right(*this, user, right) || has_right(*this, user, Right::kRoot) ||
         (right == Right::kMonitor && has_right(*this, user, Right::kOperate));
}

// The first forbidden key, if there is one, is the start of `keys` or the end of a granted range.
bool Rights::allows(const Caller& caller, Right right, const kv::KeyRange& keys) const {
  if (allows(caller, Right::kRoot)) return true;
  const User* user = authenticated(*this, caller);
  if (user == nullptr) return false;
  const bool reads = right == Right::kRead && caller.kind != Caller::Kind::kLock;
  std::vector<kv::KeyRange> granted;
  for (const std::string& name : user->roles) {
    const auto& ranges = reads ? roles.at(name).read : roles.at(name).write;
    granted.insert(granted.end(), ranges.begin(), ranges.end());
  }
  const auto forbidden = [&](const std::string& key) {
    return keys.contains(key) &&
           std::ranges::none_of(granted, [&](const auto& range) { return range.contains(key); });
  };
  return !forbidden(keys.start) && std::ranges::none_of(granted, [&](const kv::KeyRange& range) {
    return range.end && forbidden(*range.end);
  });
}

bool Rights::allows_read(const Caller& caller, std::string_view key) const {
  return allows(caller, Right::kRead, kv::KeyRange::of_key(key));
}

bool Rights::allows_use(const Caller& caller, UserId owner) const {
  return allows(caller, owner == caller.user || owner == UserId() ? Right::kUser : Right::kRoot);
}

bool Rights::allows_end(const Caller& caller, UserId owner) const {
  return allows(caller, owner == caller.user ? Right::kUser : Right::kRoot);
}

bool Rights::allows(const kv::Command& command) const {
  const Caller& caller = command.caller;
  if (const auto* change = std::get_if<kv::ChangeAccess>(&command.body)) {
    if (change->is_of_own_credential()) return knows(caller);
    if (change->change != kv::ChangeAccess{kv::SwitchAccess{true}}.change)
      return allows(caller, Right::kRoot);
    return has_right(*this, authenticated(*this, caller), Right::kRoot);
  }
  if (!enabled) return true;
  if (kv::only_leaders_propose(command.body)) return caller.is_server();
  if (std::holds_alternative<kv::RevokeLeasesOf>(command.body)) return allows(caller, Right::kRoot);
  const bool operates = std::holds_alternative<kv::ChangeSettings>(command.body) ||
                        std::holds_alternative<kv::SetPrefixQuota>(command.body) ||
                        std::holds_alternative<kv::SetUserQuota>(command.body) ||
                        std::holds_alternative<kv::Compact>(command.body) ||
                        std::holds_alternative<kv::ChangeCompression>(command.body);
  bool allowed = allows(caller, operates ? Right::kOperate : Right::kUser);
  TouchedKeys touched;
  std::visit(touched, command.body);
  for (const kv::KeyRange& keys : touched.read) allowed &= allows(caller, Right::kRead, keys);
  for (const kv::KeyRange& keys : touched.written) allowed &= allows(caller, Right::kWrite, keys);
  return allowed;
}

// Between two bounds of granted ranges, the caller may read all keys or none.
std::vector<kv::KeyRange> Rights::readable_parts(const Caller& caller,
                                                 const kv::KeyRange& keys) const {
  if (allows(caller, Right::kRead, keys)) return {keys};
  std::set<std::string> bounds{keys.start};
  for (const auto& [name, role] : roles) {
    for (const kv::KeyRange& range : role.read)
      bounds.insert({range.start, range.end.value_or("")});
  }
  std::vector<kv::KeyRange> parts;
  bool in_part = false;
  for (const std::string& bound : bounds) {
    if (!keys.contains(bound) || allows_read(caller, bound) == in_part) continue;
    in_part = !in_part;
    if (in_part) {
      parts.push_back({bound, keys.end});
    } else {
      parts.back().end = bound;
    }
  }
  return parts;
}

bool Rights::explains(const Caller& caller, const kv::Denied& denied) const {
  const User* user = authenticated(*this, caller);
  if (user == nullptr) return denied == kv::Denied();
  if (!users.contains(denied.user) || users.at(denied.user).id != caller.user) return false;
  if (denied.right == Right::kRead || denied.right == Right::kWrite)
    return !allows(caller, denied.right, denied.keys);
  return denied.right != Right::kUser && !has_right(*this, user, denied.right) &&
         denied.keys == kv::KeyRange();
}

bool Rights::same_as(const kv::Access& access) const {
  std::map<std::string, User> stored;
  for (const auto& [name, user] : access.users()) {
    User& copy = stored[name] = {user->id, std::set(user->roles.begin(), user->roles.end())};
    for (const kv::Credential& token : user->tokens) copy.tokens[token.number] = token.hash;
    if (user->password) copy.password = user->password->number;
    for (auto [number, hash] : copy.tokens) {
      if (access.find_token(hash) != Caller{user->id, number}) return false;
      ++hash.back();
      if (access.find_token(hash)) return false;
    }
  }
  const auto same_role = [](const auto& a, const auto& b) {
    return a.first == b.first && same_elements(a.second.rights, b.second->rights) &&
           same_elements(a.second.read, b.second->read) &&
           same_elements(a.second.write, b.second->write);
  };
  return enabled == access.enabled() && root_role_added == access.has_added_root_role() &&
         users == stored && std::ranges::equal(roles, access.roles(), same_role);
}

}  // namespace anchor::sim
