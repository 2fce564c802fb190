#pragma once

#include <optional>
#include <vector>

#include "core/kv/store/store_state.h"

// What keeps one team from using up what all share. Each function returns the answer to a command
// that must not run, and nullopt if it may. A quota refuses only a command whose net effect grows
// what it limits, so clients that are above a lowered quota can still replace and delete.
namespace anchor::kv {

// For the quotas of prefixes. The operations are those of a TransactionPlan.
std::optional<QuotaExceeded> exceeded_quota(const StoreState& store, const Put& put);
std::optional<QuotaExceeded> exceeded_quota(const StoreState& store,
                                            const std::vector<Operation>& operations);

// For the owner's quota, the cluster's limit and its reserve. `owner` is zero if there is none.
// `replaced` is the lease of one key that ends with the grant.
std::optional<CommandResult> refuse_lease(const StoreState& store, UserId owner,
                                          const std::optional<Lease>& replaced = {});
std::optional<CommandResult> refuse_session(const StoreState& store, UserId owner);

}  // namespace anchor::kv
