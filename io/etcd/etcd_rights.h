#pragma once

// Users and roles in the terms of etcd, for its API and its snapshots.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/users/access.h"

namespace anchor::io {

struct EtcdPermission {
  enum Type : std::uint8_t { kRead, kWrite, kReadWrite };  // etcd's numbers

  Type type = kRead;
  std::string key{};
  std::string range_end{};  // empty: only `key`; a zero byte: no end

  // Returns the change that gives this permission to the role.
  kv::GrantKeys granted_to(std::string role) const;
};

// Returns the role's rights on keys, in the order of the keys.
std::vector<EtcdPermission> etcd_permissions_of(const kv::Role& role);

// Returns a warning that names the users who cannot log in to etcd with the credentials that they
// use in anchor; an empty text if there are none.
std::string etcd_password_warning(const kv::Access& access);

// Returns the first names with commas between them, and the number of the others.
std::string some_names(const std::vector<std::string>& names);

}  // namespace anchor::io
