#include "io/etcd/etcd_rights.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "io/tls/secrets.h"

namespace anchor::io {
namespace {

// etcd's first key, and its mark for a range without an end.
constexpr std::string_view kZeroByte("\0", 1);

EtcdPermission permission_of(EtcdPermission::Type type, const kv::KeyRange& keys) {
  EtcdPermission permission{type, keys.start.empty() ? std::string(kZeroByte) : keys.start};
  if (!keys.is_one_key()) permission.range_end = keys.end.value_or(std::string(kZeroByte));
  return permission;
}

}  // namespace

kv::GrantKeys EtcdPermission::granted_to(std::string role) const {
  // No key is empty, and anchor's requests for all keys begin there.
  kv::KeyRange keys{.start = key == kZeroByte ? "" : key};
  if (range_end != kZeroByte) keys.end = range_end;
  if (range_end.empty()) keys = kv::KeyRange::of_key(key);
  return {std::move(role), std::move(keys), type != kWrite, type != kRead};
}

std::vector<EtcdPermission> etcd_permissions_of(const kv::Role& role) {
  using enum EtcdPermission::Type;
  std::vector<EtcdPermission> all;
  // A range that ends at a zero byte has no keys, but would have no end in etcd.
  const auto has_keys = [](const kv::KeyRange& keys) {
    return !keys.empty() && keys.end != kZeroByte;
  };
  for (const kv::KeyRange& keys : role.read) {
    const bool writes = std::ranges::count(role.write, keys) > 0;
    if (has_keys(keys)) all.push_back(permission_of(writes ? kReadWrite : kRead, keys));
  }
  for (const kv::KeyRange& keys : role.write) {
    if (has_keys(keys) && std::ranges::count(role.read, keys) == 0)
      all.push_back(permission_of(kWrite, keys));
  }
  std::ranges::sort(all, {}, [](const auto& each) { return std::tie(each.key, each.range_end); });
  return all;
}

std::string etcd_password_warning(const kv::Access& access) {
  std::vector<std::string> with_password;
  std::vector<std::string> with_tokens;
  for (const auto& [name, user] : access.users()) {
    if (user->password && !is_bcrypt_hash(user->password->hash)) with_password.push_back(name);
    if (!user->tokens.empty()) with_tokens.push_back(name);
  }
  std::string text;
  for (const auto& [kind, names] :
       {std::pair("passwords", &with_password), std::pair("tokens", &with_tokens)}) {
    if (!names->empty())
      text += "etcd cannot use the " + (kind + (" of these users: " + some_names(*names))) + ". ";
  }
  if (text.empty()) return text;
  return text +
         "Before a move to etcd, let their programs use passwords from 'etcdctl user passwd'";
}

std::string some_names(const std::vector<std::string>& names) {
  constexpr std::size_t kMostNames = 100;
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kMostNames); ++i)
    text += (i == 0 ? "" : ", ") + names[i];
  if (names.size() <= kMostNames) return text;
  return text + " and " + std::to_string(names.size() - kMostNames) + " more";
}

}  // namespace anchor::io
