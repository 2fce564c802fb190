#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/kv/store/store.h"

// Users and roles for tests.
namespace anchor::kv {

// The users of access_setup(), with their tokens.
inline constexpr Caller kAdmin{UserId(1), 2};
inline constexpr Caller kAnna{UserId(3), 4};
inline constexpr Caller kBert{UserId(5), 6};

inline std::string token_hash(char letter) {
  return std::string(kTokenHashBytes, letter);
}

inline Command by(const Caller& caller, Command command) {
  command.caller = caller;
  return command;
}

inline Command raise_level() {
  return ChangeSettings{{{"feature_level", level_of(Capability::kAccessControl)}}};
}

inline Store at_level(std::uint64_t level, Store store) {
  store.apply(by(kAdmin, ChangeSettings{{{"feature_level", level}}}));
  ANCHOR_ASSERT(store.settings().feature_level == level);
  return store;
}

inline Store at_etcd_level(Store store = {}) {
  return at_level(level_of(Capability::kExtendedCommands), std::move(store));
}

// Returns the commands that switch access control on. The user admin has the right root. The users
// anna and bert have the role app: it reads and writes the prefix "a", only reads "b", only writes
// "c", and takes the lock "m".
inline std::vector<Command> access_setup() {
  const auto prefix = KeyRange::of_prefix;
  const Role app{.name = "app",
                 .read = {prefix("a"), prefix("b")},
                 .write = {prefix("a"), prefix("c"), prefix("lock/m/")}};
  return {raise_level(),
          ChangeAccess{SetRole{app}},
          ChangeAccess{AddUser{"admin", {"root"}, token_hash('r')}},
          ChangeAccess{AddUser{"anna", {"app"}, token_hash('a')}},
          ChangeAccess{AddUser{"bert", {"app"}, token_hash('b')}},
          by(kAdmin, ChangeAccess{SwitchAccess{true}})};
}

inline Store with_users(Store store = {}) {
  for (const Command& command : access_setup()) store.apply(command);
  ANCHOR_ASSERT(store.access().enabled());
  return store;
}

}  // namespace anchor::kv
