#include "io/http/owners_json.h"

#include <set>

namespace anchor::io {

using nlohmann::ordered_json;

ordered_json limit_json(std::uint64_t limit) {
  return limit == kv::kUnlimited ? ordered_json() : ordered_json(limit);
}

ordered_json owners_json(const kv::StoreState& store, const Caller& caller) {
  std::set<UserId> owners;
  for (const kv::NumberedTable* table :
       {&store.leases().table(), &store.sessions().table(), &store.logins().table()}) {
    for (const auto& [owner, held] : table->by_owner()) owners.insert(owner);
  }
  for (const auto& [user, quota] : store.quotas().of_users()) owners.insert(user);
  const bool sees_all = !store.access().check(caller, kv::Right::kOperate);
  ordered_json list = ordered_json::array();
  for (const UserId owner : owners) {
    if (owner == UserId() || owner == kv::kUnknownHolder || (!sees_all && owner != caller.user))
      continue;
    const kv::User* user = store.access().find_user(owner);
    const kv::NumberedTable::Held leases = store.leases().table().held_by(owner);
    const kv::NumberedTable::Held sessions = store.sessions().table().held_by(owner);
    const kv::Quotas::OfUser quota = store.quotas().of_user(owner);
    list.push_back({{"owner_id", owner.value()},
                    {"owner", user != nullptr ? ordered_json(user->name) : ordered_json()},
                    {"leases", leases.count},
                    {"leases_limit", limit_json(quota.leases)},
                    {"leased_keys", store.leases().key_count_of(owner)},
                    {"sessions", sessions.count},
                    {"sessions_limit", limit_json(quota.sessions)},
                    {"logins", store.logins().table().held_by(owner).count},
                    {"bytes", leases.bytes + sessions.bytes}});
  }
  return list;
}

}  // namespace anchor::io
