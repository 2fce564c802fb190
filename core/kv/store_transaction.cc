#include <algorithm>
#include <optional>
#include <utility>

#include "core/kv/item_codec.h"
#include "core/kv/store.h"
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
  if (previous) record(previous, {});
  return previous;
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

template <typename T>
bool compares(const T& a, CompareOperator how, const T& b) {
  switch (how) {
    case CompareOperator::kEqual:
      return a == b;
    case CompareOperator::kNotEqual:
      return a != b;
    case CompareOperator::kLess:
      return a < b;
    case CompareOperator::kGreater:
      return a > b;
  }
  return false;
}

std::uint64_t number_of(const ItemRef* item, CompareTarget target) {
  if (item == nullptr) return 0;
  switch (target) {
    case CompareTarget::kVersion:
      return (*item)->version();
    case CompareTarget::kCreateRevision:
      return (*item)->create_revision().value();
    case CompareTarget::kModRevision:
      return (*item)->mod_revision().value();
    case CompareTarget::kLease:
    case CompareTarget::kEtcdLease:
      return (*item)->lease().value();
    case CompareTarget::kExists:
      return 1;
    case CompareTarget::kValue:
      break;
  }
  return 0;
}

// The space that is left for a transaction's results.
class Room {
 public:
  // Returns false if the item does not fit. Then no later item fits either.
  bool take(const Item& item, bool key_only = false) {
    const std::uint64_t bytes =
        written_bytes(item.key().size(), key_only ? 0 : item.value().size());
    left_ = bytes > left_ ? 0 : left_ - bytes;
    return left_ > 0;
  }
  std::uint64_t taken() const { return kTransactionResultBytes - left_; }

 private:
  std::uint64_t left_ = kTransactionResultBytes;
};

