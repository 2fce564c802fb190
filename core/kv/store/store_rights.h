#pragma once

#include "core/kv/store/store_state.h"

// The rights that each command needs. They never depend on whether a key exists, so a refusal
// reveals nothing about the keys.
namespace anchor::kv {

// Returns the first right that the caller lacks; nullopt if there is none.
std::optional<Denied> missing_right(const StoreState& store, const Transaction& transaction,
                                    const Caller& caller);
// Does the same for any command. Requires: access control is on.
std::optional<Denied> missing_right(const StoreState& store, const Command& command);

}  // namespace anchor::kv
