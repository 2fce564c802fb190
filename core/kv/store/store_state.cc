#include "core/kv/store/store_state.h"

#include <functional>

#include "core/base/random.h"

namespace anchor::kv {
namespace {

// Merges the changes, which are in the order of their revisions, into one change for each key, in
// the order of the keys: from the item before the key's first change to the item after its last, or
// the other way round if they are `undone`.
std::vector<Change> one_of_each_key(const std::vector<const Change*>& changes, bool undone) {
  if (changes.empty()) return {};
  // Sorts by the first bytes in which the keys differ, so that few comparisons read an item.
  std::string_view common = changes.front()->key();
  for (const Change* change : changes) {
    const std::string_view key = change->key();
    if (!key.starts_with(common)) common = {common.begin(), std::ranges::mismatch(common, key).in1};
  }
  struct Sorted {
    std::uint64_t prefix;
    std::string_view rest;
    const Change* change;
  };
  std::vector<Sorted> sorted;
  sorted.reserve(changes.size());
  for (const Change* change : changes) {
    const std::string_view rest = change->key().substr(common.size());
    sorted.push_back({prefix_of(rest), rest, change});
  }
  std::ranges::stable_sort(sorted, [](const Sorted& a, const Sorted& b) {
    return a.prefix != b.prefix ? a.prefix < b.prefix : a.rest < b.rest;
  });
  std::vector<Change> merged;
  for (auto first = sorted.begin(), last = first; first != sorted.end(); first = ++last) {
    while (last + 1 != sorted.end() && last[1].prefix == first->prefix &&
           last[1].rest == first->rest)
      ++last;
    constexpr std::ptrdiff_t kAhead = 8;
    if (sorted.end() - last > kAhead) {
      last[kAhead].change->before.prefetch();
      last[kAhead].change->after.prefetch();
    }
    Change change{last->change->revision, first->change->before, last->change->after};
    if (undone) std::swap(change.before, change.after);
    if (change.before || change.after) merged.push_back(std::move(change));
  }
  return merged;
}

// Returns the bytes counted for a key and for its attachment to a lease.
std::uint64_t counted_bytes(std::size_t key, std::size_t value, bool leased) {
  return item_bytes(key, value) + (leased ? Leases::key_bytes(key) : 0);
}

}  // namespace

// --- Reading ------------------------------------------------------------------------------------

ItemRef StoreState::find(std::string_view key) const {
  const ItemRef* item = tree_.find(key);
  return item == nullptr ? ItemRef() : *item;
}

std::expected<ItemRef, Compacted> StoreState::find(std::string_view key, Revision at) const {
  if (at < oldest_readable()) return std::unexpected(Compacted{oldest_readable()});
  ItemRef current = find(key);
  if (at == revision_ || (current && current->mod_revision() <= at)) return current;
  // The change that is nearest to `at` determines the item. Without one, the tree has it.
  const PastTree past = history_.nearest_tree(at, tree_);
  const bool undone = past.revision > at;
  const Change* nearest = nullptr;
  history_.visit(past.revision, at, KeyRange::of_key(key), [&](const Change& change) {
    if (!undone || nearest == nullptr) nearest = &change;
  });
  if (nearest != nullptr) return undone ? nearest->before : nearest->after;
  const ItemRef* item = past.tree.find(key);
  return item == nullptr ? ItemRef() : *item;
}

std::expected<RangeView, Compacted> StoreState::view(KeyRange range, Revision at) const {
  if (at < oldest_readable()) return std::unexpected(Compacted{oldest_readable()});
  if (at == revision_) return view(std::move(range));
  const PastTree past = history_.nearest_tree(at, tree_);
  std::vector<const Change*> all;
  history_.visit(past.revision, at, range, [&](const Change& change) { all.push_back(&change); });
  return RangeView(past.tree, std::move(range), at, one_of_each_key(all, past.revision > at));
}

bool StoreState::takes_keys(LeaseId id) const {
  const auto lease = leases_.find(id);
  return lease && !lease->of_key;
}

std::optional<Lease> StoreState::own_lease_of(std::string_view key) const {
  const ItemRef* item = tree_.find(key);
  if (item == nullptr) return std::nullopt;
  const auto lease = leases_.find((*item)->lease());
  return lease && lease->of_key ? lease : std::nullopt;
}

// --- Writing ------------------------------------------------------------------------------------

ItemRef Writing::put(std::string_view key, StoredValue value, LeaseId lease) {
  ItemRef item;
  const auto create = [&](const Item* current) {
    item = Item::create_stored(
        key, std::move(value),
        {.create_revision = current == nullptr ? revision_ : current->create_revision(),
         .mod_revision = revision_,
         .version = current == nullptr ? 1 : current->version() + 1,
         .lease = lease});
    return item;
  };
  ItemRef previous = store_.tree_.put(key, std::cref(create));
  record(previous, std::move(item));
  return previous;
}

ItemRef Writing::erase(std::string_view key) {
  ItemRef previous = store_.tree_.erase(key);
  if (!previous) return previous;
  record(previous, {});
  ++erased_keys_;
  return previous;
}

// A later slice finds only the keys that are left, so it starts at the beginning again.
bool Writing::erase_range(const KeyRange& range, Work& work, std::vector<ItemRef>* previous) {
  // The view keeps the erased items, and is not changed by erasing them.
  const RangeView view = store_.view(range);
  RangeView::Reader reader(view);
  while (reader.peek() && !work.exhausted()) {
    work.spend(Work::kPerErasedKey);
    ItemRef erased = erase(reader.next()->key());
    if (previous != nullptr) previous->push_back(std::move(erased));
  }
  return !reader.peek();
}

bool Writing::end_lease(LeaseId id, Work& work) {
  if (work.exhausted()) return false;
  Leases& leases = store_.leases_;
  const std::vector<std::string> keys = leases.keys(id, {}, work.left() / Work::kPerKeyOfLease + 1);
  for (const std::string& key : keys) erase(key);
  work.spend(Work::kPerKeyOfLease * keys.size());
  if (leases.key_count(id) > 0) return false;
  leases.erase(id);  // a lease of one key has already ended with that key
  ++ended_leases_;
  return true;
}

std::optional<CommandResult> Writing::run_slice(const DeleteRange& command, Work& work) {
  if (!erase_range(command.range, work)) return std::nullopt;
  return RangeDeleted{finish(), erased_keys_};
}

std::optional<CommandResult> Writing::run_slice(const RevokeLease& command, Work& work) {
  if (!store_.leases_.find(command.id)) return LeaseUnknown{};
  if (!end_lease(command.id, work)) return std::nullopt;
  return LeaseRevoked{finish(), erased_keys_};
}

std::optional<CommandResult> Writing::run_slice(const RevokeLeasesOf& command, Work& work) {
  if (command.owner == UserId() || command.owner == kUnknownHolder) return InvalidCommand{};
  const NumberedTable& table = store_.leases_.table();
  while (table.held_by(command.owner).count > 0) {
    Tree::Cursor at = table.from(next_lease_.value());
    for (; !work.exhausted() && Ownership::of(*at.item()).owner != command.owner; at.next())
      work.spend(Work::kPerReadItem);
    next_lease_ = LeaseId(NumberedTable::number_of(*at.item()));
    if (work.exhausted() || !end_lease(next_lease_, work)) return std::nullopt;
    work.spend(Work::kPerKeyOfLease);
  }
  return LeasesRevoked{finish(), ended_leases_, erased_keys_};
}

// All leases end in one revision, regardless of their keys. A later slice no longer finds those
// that have ended.
std::optional<CommandResult> Writing::run_slice(const ExpireLeases& command, Work& work) {
  const bool checks_serials =
      store_.settings_.has(Capability::kLeaseSerials) && command.granted_before != LeaseId();
  for (const LeaseId id : command.leases) {
    const auto lease = store_.leases_.find(id);
    if (!lease || (checks_serials && lease->serial >= command.granted_before)) continue;
    if (!end_lease(id, work)) return std::nullopt;
  }
  return LeasesExpired{finish(), ended_leases_, erased_keys_};
}

void Writing::record(ItemRef before, ItemRef after) {
  store_.item_hashes_ += (after ? after->hash() : 0) - (before ? before->hash() : 0);
  store_.item_bytes_ += (after ? item_bytes(*after) : 0) - (before ? item_bytes(*before) : 0);
  store_.leases_.replace_key(before, after);
  store_.quotas_.replace_key(before, after);
  if (after) store_.compression_.count(*after);
  if (before) {
    store_.compression_.uncount(*before);
    store_.compression_.count_undo(*before, revision_);
  }
  store_.history_.append({revision_, std::move(before), std::move(after)});
  changed_ = true;
}

Revision Writing::finish() {
  if (changed_) {
    store_.revision_ = revision_;
    store_.history_.end_revision(store_.tree_, store_.settings_.history_bytes);
    store_.limit_history();
  }
  return store_.revision_;
}

// etcd's clients often watch from the current revision, so its changes stay, however large they
// are.
void StoreState::limit_history() {
  const bool keeps_newest = settings_.has(Capability::kKeepsNewestRevision) &&
                            settings_.history_revisions > 0 && settings_.history_bytes > 0;
  history_.compact(settings_.history_revisions, settings_.history_bytes, keeps_newest);
}

// --- The cluster's quota ------------------------------------------------------------------------

// Writes that do not need more space are allowed above the quota too. Otherwise clients could not
// reduce the amount of data.
bool StoreState::has_room(const Growth& growth) const {
  if (growth.after <= growth.before) return true;
  return size_bytes() + (growth.after - growth.before) <= settings_.quota_bytes;
}

bool StoreState::has_room_in_session(const SessionWrite& write, Growth growth) const {
  // Small answers are allowed even above the quota. The number of sessions limits their total size.
  constexpr std::uint64_t kSmall = 4096;
  growth.before += sessions_.find(write.session)->answer.size() + kSmall;
  return has_room(growth);
}

std::uint64_t StoreState::counted_bytes_of(std::string_view key) const {
  const ItemRef* item = tree_.find(key);
  if (item == nullptr) return 0;
  const bool leased = (*item)->lease() != LeaseId();
  return counted_bytes(key.size(), (*item)->value_size(), leased) +
         (leased && own_lease_of(key) ? Leases::lease_bytes() : 0);
}

std::size_t StoreState::kept_bytes_of(const PutOperation& put) const {
  const ItemRef* kept = put.keeps_value ? tree_.find(put.key) : nullptr;
  return kept != nullptr ? (*kept)->stored_value().size() : 0;
}

std::size_t StoreState::value_bytes_of(const PutOperation& put) const {
  const ItemRef* kept = put.keeps_value ? tree_.find(put.key) : nullptr;
  return kept != nullptr ? (*kept)->value_size() : put.value_size();
}

Growth StoreState::growth_of(const PutOperation& put) const {
  const bool keeps_own_lease = put.keeps_lease && own_lease_of(put.key);
  return {.before = counted_bytes_of(put.key),
          .after = counted_bytes(put.key.size(), value_bytes_of(put), put.lease != LeaseId()) +
                   (keeps_own_lease ? Leases::lease_bytes() : 0)};
}

Growth StoreState::growth_if_new(const Put& put) {
  const bool own = put.ttl != Duration();
  return {.before = 0,
          .after = counted_bytes(put.key.size(), put.value_size(), own || put.lease != LeaseId()) +
                   (own ? Leases::lease_bytes() : 0)};
}

Growth StoreState::growth_of(const Put& put) const {
  return {.before = counted_bytes_of(put.key), .after = growth_if_new(put).after};
}

// Ignores deletes: the space that they free is available only to the next command.
Growth StoreState::growth_of(const std::vector<Operation>& operations) const {
  Growth sum;
  for (const Operation& operation : operations) {
    const auto* put = std::get_if<PutOperation>(&operation);
    if (put == nullptr) continue;
    const Growth growth = growth_of(*put);
    sum.before += growth.before;
    sum.after += growth.after;
  }
  return sum;
}

// --- The digest ---------------------------------------------------------------------------------

namespace {

struct Parts {
  Revision revision;
  Revision compacted;
  std::uint64_t items = 0;
  std::uint64_t history = 0;
  std::uint64_t leases = 0;
  std::uint64_t sessions = 0;
  std::uint64_t settings = 0;
  std::uint64_t access = 0;
  std::uint64_t logins = 0;
  std::uint64_t quotas = 0;
  std::optional<std::uint64_t> compression;
  Revision compaction;
  DigestCheck check;
};

std::uint64_t digest_of(const Parts& parts) {
  std::uint64_t digest = mix64(parts.revision.value());
  digest = mix64(digest ^ parts.compacted.value());
  digest = mix64(digest ^ parts.items);
  digest = mix64(digest ^ parts.history);
  digest = mix64(digest ^ parts.leases);
  digest = mix64(digest ^ parts.sessions);
  digest = mix64(digest ^ parts.settings);
  // While the parts of later feature levels are unused, the digest is the same as at level 1.
  if (parts.access != 0) digest = mix64(digest ^ parts.access);
  if (parts.logins != 0) digest = mix64(digest ^ parts.logins);
  if (parts.quotas != 0) digest = mix64(digest - parts.quotas);
  if (parts.compression) digest = mix64(digest ^ *parts.compression);
  if (parts.compaction != Revision()) digest = mix64(digest + parts.compaction.value());
  digest = mix64(digest ^ parts.check.number);
  return mix64(digest ^ parts.check.digest);
}

}  // namespace

std::uint64_t StoreState::digest() const {
  return digest_of({.revision = revision_,
                    .compacted = history_.compacted(),
                    .items = item_hashes_,
                    .history = history_.digest(),
                    .leases = leases_.table().digest(),
                    .sessions = sessions_.table().digest(),
                    .settings = hash_settings(settings_),
                    .access = access_.digest(),
                    .logins = logins_.table().size() == 0 ? 0 : logins_.table().digest(),
                    .quotas = quotas_.digest(),
                    .compression = settings_.has(Capability::kCompression)
                                       ? std::optional(compression_.digest())
                                       : std::nullopt,
                    .compaction = compaction_,
                    .check = digest_check_});
}

std::uint64_t StoreState::recomputed_digest() const {
  std::uint64_t item_hashes = 0;
  std::uint64_t shares = 0;
  for (Tree::Cursor at = tree_.begin(); at.valid();) {
    ItemGroup items{};
    for (std::size_t i = 0; i < items.size() && at.valid(); ++i, at.next()) {
      items[i] = at.item().get();
      shares += Compression::share_of(*items[i]);
    }
    for (const std::uint64_t hash : hash_items(items)) item_hashes += hash;
  }
  return digest_of({.revision = revision_,
                    .compacted = history_.compacted(),
                    .items = item_hashes,
                    .history = history_.recomputed_digest(),
                    .leases = leases_.table().recomputed_digest(),
                    .sessions = sessions_.table().recomputed_digest(),
                    .settings = hash_settings(settings_),
                    .access = access_.recomputed_digest(),
                    .logins = logins_.table().size() == 0 ? 0 : logins_.table().recomputed_digest(),
                    .quotas = quotas_.recomputed_digest(),
                    .compression = settings_.has(Capability::kCompression)
                                       ? std::optional(compression_.recomputed_digest(shares))
                                       : std::nullopt,
                    .compaction = compaction_,
                    .check = digest_check_});
}

}  // namespace anchor::kv
