#pragma once

#include <nlohmann/json.hpp>

#include "core/kv/store/store_state.h"

namespace anchor::io {

// Returns a quota's limit; null if it is unlimited.
nlohmann::ordered_json limit_json(std::uint64_t limit);

// Lists the users who hold leases, sessions or logins, or who have a quota. Removed users have no
// name. A caller without the `operate` permission sees only itself.
nlohmann::ordered_json owners_json(const kv::StoreState& store, const Caller& caller);

}  // namespace anchor::io
