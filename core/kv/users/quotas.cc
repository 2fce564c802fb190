#include "core/kv/users/quotas.h"

#include <algorithm>
#include <utility>

#include "core/base/random.h"

namespace anchor::kv {
namespace {

std::uint64_t hash_of_quota(const Quotas::OfPrefix& quota) {
  return mix64(mix64(item_hash_of(quota.prefix, {}, {}) ^ quota.limit.bytes) ^ quota.limit.keys);
}

std::uint64_t hash_of_quota(UserId user, const Quotas::OfUser& quota) {
  return mix64(mix64(mix64(user.value()) ^ quota.leases) ^ quota.sessions);
}

}  // namespace

// No prefix begins with another, so at most one fits: the last that is not above the key.
bool Quotas::find(std::string_view key) const {
  if (found_ < of_prefixes_.size() && key.starts_with(of_prefixes_[found_].prefix)) return true;
  const auto after = std::ranges::upper_bound(of_prefixes_, key, {}, &OfPrefix::prefix);
  if (after == of_prefixes_.begin()) return false;
  found_ = static_cast<std::size_t>(after - of_prefixes_.begin()) - 1;
  return key.starts_with(of_prefixes_[found_].prefix);
}

const Quotas::OfPrefix* Quotas::of_key(std::string_view key) const {
  return find(key) ? &of_prefixes_[found_] : nullptr;
}

const Quotas::OfPrefix* Quotas::overlapping(std::string_view prefix) const {
  if (const OfPrefix* outer = of_key(prefix)) return outer;
  const auto inner = std::ranges::upper_bound(of_prefixes_, prefix, {}, &OfPrefix::prefix);
  return inner != of_prefixes_.end() && inner->prefix.starts_with(prefix) ? &*inner : nullptr;
}

Quotas::OfUser Quotas::of_user(UserId user) const {
  const auto found = of_users_.find(user);
  return found == of_users_.end() ? OfUser() : found->second;
}

void Quotas::set(OfPrefix quota) {
  auto place = std::ranges::lower_bound(of_prefixes_, quota.prefix, {}, &OfPrefix::prefix);
  if (place != of_prefixes_.end() && place->prefix == quota.prefix) {
    digest_ -= hash_of_quota(*place);
    place = of_prefixes_.erase(place);
  }
  if (!quota.limits_anything()) return;
  digest_ += hash_of_quota(quota);
  of_prefixes_.insert(place, std::move(quota));
}

void Quotas::set(UserId user, const OfUser& quota) {
  if (const auto old = of_users_.extract(user)) digest_ -= hash_of_quota(user, old.mapped());
  if (!quota.limits_anything()) return;
  digest_ += hash_of_quota(user, quota);
  of_users_.emplace(user, quota);
}

void Quotas::replace_key(const ItemRef& before, const ItemRef& after) {
  if (!find((after ? after : before)->key())) return;
  KeyAmount& used = of_prefixes_[found_].used;
  if (after) used.add(*after);
  if (before) used.remove(*before);
}

void Quotas::drop_keys() {
  for (OfPrefix& quota : of_prefixes_) quota.used = {};
}

QuotaList Quotas::list(const Access& access) const {
  QuotaList list;
  for (const OfPrefix& quota : of_prefixes_)
    list.of_prefixes.push_back({quota.prefix, quota.limit.bytes, quota.limit.keys});
  for (const auto& [user, quota] : of_users_)
    list.of_users.push_back({access.find_user(user)->name, quota.leases, quota.sessions});
  return list;
}

std::uint64_t Quotas::recomputed_digest() const {
  std::uint64_t sum = 0;
  for (const OfPrefix& quota : of_prefixes_) sum += hash_of_quota(quota);
  for (const auto& [user, quota] : of_users_) sum += hash_of_quota(user, quota);
  return sum;
}

}  // namespace anchor::kv
