#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/kv/commands/command.h"

namespace anchor::sim {

// A reference for users, roles and rights: a second, very simple implementation of the rules in
// docs/operate/access-control.md. It shares only data types with the store. It assumes valid names
// and hashes, and has no limits except the number of tokens.
struct Rights {
  struct User {
    UserId id;
    std::set<std::string> roles{};
    std::map<std::uint64_t, std::string> tokens{};  // hashes by number
    std::uint64_t password = 0;                     // its number; zero if there is none
    friend bool operator==(const User&, const User&) = default;
  };

  // Makes the change, or refuses it without a message. Checks neither rights nor settings.
  kv::CommandResult apply(const kv::ChangeAccess& command, const Caller& caller);

  // Returns whether the caller has a current credential, even if access control is off.
  bool knows(const Caller& caller) const;
  // Each of these functions returns whether the caller is allowed.
  bool allows(const Caller& caller, kv::Right right) const;
  bool allows(const Caller& caller, kv::Right right, const kv::KeyRange& keys) const;
  bool allows_read(const Caller& caller, std::string_view key) const;
  // For a session or lease with this owner, which is zero if there is none.
  bool allows_use(const Caller& caller, UserId owner) const;
  bool allows_end(const Caller& caller, UserId owner) const;
  // Ignores who owns the command's session and leases.
  bool allows(const kv::Command& command) const;
  // Returns the parts of the range that the caller may read. They ascend, and do not touch.
  std::vector<kv::KeyRange> readable_parts(const Caller& caller, const kv::KeyRange& keys) const;
  // Returns whether the denial names the caller, and a right that it lacks.
  bool explains(const Caller& caller, const kv::Denied& denied) const;

  // Returns whether a store has exactly these users and roles.
  bool same_as(const kv::Access& access) const;

  bool enabled = false;
  bool root_role_added = false;  // by etcd's rules
  std::uint64_t last_number = 0;
  std::map<std::string, User> users{};
  std::map<std::string, kv::Role> roles{{"root", {"root", {kv::Right::kRoot}}}};
};

}  // namespace anchor::sim
