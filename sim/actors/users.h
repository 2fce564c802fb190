#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// The administrator of users and roles. It upgrades the servers, raises the feature level and
// switches access control on. Then it revokes users, credentials, roles and rights, and soon grants
// them again, so that most requests succeed. It also gives the clients their credentials, which it
// takes from the committed state. Until there are users, all callers are anonymous.
class Users {
 public:
  Users(const Mix& mix, Driver& driver, Choices& choices)
      : mix_(mix), driver_(driver), choices_(choices) {}

  void start();

  // Returns the caller for a client's next request. Mostly it is the client's user with a current
  // credential; sometimes it is anonymous, revoked, or another user.
  Caller caller_for(std::size_t client);
  // Returns whether the cluster has ever had users.
  bool any() const { return rights().last_number != 0; }
  // Returns a caller with the right root; an anonymous one until that user exists.
  Caller root() const;
  // Sometimes asks the leader to remove the caller's user, so that the removal races with the
  // caller's next request. Returns whether it did.
  bool maybe_remove(const Caller& caller);

 private:
  void later(Duration longest);
  void act();
  void submit(std::size_t node, RequestBody body, const Caller& caller = {});
  // Restarts the node if it runs an old version, and the time of those is over.
  void upgrade(std::size_t node);
  // Upgrades servers and raises the level, sometimes step by step, until the newest is committed.
  void reach_newest_level();
  // Returns changes that lead to the usual users and roles, with access control on.
  std::vector<kv::ChangeAccess> repairs();
  kv::ChangeAccess any_change();
  // Switches the setting etcd_rules, and changes root as etcd's API would.
  void use_etcd_rules(std::size_t node, const Caller& caller);
  // Renews a login, or replaces the caller's password or token.
  void use_own_credential(std::size_t node);
  // Lists folders as a user that may read only a few ranges, and changes those.
  void list_parts(std::size_t node);
  kv::Role narrowed(kv::Role role);
  kv::KeyRange any_range();
  // Returns the user with one of its credentials; an anonymous caller if it does not exist.
  Caller log_in(const Rights& in, const std::string& name);
  // Returns a node that is up, mostly the leader; nullopt if the chosen node is down.
  std::optional<std::size_t> choose_node();
  std::string new_hash();
  const Rights& rights() const;
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kAccess); }

  const Mix& mix_;
  Driver& driver_;
  Choices& choices_;
};

}  // namespace anchor::sim
