#include "core/kv/store/quota_setting.h"

#include <utility>

#include "core/base/text.h"

namespace anchor::kv {
namespace {

using Reason = ChangeRefused::Reason;

ChangeRefused no_such_quota(const char* kind, const std::string& name) {
  return {Reason::kNotFound, std::string("the ") + kind + " " + in_quotes(name) + " has no quota"};
}

std::optional<ChangeRefused> refuse_new_quota(const Quotas& quotas, const Quotas::OfPrefix& quota) {
  if (quota.prefix.empty() || quota.prefix.size() > Quotas::kPrefixBytes) {
    return ChangeRefused{Reason::kInvalid,
                         "the prefix of a quota has 1 to " + std::to_string(Quotas::kPrefixBytes) +
                             " bytes; the setting quota_bytes limits all keys together"};
  }
  if (!quota.limits_anything()) return no_such_quota("prefix", quota.prefix);
  if (const Quotas::OfPrefix* other = quotas.overlapping(quota.prefix)) {
    return ChangeRefused{Reason::kInvalid,
                         "the prefix " + in_quotes(quota.prefix) + " overlaps " +
                             in_quotes(other->prefix) +
                             ", which has a quota; remove that one, or choose another prefix"};
  }
  if (quotas.of_prefixes().size() < Quotas::kPrefixesMost) return std::nullopt;
  return ChangeRefused{Reason::kLimit,
                       "at most " + std::to_string(Quotas::kPrefixesMost) +
                           " prefixes can have a quota; use fewer and shorter ones"};
}

const Quotas::OfPrefix* quota_of_prefix(const Quotas& quotas, const std::string& prefix) {
  const Quotas::OfPrefix* found = quotas.of_key(prefix);
  return found != nullptr && found->prefix == prefix ? found : nullptr;
}

}  // namespace

std::uint64_t QuotaSetting::work_of(const StoreState& store, const SetPrefixQuota& command) {
  if (store.quotas().overlapping(command.prefix) != nullptr) return 0;
  return Work::kPerReadItem * store.count(KeyRange::of_prefix(command.prefix));
}

std::optional<CommandResult> QuotaSetting::run_slice(const SetPrefixQuota& command, Work& work) {
  const Quotas::OfPrefix* old = quota_of_prefix(store_.quotas_, command.prefix);
  Quotas::OfPrefix quota = old != nullptr ? *old : Quotas::OfPrefix{command.prefix};
  quota.limit = {command.bytes.value_or(quota.limit.bytes),
                 command.keys.value_or(quota.limit.keys)};
  if (old == nullptr) {
    if (auto refusal = refuse_new_quota(store_.quotas_, quota)) return *std::move(refusal);
    if (!count(command.prefix, work)) return std::nullopt;
    quota.used = counted_;
  }
  store_.quotas_.set(std::move(quota));
  return QuotaSet{};
}

bool QuotaSetting::count(const std::string& prefix, Work& work) {
  for (Tree::Cursor at = store_.tree_.lower_bound(next_key_.value_or(prefix));
       at.valid() && at.item()->key().starts_with(prefix); at.next()) {
    if (work.exhausted()) {
      next_key_ = at.item()->key();
      return false;
    }
    work.spend(Work::kPerReadItem);
    counted_.add(*at.item());
  }
  return true;
}

CommandResult QuotaSetting::run(const SetUserQuota& command) {
  const User* user = store_.access_.find_user(command.user);
  if (user == nullptr)
    return ChangeRefused{Reason::kNotFound, "there is no user " + in_quotes(command.user)};
  const Quotas::OfUser old = store_.quotas_.of_user(user->id);
  const Quotas::OfUser quota{command.leases.value_or(old.leases),
                             command.sessions.value_or(old.sessions)};
  if (!old.limits_anything() && !quota.limits_anything()) return no_such_quota("user", user->name);
  store_.quotas_.set(user->id, quota);
  return QuotaSet{};
}

}  // namespace anchor::kv