// Returns the space that is left beside the wanted previous values; nullopt if these do not fit.
// They are known before the transaction runs. Keys of overlapping deletes count more than once.
std::optional<Room> room_beside_previous(const Store& store,
                                         const std::vector<Operation>& operations) {
  Room room;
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

GetResult get(const RangeView& view, const GetOperation& wanted, Room& room) {
  GetResult result{.count = view.count(), .keys_only = wanted.keys_only};
  RangeView::Reader reader(view, wanted.reverse);
  while (reader.peek()) {
    ItemRef item = reader.next();
    result.more = (wanted.limit > 0 && result.items.size() == wanted.limit) ||
                  !room.take(*item, wanted.keys_only);
    if (result.more) break;
    if (wanted.keys_only) item = Item::create(item->key(), {}, item->fields());
    result.items.push_back(std::move(item));
  }
  return result;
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
  Room room;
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

bool holds_for(const ItemRef* item, const Compare& compare) {
  if (const auto* bytes = std::get_if<Bytes>(&compare.with)) {
    return item != nullptr && compares(as_text((*item)->value()), compare.compare, bytes->text());
  }
  const std::uint64_t number = number_of(item, compare.target);
  const std::uint64_t with = std::get<std::uint64_t>(compare.with);
  if (compare.target != CompareTarget::kEtcdLease) return compares(number, compare.compare, with);
  return compares(etcd_id_of(LeaseId(number)), compare.compare, static_cast<std::int64_t>(with));
}

bool holds(const Store& store, const Compare& compare) {
  if (!compare.range) return holds_for(store.tree().find(compare.key), compare);
  const RangeView all = store.view(*compare.range);
  RangeView::Reader reader(all);
  if (!reader.peek()) return holds_for(nullptr, compare);
  while (reader.peek()) {
    if (!holds_for(&reader.next(), compare)) return false;
  }
  return true;
}

// What a transaction will do, decided before it changes anything.
class Plan {
 public:
  Plan(const Store& store, const Transaction& transaction) : store_(store) {
    done.succeeded = add(transaction);
  }

  // The operations to run, in order. Puts have the value and the lease that they keep, and a nested
  // transaction is an empty one that is followed by its operations.
  std::vector<Operation> operations;
  // Has one result for each operation. Those of nested transactions and of past views are final.
  TransactionDone done;
  std::optional<Unmet> unmet;

  // Fills in the result of an operation that only reads. Call when those before it have run.
  void read(std::size_t at, Room& room) {
    if (const auto* wanted = std::get_if<GetOperation>(&operations[at])) {
      done.results[at] = get(store_.view(wanted->range), *wanted, room);
    }
    const auto* view = std::get_if<ViewOperation>(&operations[at]);
    if (view != nullptr && view->revision == Revision()) {
      done.results[at] = ViewResult{store_.view(view->range)};
    }
  }

 private:
  // Returns whether the comparisons hold.
  bool add(const Transaction& transaction) {
    const bool succeeded = std::ranges::all_of(
        transaction.compare, [&](const Compare& compare) { return holds(store_, compare); });
    for (const Operation& operation : succeeded ? transaction.success : transaction.failure) {
      const std::size_t at = operations.size();
      const auto* nested = std::get_if<Transaction>(&operation);
      operations.push_back(nested != nullptr ? Operation(Transaction()) : operation);
      done.results.emplace_back();
      if (nested != nullptr) {
        const bool nested_succeeded = add(*nested);
        done.results[at] = NestedResult{nested_succeeded};
      } else if (auto* put = std::get_if<PutOperation>(&operations[at])) {
        complete(*put);
      } else if (const auto* view = std::get_if<ViewOperation>(&operation)) {
        if (view->revision != Revision()) view_past(*view, done.results[at]);
      }
    }
    return succeeded;
  }

  void complete(PutOperation& put) {
    if (!put.keeps_value && !put.keeps_lease) return;
    const ItemRef item = store_.find(put.key);
    if (!item) return fail(Unmet::Reason::kKeyMissing);
    if (put.keeps_value) put.value = Bytes::copy_of(item->value());
    if (put.keeps_lease) put.lease = item->lease();
  }

  void view_past(const ViewOperation& wanted, OperationResult& result) {
    if (wanted.revision > store_.revision()) return fail(Unmet::Reason::kFutureRevision);
    auto view = store_.view(wanted.range, wanted.revision);
    if (!view) return fail(Unmet::Reason::kCompacted);
    result = ViewResult{*std::move(view)};
  }

  void fail(Unmet::Reason reason) {
    if (!unmet) unmet = Unmet{reason};
  }

  const Store& store_;
};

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

Store::Growth Store::growth_in_session(const Transaction& transaction) const {
  if (!fault_in(transaction, has_etcd_level()).empty()) return {};  // it will be refused
  const Plan plan(*this, transaction);
  const std::vector<Operation>& operations = plan.operations;
  const std::optional<Room> beside = room_beside_previous(*this, operations);
  if (plan.unmet || !beside) return {};  // it will be refused
  Growth sum = growth_of(operations);
  std::uint64_t returned = beside->taken();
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

CommandResult Store::transact(const Transaction& transaction) {
  if (!fault_in(transaction, has_etcd_level()).empty()) return InvalidCommand{};
  Plan plan(*this, transaction);
  if (plan.unmet) return *plan.unmet;
  std::optional<Room> room = room_beside_previous(*this, plan.operations);
  if (!room) return ResultTooLarge{};
  const auto without_lease = [&](const Operation& operation) {
    const auto* put = std::get_if<PutOperation>(&operation);
    return put != nullptr && put->lease != LeaseId() && !put->keeps_lease &&
           !takes_keys(put->lease);
  };
  if (std::ranges::any_of(plan.operations, without_lease)) return LeaseUnknown{};
  if (!has_room(growth_of(plan.operations))) return OverQuota{revision_};

  Writing writing(*this);
  for (std::size_t at = 0; at < plan.operations.size(); ++at) {
    if (const auto* put = std::get_if<PutOperation>(&plan.operations[at])) {
      ItemRef previous = writing.put(put->key, put->value.view(), put->lease);
      plan.done.results[at] = PutResult{put->want_previous ? std::move(previous) : ItemRef()};
    } else if (const auto* erase = std::get_if<DeleteOperation>(&plan.operations[at])) {
      DeleteResult result;
      result.deleted = writing.erase_range(erase->range, [&](ItemRef previous) {
        if (erase->want_previous) result.previous.push_back(std::move(previous));
      });
      plan.done.results[at] = std::move(result);
    } else {
      plan.read(at, *room);
    }
  }
  plan.done.revision = writing.finish();
  return std::move(plan.done);
}

CommandResult Store::evaluate(const Transaction& transaction, const Caller& caller) const {
  if (!fault_in(transaction, true).empty()) return InvalidCommand{};
  if (auto denied = check_rights(transaction, caller)) return *std::move(denied);
  Plan plan(*this, transaction);
  if (plan.unmet) return *plan.unmet;
  Room room;
  for (std::size_t at = 0; at < plan.operations.size(); ++at) plan.read(at, room);
  plan.done.revision = revision_;
  return std::move(plan.done);
}

}  // namespace anchor::kv
