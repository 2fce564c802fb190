#include <algorithm>

#include "sim/model/model.h"

// The model's quotas of prefixes and users, and its reserves. It keeps no counters, but counts
// everything again for each command. The rest of Model is in model.cc.
namespace anchor::sim {
namespace {

using Reason = kv::ChangeRefused::Reason;
using Resource = kv::QuotaExceeded::Resource;

kv::KeyAmount amount_with_prefix(const Model::ValueSizes& sizes, const std::string& prefix) {
  kv::KeyAmount amount;
  for (const auto& [key, size] : sizes) {
    if (!key.starts_with(prefix)) continue;
    amount.bytes += kv::kItemBytes + key.size() + size;
    ++amount.keys;
  }
  return amount;
}

}  // namespace

Model::ValueSizes Model::value_sizes() const {
  ValueSizes sizes;
  for (const auto& [key, state] : present_)
    sizes.emplace_hint(sizes.end(), key, state.value.size());
  return sizes;
}

std::uint64_t Model::held_by(UserId user, Resource resource) const {
  const auto owns_lease = [&](const auto& each) { return lease_owner(each.first, now()) == user; };
  const auto owns_session = [&](const auto& each) { return each.second.owner == user; };
  return static_cast<std::uint64_t>(resource == Resource::kLeases
                                        ? std::ranges::count_if(leases_, owns_lease)
                                        : std::ranges::count_if(sessions_, owns_session));
}

// The model has no limit on the number of prefixes.
kv::CommandResult Model::set_quota(const kv::SetPrefixQuota& set) {
  if (set.prefix.empty() || set.prefix.size() > 256) return kv::ChangeRefused{Reason::kInvalid};
  constexpr kv::KeyAmount kNone{kv::kUnlimited, kv::kUnlimited};
  const bool exists = prefix_quotas_.contains(set.prefix);
  kv::KeyAmount limit = exists ? prefix_quotas_.at(set.prefix) : kNone;
  if (set.bytes) limit.bytes = *set.bytes;
  if (set.keys) limit.keys = *set.keys;
  if (!exists && limit == kNone) return kv::ChangeRefused{Reason::kNotFound};
  for (const auto& [other, its_limit] : prefix_quotas_) {
    if (!exists && (other.starts_with(set.prefix) || set.prefix.starts_with(other)))
      return kv::ChangeRefused{Reason::kInvalid};
  }
  prefix_quotas_[set.prefix] = limit;
  if (limit == kNone) prefix_quotas_.erase(set.prefix);
  return kv::QuotaSet{};
}

kv::CommandResult Model::set_quota(const kv::SetUserQuota& set) {
  const auto user = rights(now()).users.find(set.user);
  if (user == rights(now()).users.end()) return kv::ChangeRefused{Reason::kNotFound};
  auto& [leases, sessions] = user_quotas_[user->second.id];
  const bool existed = leases != kv::kUnlimited || sessions != kv::kUnlimited;
  if (set.leases) leases = *set.leases;
  if (set.sessions) sessions = *set.sessions;
  if (existed || leases != kv::kUnlimited || sessions != kv::kUnlimited) return kv::QuotaSet{};
  return kv::ChangeRefused{Reason::kNotFound};
}

std::optional<kv::QuotaExceeded> Model::exceeded_quota(
    const std::vector<kv::Operation>& operations) const {
  if (prefix_quotas_.empty()) return std::nullopt;
  const ValueSizes sizes_before = value_sizes();
  ValueSizes sizes = sizes_before;
  for (const kv::Operation& operation : operations) {
    if (const auto* put = std::get_if<kv::PutOperation>(&operation))
      sizes[put->key] = put->value.size();
    if (const auto* erase = std::get_if<kv::DeleteOperation>(&operation))
      std::erase_if(sizes, [&](const auto& each) { return erase->range.contains(each.first); });
  }
  for (const auto& [prefix, limit] : prefix_quotas_) {
    const kv::KeyAmount before = amount_with_prefix(sizes_before, prefix);
    const kv::KeyAmount after = amount_with_prefix(sizes, prefix);
    if (after.bytes > std::max(before.bytes, limit.bytes))
      return kv::QuotaExceeded{Resource::kBytes, prefix, before.bytes, limit.bytes};
    if (after.keys > std::max(before.keys, limit.keys))
      return kv::QuotaExceeded{Resource::kKeys, prefix, before.keys, limit.keys};
  }
  return std::nullopt;
}

std::optional<kv::QuotaExceeded> Model::exceeded_user_quota(Resource resource) const {
  const auto quota = user_quotas_.find(user_);
  if (quota == user_quotas_.end()) return std::nullopt;
  const std::uint64_t held = held_by(user_, resource);
  const std::uint64_t limit =
      resource == Resource::kLeases ? quota->second.leases : quota->second.sessions;
  for (const auto& [name, user] : rights(now()).users) {
    if (user.id == user_ && held >= limit) return kv::QuotaExceeded{resource, name, held, limit};
  }
  return std::nullopt;
}

std::optional<kv::CommandResult> Model::refuse_one_more(Resource resource) const {
  if (auto exceeded = exceeded_user_quota(resource)) return *exceeded;
  const bool of_leases = resource == Resource::kLeases;
  const std::uint64_t count = of_leases ? leases_.size() : sessions_.size();
  const std::uint64_t limit = of_leases ? settings_.lease_count : settings_.session_count;
  const bool is_full = count >= limit;
  const bool is_reserved = !is_full && settings_.feature_level >= 8 && user_ != UserId() &&
                           10 * (limit - count) <= limit &&
                           100 * held_by(user_, resource) >= limit &&
                           !rights(now()).allows({user_, user_.value()}, kv::Right::kRoot);
  if (!is_full && !is_reserved) return std::nullopt;
  if (of_leases) return kv::LeasesFull{is_reserved};
  return kv::SessionsFull{is_reserved};
}

kv::CommandResult Model::revoke(const kv::RevokeLeasesOf& revoke) {
  if (revoke.owner == UserId() || revoke.owner == kv::kUnknownHolder) return kv::InvalidCommand{};
  kv::LeasesRevoked revoked;
  for (const auto& [id, lease] : std::map(leases_)) {
    if (lease_owner(id, now()) != revoke.owner) continue;
    revoked.deleted += end_lease(id);
    ++revoked.count;
  }
  revoked.revision = finish();
  return revoked;
}

bool Model::has_quotas_of(const kv::StoreState& store) const {
  const ValueSizes sizes = value_sizes();
  const auto is_same = [&](const kv::Quotas::OfPrefix& found, const auto& expected) {
    return found.prefix == expected.first && found.limit == expected.second &&
           found.used == amount_with_prefix(sizes, found.prefix);
  };
  bool equal = std::ranges::equal(store.quotas().of_prefixes(), prefix_quotas_, is_same);
  std::size_t limited_users = 0;
  for (const auto& [name, user] : rights(now()).users) {
    const auto expected =
        user_quotas_.contains(user.id) ? user_quotas_.at(user.id) : kv::Quotas::OfUser();
    const kv::Quotas::OfUser found = store.quotas().of_user(user.id);
    const auto leased_keys = std::ranges::count_if(present_, [&](const auto& each) {
      return lease_owner(each.second.lease, now()) == user.id;
    });
    limited_users += expected.limits_anything() ? 1 : 0;
    equal &=
        found.leases == expected.leases && found.sessions == expected.sessions &&
        store.leases().table().held_by(user.id).count == held_by(user.id, Resource::kLeases) &&
        store.sessions().table().held_by(user.id).count == held_by(user.id, Resource::kSessions) &&
        store.leases().key_count_of(user.id) == static_cast<std::uint64_t>(leased_keys);
  }
  return equal && store.quotas().of_users().size() == limited_users;
}

}  // namespace anchor::sim
