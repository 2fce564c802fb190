#include <algorithm>
#include <optional>
#include <utility>

#include "core/kv/item_codec.h"
#include "core/kv/store.h"
#include "core/kv/transaction_run.h"
#include "core/kv/writing.h"

// The part of Store that changes keys and runs transactions. The other commands are in store.cc.
namespace anchor::kv {

// --- Writing ------------------------------------------------------------------------------------

ItemRef Store::Writing::put(std::string_view key, ByteView value, LeaseId lease) {
  ItemRef item;
  const auto create = [&](const Item* current) {
    item = Item::create(
        key, value,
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

ItemRef Store::Writing::erase(std::string_view key) {
  ItemRef previous = store_.tree_.erase(key);
  if (!previous) return previous;
  record(previous, {});
  ++erased_keys_;
  return previous;
}

// A later slice finds only the keys that are left, so it starts at the beginning again.
bool Store::Writing::erase_range(const KeyRange& range, Work& work,
                                 std::vector<ItemRef>* previous) {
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

bool Store::Writing::end_lease(LeaseId id, Work& work) {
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

void Store::Writing::record(ItemRef before, ItemRef after) {
  store_.item_hashes_ += (after ? after->hash() : 0) - (before ? before->hash() : 0);
  store_.item_bytes_ += (after ? item_bytes(*after) : 0) - (before ? item_bytes(*before) : 0);
  store_.leases_.move_key((after ? after : before)->key(), before ? before->lease() : LeaseId(),
                          after ? after->lease() : LeaseId());
  store_.history_.append({revision_, std::move(before), std::move(after)});
  changed_ = true;
}

Revision Store::Writing::finish() {
  if (changed_) {
    store_.revision_ = revision_;
    store_.history_.end_revision(store_.tree_, store_.settings_.history_bytes);
    store_.limit_history();
  }
  return store_.revision_;
}

// --- Transactions -------------------------------------------------------------------------------

namespace {

// Returns the space that is left beside the wanted previous values; nullopt if these do not fit.
// They are known before the transaction runs. Keys of overlapping deletes count more than once.
std::optional<ResultRoom> room_beside_previous(const Store& store,
                                               const std::vector<Operation>& operations) {
  ResultRoom room;
  for (const Operation& operation : operations) {
    if (const auto* put = std::get_if<PutOperation>(&operation)) {
      const ItemRef item = put->want_previous ? store.find(put->key) : ItemRef();
      if (item && !room.take(*item)) return std::nullopt;
    } else if (const auto* erase = std::get_if<DeleteOperation>(&operation)) {
      if (!erase->want_previous) continue;
      const RangeView all = store.view(erase->range);
      for (RangeView::Reader reader(all); reader.peek();) {
        if (!room.take(*reader.next())) return std::nullopt;
      }
    }
  }
  return room;
}

// Returns the maximum size of a get's result: the items in the store and those that the operations
// put. Ignores the get's limit if the operations delete items, because the get may then reach
// further.
std::uint64_t most_of_get(const Store& store, const std::vector<Operation>& operations,
                          const GetOperation& wanted) {
  const bool limited =
      wanted.limit > 0 && std::ranges::none_of(operations, [](const Operation& operation) {
        return std::holds_alternative<DeleteOperation>(operation);
      });
  ResultRoom room;
  const RangeView all = store.view(wanted.range);
  std::uint64_t items = 0;
  for (RangeView::Reader reader(all, wanted.reverse); reader.peek(); ++items) {
    if (limited && items == wanted.limit) break;
    if (!room.take(*reader.next(), wanted.keys_only)) break;
  }
  std::uint64_t bytes = room.taken();
  for (const Operation& operation : operations) {
    const auto* put = std::get_if<PutOperation>(&operation);
    if (put == nullptr || !wanted.range.contains(put->key)) continue;
    bytes += written_bytes(put->key.size(), wanted.keys_only ? 0 : put->value.size());
  }
  return bytes;
}

// Returns the bytes stored for a key and for its attachment to a lease.
std::uint64_t stored_bytes(std::size_t key, std::size_t value, bool leased) {
  return item_bytes(key, value) + (leased ? Leases::key_bytes(key) : 0);
}

}  // namespace

// Returns whether the key has a lease that was granted for it alone. That lease ends with the key.
bool Store::has_own_lease(std::string_view key) const {
  const ItemRef* item = tree_.find(key);
  if (item == nullptr) return false;
  const auto lease = leases_.find((*item)->lease());
  return lease && lease->of_key;
}

std::uint64_t Store::stored_bytes_of(std::string_view key) const {
  const ItemRef* item = tree_.find(key);
  if (item == nullptr) return 0;
  const bool leased = (*item)->lease() != LeaseId();
  return stored_bytes(key.size(), (*item)->value().size(), leased) +
         (leased && has_own_lease(key) ? Leases::lease_bytes() : 0);
}

Store::Growth Store::growth_of(const PutOperation& put) const {
  const bool keeps_own_lease = put.keeps_lease && has_own_lease(put.key);
  return {.before = stored_bytes_of(put.key),
          .after = stored_bytes(put.key.size(), put.value.size(), put.lease != LeaseId()) +
                   (keeps_own_lease ? Leases::lease_bytes() : 0)};
}

Store::Growth Store::growth_if_new(const Put& put) {
  const bool own = put.ttl != Duration();
  return {.before = 0,
          .after = stored_bytes(put.key.size(), put.value.size(), own || put.lease != LeaseId()) +
                   (own ? Leases::lease_bytes() : 0)};
}

Store::Growth Store::growth_of(const Put& put) const {
  return {.before = stored_bytes_of(put.key), .after = growth_if_new(put).after};
}

// Ignores deletes: the space that they free is available only to the next command.
Store::Growth Store::growth_of(const std::vector<Operation>& operations) const {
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

Store::Growth Store::growth_in_session(const std::vector<Operation>& operations,
                                       std::uint64_t previous_bytes) const {
  Growth sum = growth_of(operations);
  std::uint64_t returned = previous_bytes;
  for (const Operation& operation : operations) {
    const auto* wanted = std::get_if<GetOperation>(&operation);
    if (wanted != nullptr && returned < kTransactionResultBytes) {
      returned += most_of_get(*this, operations, *wanted);
    }
    const auto* erase = std::get_if<DeleteOperation>(&operation);
    if (erase == nullptr || !erase->want_previous) continue;
    const RangeView all = view(erase->range);
    // The deleted items move into the answer, where they take up a little more than in the store.
    for (RangeView::Reader reader(all); reader.peek();) sum.before += written_bytes(*reader.next());
  }
  sum.after += std::min<std::uint64_t>(returned, kTransactionResultBytes);
  return sum;
}

// --- Running a transaction ---------------------------------------------------------------------

std::optional<CommandResult> Store::TransactionRun::advance(Work& work) {
  if (!std::exchange(begun_, true) &&
      !fault_in(transaction_, store_.settings().has(Capability::kExtendedCommands),
                store_.settings().has(Capability::kLongTransactions))
           .empty()) {
    return InvalidCommand{};
  }
  if (!room_) {
    if (!plan_.decide(work)) return std::nullopt;
    if (auto refusal = admit()) return refusal;
  }
  for (; next_ < plan_.operations.size(); ++next_) {
    if (work.exhausted() || !run_next(work)) return std::nullopt;
  }
  plan_.done.revision = writing_.finish();
  return std::move(plan_.done);
}

std::optional<CommandResult> Store::TransactionRun::admit() {
  const std::vector<Operation>& operations = plan_.operations;
  if (plan_.unmet) return *plan_.unmet;
  room_ = room_beside_previous(store_, operations);
  if (!room_) return ResultTooLarge{};
  if (session_ && !store_.has_room_in_session(
                      *session_, store_.growth_in_session(operations, room_->taken()))) {
    return OverQuota{store_.revision_};
  }
  const auto without_lease = [&](const Operation& operation) {
    const auto* put = std::get_if<PutOperation>(&operation);
    return put != nullptr && put->lease != LeaseId() && !put->keeps_lease &&
           !store_.takes_keys(put->lease);
  };
  if (std::ranges::any_of(operations, without_lease)) return LeaseUnknown{};
  if (!store_.has_room(store_.growth_of(operations))) return OverQuota{store_.revision_};
  return std::nullopt;
}

bool Store::TransactionRun::run_next(Work& work) {
  const Operation& operation = plan_.operations[next_];
  OperationResult& result = plan_.done.results[next_];
  if (const auto* put = std::get_if<PutOperation>(&operation)) {
    ItemRef previous = writing_.put(put->key, put->value.view(), put->lease);
    result = PutResult{put->want_previous ? std::move(previous) : ItemRef()};
  } else if (const auto* erase = std::get_if<DeleteOperation>(&operation)) {
    if (!std::holds_alternative<DeleteResult>(result)) result = DeleteResult();
    auto& [deleted, previous] = std::get<DeleteResult>(result);
    const std::uint64_t before = writing_.erased_keys();
    const bool complete =
        writing_.erase_range(erase->range, work, erase->want_previous ? &previous : nullptr);
    deleted += writing_.erased_keys() - before;
    return complete;
  } else {
    plan_.read(next_, *room_, work);
  }
  return true;
}

CommandResult Store::transact(const Transaction& transaction,
                              const std::optional<SessionWrite>& session) {
  Work work = Work::unlimited();
  return *TransactionRun(*this, transaction, session).advance(work);
}

std::optional<CommandResult> Store::refuse_to_evaluate(const Transaction& transaction,
                                                       const Caller& caller) const {
  if (!fault_in(transaction, true, true).empty()) return InvalidCommand{};
  if (auto denied = check_rights(transaction, caller)) return *std::move(denied);
  return std::nullopt;
}

// The size of the result limits the work of the gets, so they run in one slice.
std::optional<CommandResult> Store::evaluate_slice(TransactionPlan& plan, Work& work) const {
  if (!plan.decide(work)) return std::nullopt;
  if (plan.unmet) return *plan.unmet;
  ResultRoom room;
  for (std::size_t at = 0; at < plan.operations.size(); ++at) plan.read(at, room, work);
  plan.done.revision = revision_;
  return std::move(plan.done);
}

CommandResult Store::evaluate(const Transaction& transaction, const Caller& caller) const {
  if (auto refusal = refuse_to_evaluate(transaction, caller)) return *std::move(refusal);
  TransactionPlan plan(*this, transaction);
  Work work = Work::unlimited();
  return *evaluate_slice(plan, work);
}

}  // namespace anchor::kv
