#include "core/kv/store/quota_checks.h"

#include <map>
#include <string_view>
#include <utility>

#include "core/kv/types/range_set.h"

namespace anchor::kv {
namespace {

using Resource = QuotaExceeded::Resource;

// What a command does to the keys of one quota.
struct QuotaEffect {
  const Quotas::OfPrefix* quota = nullptr;
  KeyAmount added{};
  KeyAmount removed{};

  void put(const StoreState& store, std::string_view key, std::size_t value_bytes) {
    added = {added.bytes + item_bytes(key.size(), value_bytes), added.keys + 1};
    if (const ItemRef* current = store.tree().find(key)) removed.add(**current);
  }

  bool exceeds(std::uint64_t KeyAmount::* part) const {
    return added.*part > removed.*part &&
           quota->used.*part + (added.*part - removed.*part) > quota->limit.*part;
  }
  bool fits() const { return !exceeds(&KeyAmount::bytes) && !exceeds(&KeyAmount::keys); }

  // Stops as soon as the command fits. So the size of its puts limits the time, however many keys
  // it deletes.
  void erase_until_it_fits(const StoreState& store, const RangeSet& erased) {
    const KeyRange own = KeyRange::of_prefix(quota->prefix);
    for (const KeyRange& part : erased.parts_in(own)) {
      const RangeView view = store.view(part.within(own));
      for (RangeView::Reader reader(view); reader.peek() && !fits();) removed.add(*reader.next());
    }
  }

  std::optional<QuotaExceeded> refusal() const {
    if (exceeds(&KeyAmount::bytes))
      return QuotaExceeded{Resource::kBytes, quota->prefix, quota->used.bytes, quota->limit.bytes};
    if (exceeds(&KeyAmount::keys))
      return QuotaExceeded{Resource::kKeys, quota->prefix, quota->used.keys, quota->limit.keys};
    return std::nullopt;
  }
};

RangeSet erased_by(const std::vector<Operation>& operations) {
  std::vector<KeyRange> ranges;
  for (const Operation& operation : operations) {
    if (const auto* erase = std::get_if<DeleteOperation>(&operation))
      ranges.push_back(erase->range);
  }
  return RangeSet(std::move(ranges));
}

std::optional<QuotaExceeded> exceeded_user_quota(const StoreState& store, UserId owner,
                                                 Resource resource) {
  const Quotas::OfUser quota = store.quotas().of_user(owner);
  const bool of_leases = resource == Resource::kLeases;
  const std::uint64_t limit = of_leases ? quota.leases : quota.sessions;
  const std::uint64_t used =
      (of_leases ? store.leases().table() : store.sessions().table()).held_by(owner).count;
  if (used < limit) return std::nullopt;
  return QuotaExceeded{resource, store.access().find_user(owner)->name, used, limit};
}

// Without any quota, a job that leaks leases or sessions must not keep the others from taking a
// lock. So the last tenth of a table goes only to root, and to users who hold less than a
// hundredth: it then takes ten more such jobs to fill the table.
bool is_in_reserve(const StoreState& store, const NumberedTable& table, std::uint64_t limit,
                   UserId owner) {
  if (owner == UserId() || !store.settings().has(Capability::kQuotas)) return false;
  return table.size() >= limit - limit / 10 && 100 * table.held_by(owner).count >= limit &&
         !store.access().grants(*store.access().find_user(owner), Right::kRoot);
}

}  // namespace

std::optional<QuotaExceeded> exceeded_quota(const StoreState& store, const Put& put) {
  QuotaEffect effect{store.quotas().of_key(put.key)};
  if (effect.quota == nullptr) return std::nullopt;
  // Well below the quota, only the write itself searches the tree.
  const KeyAmount if_new{item_bytes(put.key.size(), put.value_size()), 1};
  if (QuotaEffect{effect.quota, if_new}.fits()) return std::nullopt;
  effect.put(store, put.key, put.value_size());
  return effect.refusal();
}

// A valid transaction neither puts a key twice, nor puts and deletes it.
std::optional<QuotaExceeded> exceeded_quota(const StoreState& store,
                                            const std::vector<Operation>& operations) {
  std::map<std::string_view, QuotaEffect> effects;  // by prefix
  for (const Operation& operation : operations) {
    const auto* put = std::get_if<PutOperation>(&operation);
    const Quotas::OfPrefix* quota = put != nullptr ? store.quotas().of_key(put->key) : nullptr;
    if (quota == nullptr) continue;
    QuotaEffect& effect = effects.try_emplace(quota->prefix, QuotaEffect{quota}).first->second;
    effect.put(store, put->key, store.value_bytes_of(*put));
  }
  std::optional<RangeSet> erased;
  for (auto& [prefix, effect] : effects) {
    if (effect.fits()) continue;
    if (!erased) erased = erased_by(operations);
    effect.erase_until_it_fits(store, *erased);
    if (auto refusal = effect.refusal()) return refusal;
  }
  return std::nullopt;
}

std::optional<CommandResult> refuse_lease(const StoreState& store, UserId owner,
                                          const std::optional<Lease>& replaced) {
  if (replaced && replaced->owner == owner) return std::nullopt;
  if (auto exceeded = exceeded_user_quota(store, owner, Resource::kLeases))
    return *std::move(exceeded);
  if (replaced) return std::nullopt;
  const std::uint64_t limit = store.settings().lease_count;
  if (store.leases().size() >= limit) return LeasesFull{};
  if (is_in_reserve(store, store.leases().table(), limit, owner))
    return LeasesFull{.but_for_reserve = true};
  return std::nullopt;
}

std::optional<CommandResult> refuse_session(const StoreState& store, UserId owner) {
  if (auto exceeded = exceeded_user_quota(store, owner, Resource::kSessions))
    return *std::move(exceeded);
  const std::uint64_t limit = store.settings().session_count;
  if (store.sessions().size() >= limit) return SessionsFull{};
  if (is_in_reserve(store, store.sessions().table(), limit, owner))
    return SessionsFull{.but_for_reserve = true};
  return std::nullopt;
}

}  // namespace anchor::kv
