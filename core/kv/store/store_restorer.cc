#include "core/kv/store/store_restorer.h"

#include <algorithm>
#include <string>

namespace anchor::kv {
namespace {

// Returns whether writes up to `revision` can have produced the item.
bool well_formed(const Item& item, Revision revision) {
  return valid_key(item.key()) && item.value_size() <= kLargeValueBytes && item.version() > 0 &&
         item.create_revision() <= item.mod_revision() && item.mod_revision() <= revision;
}

std::unexpected<Error> impossible(const char* what) {
  return failure(std::string(what) + " is invalid: no write could have created it");
}

}  // namespace

Store::Restorer::Restorer(const Begin& begin) {
  store_.revision_ = begin.revision;
  store_.history_ = History(begin.compacted);
  store_.leases_.restore_next_id(begin.next_lease);
  store_.sessions_.restore_next_id(begin.next_session);
  store_.settings_ = begin.settings;
  store_.digest_check_ = begin.digest_check;
}

Result<void> Store::Restorer::set_compression(Compression::Rules rules) {
  if (!store_.settings_.has(Capability::kCompression) || rules.retired_at > store_.revision_ ||
      !store_.compression_.restore(std::move(rules))) {
    return impossible("its state of compression");
  }
  return {};
}

Result<void> Store::Restorer::add_dictionary(std::uint64_t number, ByteView bytes) {
  if (!store_.compression_.restore(number, bytes)) return impossible("a dictionary");
  return {};
}

Result<void> Store::Restorer::add(ItemRef item) {
  if (!well_formed(*item, store_.revision_)) return impossible("an item");
  if (last_ && last_->key() >= item->key()) return failure("its keys are out of order");
  store_.item_hashes_ += item->hash();
  store_.item_bytes_ += item_bytes(*item);
  store_.leases_.replace_key({}, item);
  store_.compression_.count(*item);
  last_ = item;
  store_.tree_.put(std::move(item));
  return {};
}

Result<void> Store::Restorer::check(const Change& change) const {
  const History& history = store_.history_;
  const bool first = history.size() == 0;
  const bool follows =
      change.revision == history.newest().next() || (!first && change.revision == history.newest());
  const bool sound =
      (change.before || change.after) && follows && change.revision <= store_.revision_ &&
      (!change.before || well_formed(*change.before, change.revision.previous())) &&
      (!change.after || (well_formed(*change.after, change.revision) &&
                         change.after->mod_revision() == change.revision)) &&
      (!change.before || !change.after || change.before->key() == change.after->key());
  if (!sound) return impossible("a change");
  return {};
}

Result<void> Store::Restorer::add(Change change) {
  TRY(check(change));
  const auto left = left_.find(change.key());
  if (left != left_.end() && equal(left->second, change.before)) change.before = left->second;
  const ItemRef* held = store_.tree_.find(change.key());
  const bool current = held != nullptr && equal(*held, change.after);
  if (current) change.after = *held;
  if (left != left_.end()) left_.erase(left);
  if (change.after && !current) left_.emplace(change.after->key(), change.after);
  store_.history_.append(std::move(change));
  return {};
}

Result<void> Store::Restorer::add_lease(ItemRef lease) {
  if (!store_.leases_.restore(std::move(lease))) return impossible("a lease");
  return {};
}

Result<void> Store::Restorer::add_session(ItemRef session) {
  const auto sound = Sessions::session_of(*session);
  const bool answered =
      sound && (sound->last_sequence == 0 || decode_result(Bytes::copy_of(sound->answer)));
  if (!answered || !store_.sessions_.restore(std::move(session))) return impossible("a session");
  return {};
}

Result<void> Store::Restorer::add_login(ItemRef login) {
  if (!store_.logins_.restore(std::move(login))) return impossible("a login");
  return {};
}

Result<void> Store::Restorer::set_compaction(Revision revision) {
  if (revision > store_.revision_) return impossible("its compaction");
  store_.compaction_ = revision;
  return {};
}

Result<void> Store::Restorer::set_quotas(QuotaList quotas) {
  if (!quotas.empty() && !store_.settings_.has(Capability::kQuotas))
    return failure("a quota needs feature level 8");
  quotas_ = std::move(quotas);
  return {};
}

Result<void> Store::Restorer::apply_quotas() {
  const auto is_set = [this](const auto& command) {
    return std::holds_alternative<QuotaSet>(store_.run(command, Caller::server()));
  };
  if (std::ranges::all_of(quotas_.of_prefixes, is_set) &&
      std::ranges::all_of(quotas_.of_users, is_set))
    return {};
  return impossible("a quota");
}

Result<Store> Store::Restorer::finish() {
  auto changes = changes_of(std::move(undos_), store_.tree_);
  if (!changes) return failure("its changes do not result in its keys");
  for (Change& change : *changes) {
    TRY(check(change));
    if (change.before) store_.compression_.count_undo(*change.before, change.revision);
    store_.history_.append(std::move(change));
  }
  changes.reset();
  if (store_.history_.newest() != store_.revision_) return failure("its history has a gap");
  if (!store_.leases_.sound()) return failure("its keys and its leases do not match");
  if (!store_.history_.find_trees(store_.tree_, store_.settings_.history_bytes)) {
    return failure("its changes do not result in its keys");
  }
  Access access = TRY(Access::restore(access_records_));
  if (access.has_used_etcd_rules() && !store_.settings_.has(Capability::kEtcdRules))
    return failure("a user or a role needs feature level 6");
  store_.access_ = std::move(access);
  TRY(apply_quotas());
  left_.clear();
  return std::move(store_);
}

}  // namespace anchor::kv
