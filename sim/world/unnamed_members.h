#pragma once

#include <string>
#include <string_view>

#include "sim/world/simulated_node.h"

namespace anchor::sim {

// The member "unnamed-n4" holds the place of the server n4, as after etcd's MemberAdd.
inline constexpr std::string_view kUnnamed = "unnamed-";

inline bool is_unnamed(const raft::ServerId& id) {
  return id.name().starts_with(kUnnamed);
}

inline raft::ServerId unnamed_id_of(std::size_t number) {
  return raft::ServerId(std::string(kUnnamed) + id_of(number).name());
}

// Returns the request that adds this member. Requires: `id` is from unnamed_id_of().
inline raft::AddServer addition_of_unnamed(const raft::ServerId& id, bool learner) {
  const raft::ServerId server(id.name().substr(kUnnamed.size()));
  return {.id = id,
          .address = first_address_of(server),
          .http_address = {},
          .learner = learner,
          .number = 2 * std::stoull(server.name().substr(1)),
          .urls = {.peer = {"http://" + first_address_of(server)}}};
}

}  // namespace anchor::sim
