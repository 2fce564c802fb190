#include "core/kv/store/transaction_run.h"

#include <algorithm>
#include <utility>

#include "core/kv/store/quota_checks.h"
#include "core/kv/types/item_codec.h"

namespace anchor::kv {
namespace {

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

bool number_holds(const ItemRef* item, const Compare& compare) {
  const std::uint64_t number = number_of(item, compare.target);
  const std::uint64_t with = std::get<std::uint64_t>(compare.with);
  if (compare.target != CompareTarget::kEtcdLease) return compares(number, compare.compare, with);
  return compares(etcd_id_of(LeaseId(number)), compare.compare, static_cast<std::int64_t>(with));
}

GetResult get(const RangeView& view, const GetOperation& wanted, ResultRoom& room) {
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

// Returns the work of comparing one key of a range. Long values take longer.
std::uint64_t work_per_key(const Compare& compare) {
  constexpr std::size_t kBytesPerUnit = 256;
  const auto* value = std::get_if<Bytes>(&compare.with);
  return 1 + (value == nullptr ? 0 : value->size() / kBytesPerUnit);
}

std::uint64_t work_of_view(const StoreState& store, const ViewOperation& view) {
  return Work::kPerReadItem * store.changes_to_read(view.revision);
}

// Counts the keys that the store has before the transaction. Its own puts add only a few.
struct OperationWork {
  const StoreState& store;

  std::uint64_t keys_in(const KeyRange& range) const {
    return range.is_one_key() ? 0 : store.count(range);
  }
  std::uint64_t operator()(const PutOperation& put) const {
    return store.kept_bytes_of(put) / Work::kCopiedBytes;
  }
  std::uint64_t operator()(const DeleteOperation& erase) const {
    return Work::kPerErasedKey * keys_in(erase.range);
  }
  std::uint64_t operator()(const GetOperation& wanted) const {
    constexpr std::uint64_t kMostItems = kTransactionResultBytes / written_bytes(1, 0);
    const std::uint64_t limit = wanted.limit > 0 ? wanted.limit : kMostItems;
    return Work::kPerReadItem * std::min({keys_in(wanted.range), limit, kMostItems});
  }
  std::uint64_t operator()(const ViewOperation& view) const { return work_of_view(store, view); }
  std::uint64_t operator()(const Transaction& nested) const {
    return TransactionPlan::work_of(store, nested);
  }
};

}  // namespace

bool ResultRoom::take(const Item& item, bool key_only) {
  const std::uint64_t bytes = written_bytes(item.key().size(), key_only ? 0 : item.value_size());
  left_ = bytes > left_ ? 0 : left_ - bytes;
  return left_ > 0;
}

std::uint64_t TransactionPlan::work_of(const StoreState& store, const Transaction& transaction) {
  const auto of_list = [&](const std::vector<Operation>& list) {
    std::uint64_t sum = 0;
    for (const Operation& operation : list) sum += std::visit(OperationWork{store}, operation);
    return sum;
  };
  std::uint64_t work = std::max(of_list(transaction.success), of_list(transaction.failure));
  for (const Compare& compare : transaction.compare) {
    if (compare.range) work += work_per_key(compare) * store.count(*compare.range);
    work += expansion_of(store, compare);
  }
  return work;
}

std::uint64_t TransactionPlan::expansion_of(const StoreState& store, const Compare& compare) {
  const auto* bytes = std::get_if<Bytes>(&compare.with);
  if (bytes == nullptr || store.compression().saved_bytes() == 0) return 0;
  if (!compare.range) return expansion_for(store.tree().find(compare.key), compare);
  const std::uint64_t each = compare.orders_values() ? kLargeValueBytes : bytes->size();
  return std::min(each * store.count(*compare.range), store.size_bytes()) / Work::kExpandedBytes;
}

bool TransactionPlan::decide(Work& work) {
  while (level_.chosen != nullptr || choose_list(work)) {
    if (level_.added < level_.chosen->size()) {
      if (work.exhausted()) return false;
      add((*level_.chosen)[level_.added++], work);
    } else if (enclosing_.empty()) {
      return true;
    } else {
      level_ = enclosing_.back();
      enclosing_.pop_back();
    }
  }
  return false;
}

bool TransactionPlan::choose_list(Work& work) {
  const Transaction& transaction = *level_.transaction;
  bool succeeded = true;
  for (; succeeded && level_.compared < transaction.compare.size(); ++level_.compared) {
    const std::optional<bool> held = holds(transaction.compare[level_.compared], work);
    if (!held) return false;
    succeeded = *held;
  }
  level_.chosen = succeeded ? &transaction.success : &transaction.failure;
  if (enclosing_.empty()) {
    done.succeeded = succeeded;
  } else {
    done.results.back() = NestedResult{succeeded};
  }
  return true;
}

std::optional<bool> TransactionPlan::holds(const Compare& compare, Work& work) {
  if (!compare.range) {
    const ItemRef* item = store_.tree().find(compare.key);
    if (work.exhausted() && expansion_for(item, compare) > 0) return std::nullopt;
    return holds_for(item, compare, work);
  }
  const std::optional<std::string> from = std::exchange(scan_from_, std::nullopt);
  const RangeView rest = store_.view({from.value_or(compare.range->start), compare.range->end});
  RangeView::Reader reader(rest);
  if (!reader.peek()) return holds_for(nullptr, compare, work);
  const std::uint64_t per_key = work_per_key(compare);
  while (reader.peek() && !work.exhausted()) {
    work.spend(per_key);
    if (!holds_for(&reader.next(), compare, work)) return false;
  }
  if (!reader.peek()) return true;
  scan_from_ = reader.peek()->key();
  return std::nullopt;
}

bool TransactionPlan::holds_for(const ItemRef* item, const Compare& compare, Work& work) {
  if (!std::holds_alternative<Bytes>(compare.with)) return number_holds(item, compare);
  return item != nullptr && values_.may_hold(*item, compare, work);
}

void TransactionPlan::add(const Operation& operation, Work& work) {
  const auto* nested = std::get_if<Transaction>(&operation);
  operations.push_back(nested != nullptr ? Operation(Transaction()) : operation);
  done.results.emplace_back();
  if (nested != nullptr) {
    enclosing_.push_back(std::exchange(level_, {nested}));
  } else if (auto* put = std::get_if<PutOperation>(&operations.back())) {
    complete(*put);
  } else if (const auto* view = std::get_if<ViewOperation>(&operation)) {
    if (view->revision == Revision()) return;
    view_past(*view, done.results.back());
    work.spend(work_of_view(store_, *view));
  }
}

void TransactionPlan::complete(PutOperation& put) {
  if (!put.keeps_value && !put.keeps_lease) return;
  const ItemRef item = store_.find(put.key);
  if (!item) return fail(Unmet::Reason::kKeyMissing);
  if (put.keeps_lease) put.lease = item->lease();
}

void TransactionPlan::view_past(const ViewOperation& wanted, OperationResult& result) {
  if (wanted.revision > store_.revision()) return fail(Unmet::Reason::kFutureRevision);
  auto view = store_.view(wanted.range, wanted.revision);
  if (!view) return fail(Unmet::Reason::kCompacted);
  result = ViewResult{*std::move(view)};
}

void TransactionPlan::fail(Unmet::Reason reason) {
  if (!unmet) unmet = Unmet{reason};
}

void TransactionPlan::read(std::size_t at, ResultRoom& room, Work& work) {
  if (const auto* wanted = std::get_if<GetOperation>(&operations[at])) {
    GetResult result = get(store_.view(wanted->range), *wanted, room);
    work.spend(Work::kPerReadItem * result.items.size());
    done.results[at] = std::move(result);
  }
  const auto* view = std::get_if<ViewOperation>(&operations[at]);
  if (view != nullptr && view->revision == Revision()) {
    done.results[at] = ViewResult{store_.view(view->range)};
  }
}

// The size of the result limits the work of the gets, so they run in one slice.
std::optional<CommandResult> TransactionPlan::evaluate(Work& work) {
  if (!decide(work)) return std::nullopt;
  if (unmet) return *unmet;
  ResultRoom room;
  for (std::size_t at = 0; at < operations.size(); ++at) read(at, room, work);
  done.revision = store_.revision();
  return std::move(done);
}

// --- Running a transaction ----------------------------------------------------------------------

namespace {

// Returns the space that is left beside the wanted previous values; nullopt if these do not fit.
// They are known before the transaction runs. Keys of overlapping deletes count more than once.
std::optional<ResultRoom> room_beside_previous(const StoreState& store,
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
std::uint64_t most_of_get(const StoreState& store, const std::vector<Operation>& operations,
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
    bytes += written_bytes(put->key.size(), wanted.keys_only ? 0 : store.value_bytes_of(*put));
  }
  return bytes;
}

// Includes the answer, which the session keeps.
Growth growth_in_session(const StoreState& store, const std::vector<Operation>& operations,
                         std::uint64_t previous_bytes) {
  Growth sum = store.growth_of(operations);
  std::uint64_t returned = previous_bytes;
  for (const Operation& operation : operations) {
    const auto* wanted = std::get_if<GetOperation>(&operation);
    if (wanted != nullptr && returned < kTransactionResultBytes) {
      returned += most_of_get(store, operations, *wanted);
    }
    const auto* erase = std::get_if<DeleteOperation>(&operation);
    if (erase == nullptr || !erase->want_previous) continue;
    const RangeView all = store.view(erase->range);
    // The deleted items move into the answer, where they take up a little more than in the store.
    for (RangeView::Reader reader(all); reader.peek();) sum.before += written_bytes(*reader.next());
  }
  sum.after += std::min<std::uint64_t>(returned, kTransactionResultBytes);
  return sum;
}

}  // namespace

std::optional<CommandResult> TransactionRun::advance(Work& work) {
  if (!std::exchange(begun_, true) &&
      !fault_in(transaction_, store_.settings().feature_level).empty()) {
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

std::optional<CommandResult> TransactionRun::admit() {
  const std::vector<Operation>& operations = plan_.operations;
  if (plan_.unmet) return *plan_.unmet;
  room_ = room_beside_previous(store_, operations);
  if (!room_) return ResultTooLarge{};
  if (session_ && !store_.has_room_in_session(
                      *session_, growth_in_session(store_, operations, room_->taken()))) {
    return OverQuota{store_.revision()};
  }
  const auto without_lease = [&](const Operation& operation) {
    const auto* put = std::get_if<PutOperation>(&operation);
    return put != nullptr && put->lease != LeaseId() && !put->keeps_lease &&
           !store_.takes_keys(put->lease);
  };
  if (std::ranges::any_of(operations, without_lease)) return LeaseUnknown{};
  if (auto exceeded = exceeded_quota(store_, operations)) return *std::move(exceeded);
  if (!store_.has_room(store_.growth_of(operations))) return OverQuota{store_.revision()};
  return std::nullopt;
}

bool TransactionRun::run_next(Work& work) {
  const Operation& operation = plan_.operations[next_];
  OperationResult& result = plan_.done.results[next_];
  if (const auto* put = std::get_if<PutOperation>(&operation)) {
    // No earlier operation has changed the key.
    const ItemRef kept = put->keeps_value ? store_.find(put->key) : ItemRef();
    if (kept) work.spend(kept->stored_value().size() / Work::kCopiedBytes);
    ItemRef previous =
        writing_.put(put->key, kept ? kept->stored() : store_.value_of(*put), put->lease);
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

}  // namespace anchor::kv
