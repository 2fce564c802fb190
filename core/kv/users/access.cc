// How rights are checked. access_changes.cc changes users and roles.

#include "core/kv/users/access.h"

#include <algorithm>

namespace anchor::kv {
namespace {

Right needed_by(const Caller& caller, Right right) {
  return caller.kind == Caller::Kind::kLock ? Right::kWrite : right;
}

}  // namespace

bool same_hash(std::string_view a, std::string_view b) {
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) difference |= static_cast<unsigned char>(a[i] ^ b[i]);
  return difference == 0;
}

Access::Access() {
  Tables tables;
  tables.roles.emplace(kRootRole,
                       std::make_shared<const Role>(Role{std::string(kRootRole), {Right::kRoot}}));
  tables_ = std::make_shared<const Tables>(std::move(tables));
}

// --- Users --------------------------------------------------------------------------------------

const User* Access::find_user(std::string_view name) const {
  const auto found = users().find(name);
  return found == users().end() ? nullptr : found->second.get();
}

const User* Access::find_user(UserId id) const {
  const auto found = tables_->by_id.find(id);
  return found == tables_->by_id.end() ? nullptr : found->second.user;
}

std::optional<std::uint64_t> Access::version_of(UserId id) const {
  const auto found = tables_->by_id.find(id);
  if (found == tables_->by_id.end()) return std::nullopt;
  return found->second.version;
}

const User* Access::user_of(const Caller& caller) const {
  const User* found = find_user(caller.user);
  if (found == nullptr) return nullptr;
  const User& user = *found;
  const auto presented = [&](const Credential& each) { return each.number == caller.credential; };
  const bool current = caller.credential == user.id.value() ||
                       std::ranges::any_of(user.tokens, presented) ||
                       (user.password && presented(*user.password));
  return current ? &user : nullptr;
}

// The time of the lookup depends on the first bytes of the hash, which reveal nothing of a token.
std::optional<Caller> Access::find_token(std::string_view hash) const {
  const auto found = tables_->by_token.find(prefix_of(hash));
  if (hash.size() != kTokenHashBytes || found == tables_->by_token.end()) return std::nullopt;
  for (const Credential& token : found->second->tokens) {
    if (same_hash(token.hash, hash)) return Caller{found->second->id, token.number};
  }
  return std::nullopt;
}

// --- Rights -------------------------------------------------------------------------------------

bool Access::Tables::grants(const User& user, Right right) const {
  const auto suffices = [right](Right has) {
    return has == right || has == Right::kRoot ||
           (has == Right::kOperate && right == Right::kMonitor);
  };
  return right == Right::kUser || std::ranges::any_of(user.roles, [&](const std::string& name) {
           return std::ranges::any_of(roles.at(name)->rights, suffices);
         });
}

bool Access::Tables::ranges_cover(const User& user, Right right, const KeyRange& keys) const {
  if (keys.empty()) return true;
  std::string_view uncovered = keys.start;
  for (bool advanced = true; std::exchange(advanced, false);) {
    for (const RoleKeys* role : by_id.at(user.id).keys) {
      const KeyRange* part = role->of(right).part_with(uncovered);
      if (part == nullptr) continue;
      if (!keys.ends_after(*part)) return true;
      uncovered = *part->end;
      advanced = true;
    }
  }
  return false;
}

const User* Access::Tables::oldest_root() const {
  for (const auto& [id, indexed] : by_id) {
    if (grants(*indexed.user, Right::kRoot)) return indexed.user;
  }
  return nullptr;
}

std::optional<Denied> Access::require(const Caller& caller, Right right) const {
  const User* user = user_of(caller);
  if (user == nullptr) return Denied();
  if (tables_->grants(*user, right)) return std::nullopt;
  return Denied{right, user->name};
}

std::optional<Denied> Access::check(const Caller& caller, Right right) const {
  return exempts(caller) ? std::nullopt : require(caller, right);
}

std::optional<Denied> Access::check(const Caller& caller, Right right, std::string_view key) const {
  if (exempts(caller)) return std::nullopt;
  const User* user = user_of(caller);
  if (user == nullptr) return Denied();
  right = needed_by(caller, right);
  for (const RoleKeys* role : tables_->by_id.at(user->id).keys) {
    if (role->of(right).part_with(key) != nullptr) return std::nullopt;
  }
  if (tables_->grants(*user, Right::kRoot)) return std::nullopt;
  return Denied{right, user->name, KeyRange::of_key(key)};
}

std::optional<Denied> Access::check(const Caller& caller, Right right, const KeyRange& keys) const {
  if (exempts(caller)) return std::nullopt;
  const User* user = user_of(caller);
  if (user == nullptr) return Denied();
  right = needed_by(caller, right);
  if (tables_->ranges_cover(*user, right, keys) || tables_->grants(*user, Right::kRoot))
    return std::nullopt;
  return Denied{right, user->name, keys};
}

std::vector<KeyRange> Access::readable_parts(const Caller& caller, const KeyRange& keys) const {
  if (!check(caller, Right::kRead, keys)) return {keys};
  const User* user = user_of(caller);
  if (user == nullptr) return {};
  std::vector<KeyRange> granted;
  for (const RoleKeys* role : tables_->by_id.at(user->id).keys) {
    for (const KeyRange& part : role->read.parts()) {
      if (part.overlaps(keys)) granted.push_back(part.within(keys));
    }
  }
  return RangeSet(std::move(granted)).parts();
}

std::optional<Denied> Access::check_use(const Caller& caller, UserId owner) const {
  return owner == UserId() || owner == kUnknownHolder ? check(caller, Right::kUser)
                                                      : check_end(caller, owner);
}

// No role has kOwner, so only kRoot grants it.
std::optional<Denied> Access::check_end(const Caller& caller, UserId owner) const {
  return check(caller, caller.user == owner ? Right::kUser : Right::kOwner);
}

// Only a caller who could switch access control off again may switch it on.
std::optional<Denied> Access::check(const Caller& caller, const ChangeAccess& command) const {
  if (command.is_of_own_credential()) return require(caller, Right::kUser);
  const auto* switches = std::get_if<SwitchAccess>(&command.change);
  const bool enables = switches != nullptr && switches->enabled;
  return enables ? require(caller, Right::kRoot) : check(caller, Right::kRoot);
}

std::uint64_t Access::recomputed_digest() const {
  std::uint64_t sum = 0;
  for (Tree::Cursor at = records().begin(); at.valid(); at.next()) sum += hash_item(*at.item());
  return sum;
}

}  // namespace anchor::kv
