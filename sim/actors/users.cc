#include "sim/actors/users.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/kv/tables/numbered_table.h"

namespace anchor::sim {
namespace {

constexpr std::size_t kUserCount = 3;

std::string user_name(std::size_t client) {
  return "u" + std::to_string(client % kUserCount);
}

// Together these roles allow all requests of the clients. Many ranges need two of them.
std::vector<kv::Role> usual_roles() {
  const kv::KeyRange low{"j", "k15"};
  const kv::KeyRange high{"k15", "l"};
  return {{"low", {}, {low}, {low}},
          {"high", {}, {high}, {high}},
          {"locks", {}, {}, {kv::KeyRange::of_prefix("lock/")}},
          {"ops", {kv::Right::kOperate}}};
}

std::vector<std::string> usual_role_names() {
  std::vector<std::string> names;
  for (const kv::Role& role : usual_roles()) names.push_back(role.name);
  return names;
}

}  // namespace

const Rights& Users::rights() const {
  return driver_.model().rights(driver_.checker().commit_index());
}

// --- Callers ------------------------------------------------------------------------------------

Caller Users::root() const {
  // "admin" can be missing or lack its role under access control only if "root" has that role.
  auto admin = rights().users.find("admin");
  if (admin == rights().users.end() || admin->second.roles.empty())
    admin = rights().users.find("root");
  if (admin == rights().users.end()) return {};
  return {admin->second.id, admin->second.id.value()};
}

Caller Users::log_in(const Rights& in, const std::string& name) {
  if (!in.users.contains(name)) return {};
  const Rights::User& user = in.users.at(name);
  std::vector<std::uint64_t> credentials{user.id.value()};
  if (user.password != 0) credentials.push_back(user.password);
  for (const auto& [number, hash] : user.tokens) credentials.push_back(number);
  return {user.id, credentials[draw(credentials.size())]};
}

Caller Users::caller_for(std::size_t client) {
  if (!any()) return {};
  const std::uint64_t newest = driver_.checker().commit_index().value();
  switch (draw(80)) {
    case 0:
      return {};
    case 1:
      return root();
    case 2:
      return log_in(rights(), user_name(client + 1));
    case 3: {
      const UserId user = log_in(rights(), user_name(client)).user;
      return {user, draw(rights().last_number + 2)};
    }
    case 4:
    case 5: {
      const raft::Index past(draw(newest + 1));
      return log_in(driver_.model().rights(past), user_name(client));
    }
    default:
      if (!rights().users.contains(user_name(client))) return root();
      return log_in(rights(), user_name(client));
  }
}

// --- Changes ------------------------------------------------------------------------------------

void Users::start() {
  if (has_access_control(mix_)) later(mix_.access_changes_every);
  if (mix_.upgrade_from) driver_.after(*mix_.upgrade_from, [this] { reach_newest_level(); });
}

void Users::submit(std::size_t node, RequestBody body, const Caller& caller) {
  driver_.perform(Request{.server = {node}, .body = std::move(body), .caller = caller});
}

void Users::upgrade(std::size_t node) {
  const Node& old = driver_.node(node);
  if (!old.up() || old.start->feature_level == kv::kFeatureLevel ||
      driver_.now() <= Instant(mix_.old_versions_until))
    return;
  Configure options = old.options;
  options.server = {node};
  options.feature_level = kv::kFeatureLevel;
  driver_.perform(options);
  driver_.perform(Crash{.server = {node}, .down = 0s});
}

void Users::reach_newest_level() {
  const std::uint64_t level = driver_.model().settings().feature_level;
  if (level == kv::kFeatureLevel) return;
  upgrade(draw(driver_.size()));
  if (const auto node = choose_node()) {
    driver_.perform(Connect{{*node}});
    const std::uint64_t next =
        draw(2) == 0 ? std::max(level + 1, kv::kLowestLevel) : kv::kFeatureLevel;
    submit(*node, kv::Command(kv::ChangeSettings{{{"feature_level", next}}}), root());
  }
  driver_.after(choices_.between(0us, 300ms, Stream::kAccess), [this] { reach_newest_level(); });
}

void Users::later(Duration longest) {
  driver_.after(choices_.between(0us, longest, Stream::kAccess), [this] { act(); });
}

std::optional<std::size_t> Users::choose_node() {
  if (draw(3) != 0) return driver_.world().leader() ? std::optional(Server::kLeader) : std::nullopt;
  const std::size_t node = draw(driver_.size());
  return driver_.node(node).up() ? std::optional(node) : std::nullopt;
}

void Users::act() {
  constexpr Duration kSoon = 200ms;
  const auto node = choose_node();
  if (!node) return later(kSoon);
  const std::vector<kv::ChangeAccess> missing = repairs();
  if (!missing.empty() && draw(8) != 0) {
    for (const auto& change : missing) submit(*node, kv::Command(change), root());
    return later(rights().enabled ? 2 * mix_.access_changes_every : kSoon);
  }
  if (draw(4) == 0) use_own_credential(*node);
  if (draw(2) == 0) list_parts(*node);
  // This user normally lacks the right.
  if (draw(8) == 0) submit(*node, raft::AdminRequest(raft::TransferLeadership{}), caller_for(0));
  const Caller caller = draw(10) == 0 ? caller_for(0) : root();
  submit(*node, kv::Command(any_change()), caller);
  if (driver_.model().settings().has(kv::Capability::kEtcdRules)) use_etcd_rules(*node, caller);
  if (draw(4) == 0) submit(*node, Read{AccessState()}, caller);
  using enum kv::Right;
  const kv::Right right = std::array{kUser, kMonitor, kOperate, kBackup}[draw(4)];
  submit(*node, Read{AccessState{right}}, caller_for(0));
  for (std::size_t left = draw(32) == 0 ? kv::kMaxTokensPerUser : 0; left > 0; --left)
    submit(*node, kv::Command(kv::ChangeAccess{kv::AddToken{user_name(0), new_hash()}}), caller);
  later(mix_.access_changes_every);
}

// Each change may be applied with or without the setting.
void Users::use_etcd_rules(std::size_t node, const Caller& caller) {
  if (!driver_.model().settings().follows_etcd() || draw(16) == 0)
    submit(node, kv::Command(kv::ChangeSettings{{{"etcd_rules", draw(4) == 0 ? 0U : 1U}}}), root());
  const std::vector<kv::ChangeAccess> changes{
      {kv::AddRole{"root"}},
      {kv::GrantKeys{"root", kv::KeyRange::of_key("k"), draw(2) == 0}},
      {kv::AddUser{"root", {"root"}}},
      {kv::EnableForRoot{}},
      {kv::GrantRole{"root", "root", draw(2) == 0}},
      {kv::RemoveUser{draw(2) == 0 ? "root" : "admin"}},
      {kv::RemoveRole{"root"}}};
  // The rules differ most while access control is off.
  if (draw(4) == 0) submit(node, kv::Command(kv::ChangeAccess{kv::SwitchAccess{false}}), caller);
  for (const kv::ChangeAccess& change : changes) {
    if (draw(2) == 0) submit(node, kv::Command(kv::ChangeAccess{change.change, true}), caller);
  }
}

void Users::use_own_credential(std::size_t node) {
  const Caller caller = caller_for(draw(kUserCount));
  const Model::Logins& logins = driver_.model().logins(driver_.checker().commit_index());
  if (draw(16) == 0) {
    // More logins expire together than the next one drops.
    const kv::Command login(kv::LogIn{new_hash(), 0, 1});
    driver_.perform(Request{.server = {node}, .body = login, .caller = caller, .clients = 20});
  } else if (!logins.empty() && draw(2) == 0) {
    const auto& [number, login] =
        *std::next(logins.begin(), static_cast<std::ptrdiff_t>(draw(logins.size())));
    const auto& [hash, expires_s, owner] = login;
    const kv::LogIn renewal{draw(8) == 0 ? new_hash() : hash, expires_s - draw(2),
                            expires_s - 1 + draw(5), number};
    submit(node, kv::Command(renewal), draw(4) == 0 ? caller : owner);
  } else if (draw(2) == 0) {
    submit(node, kv::Command(kv::ChangeAccess{kv::ChangeOwnPassword{"password"}}), caller);
  } else {
    submit(node, kv::Command(kv::ChangeAccess{kv::ReplaceOwnToken{new_hash()}}), caller);
  }
}

void Users::list_parts(std::size_t node) {
  for (const char* prefix : {"", "k", "k1/"}) {
    const Read list{.of = kv::KeyRange::of_prefix(prefix),
                    .consistency = draw(2) == 0 ? Consistency::kStale : Consistency::kLinearizable,
                    .accepts_parts = true};
    submit(node, list, log_in(rights(), "lister"));
  }
  kv::Role role{"parts"};
  for (std::uint64_t count = 1 + draw(6); count > 0; --count) role.read.push_back(any_range());
  submit(node, kv::Command(kv::ChangeAccess{kv::SetRole{role}}), root());
  if (!rights().users.contains("lister"))
    submit(node, kv::Command(kv::ChangeAccess{kv::AddUser{"lister", {role.name}}}), root());
}

std::vector<kv::ChangeAccess> Users::repairs() {
  const Rights& now = rights();
  std::vector<kv::ChangeAccess> changes;
  for (const kv::Role& role : usual_roles()) {
    if (now.roles.contains(role.name) && now.roles.at(role.name) == role) continue;
    changes.push_back({kv::SetRole{role}});
  }
  const std::vector<std::string> roles = usual_role_names();
  for (std::size_t number = 0; number < kUserCount; ++number) {
    const std::string name = user_name(number);
    if (!now.users.contains(name)) {
      changes.push_back({kv::AddUser{name, roles, new_hash(), number == 0 ? "password" : ""}});
    } else if (now.users.at(name).roles.size() != roles.size()) {
      changes.push_back({kv::ChangeUser{name, roles}});
    }
  }
  if (!now.users.contains("admin")) {
    changes.push_back({kv::AddUser{"admin", {"root"}}});
  } else if (now.users.at("admin").roles.empty()) {
    changes.push_back({kv::GrantRole{"admin", "root"}});
  }
  if (!now.enabled) changes.push_back({kv::SwitchAccess{true}});
  return changes;
}

kv::ChangeAccess Users::any_change() {
  const std::string user = user_name(draw(kUserCount));
  std::vector<std::string> names = usual_role_names();
  const kv::Role role = usual_roles()[draw(names.size())];
  switch (draw(17)) {
    case 0:
    case 1:
      return {kv::RemoveUser{draw(8) == 0 ? "admin" : user}};
    case 2:
      return {kv::RemoveRole{role.name}};
    case 3:
    case 4:
      return {kv::SetRole{narrowed(role)}};
    case 5:
      std::erase(names, role.name);
      return {kv::ChangeUser{user, names}};
    case 6:
      return {kv::ChangeUser{user, std::nullopt, draw(3) == 0 ? "" : "password"}};
    case 7:
      return {kv::AddToken{user, new_hash()}};
    case 8:
      return {kv::RecoverRoot{new_hash()}};
    case 9:
      return {kv::SwitchAccess{false}};
    case 10:
      return {kv::AddUser{"system:" + user}};
    case 11:
      return {kv::GrantRole{user, role.name, draw(2) == 0}};
    case 12:
      if (role.write.empty()) return {kv::AddRole{role.name}};
      return {kv::GrantKeys{role.name, draw(3) == 0 ? any_range() : role.write.front(),
                            draw(2) == 0, draw(2) == 0}};
    case 13:
      return {kv::AddUser{
          "root", {draw(4) == 0 ? role.name : "root"}, "", draw(2) == 0 ? "" : "password"}};
    case 14:
      return {kv::EnableForRoot{}};
    default:
      return {kv::RevokeToken{user, log_in(rights(), user).credential}};
  }
}

kv::Role Users::narrowed(kv::Role role) {
  role.rights = {draw(2) == 0 ? kv::Right::kMonitor : kv::Right::kBackup};
  std::vector<kv::KeyRange>& ranges = draw(2) == 0 ? role.read : role.write;
  const std::string key = key_name(draw(mix_.keys + 1));
  ranges = {kv::KeyRange::of_key(key), kv::KeyRange::of_prefix("lock/m0/")};
  for (std::uint64_t more = draw(4); more > 0; --more) ranges.push_back(any_range());
  return role;
}

// Such ranges overlap, touch and contain each other.
kv::KeyRange Users::any_range() {
  const std::string first = key_name(draw(mix_.keys + 1));
  const std::string second = key_name(draw(mix_.keys + 1));
  const auto& [low, high] = std::minmax(first, second);
  const std::uint64_t kind = draw(6);
  if (kind == 0) return {first, std::nullopt};
  if (kind == 1) return {"", first};
  return kind == 2 || low == high ? kv::KeyRange::of_prefix(first) : kv::KeyRange{low, high};
}

bool Users::maybe_remove(const Caller& caller) {
  const auto leader = driver_.world().leader();
  if (!leader || !rights().enabled || draw(6) != 0) return false;
  for (const auto& [name, user] : rights().users) {
    if (user.id != caller.user) continue;
    submit(Server::kLeader, kv::Command(kv::ChangeAccess{kv::RemoveUser{name}}), root());
    return true;
  }
  return false;
}

// The store requires that hashes differ in their first eight bytes. Some are in use already.
std::string Users::new_hash() {
  std::string hash;
  kv::append_number(hash, draw(8) == 0 ? 1 : choices_.draw(Stream::kAccess));
  hash.resize(kv::kTokenHashBytes);
  return hash;
}

}  // namespace anchor::sim
