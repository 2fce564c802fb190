#include <algorithm>
#include <utility>

#include "sim/model/model.h"

// The model's transactions. The rest of Model is in model.cc.
namespace anchor::sim {
namespace {

template <typename T>
bool is_in_relation(const T& a, kv::CompareOperator how, const T& b) {
  if (how == kv::CompareOperator::kEqual) return a == b;
  if (how == kv::CompareOperator::kNotEqual) return a != b;
  return how == kv::CompareOperator::kLess ? a < b : a > b;
}

bool holds_for(const std::optional<Model::KeyValue>& state, const kv::Compare& compare) {
  using enum kv::CompareTarget;
  if (const auto* bytes = std::get_if<Bytes>(&compare.with)) {
    return state && is_in_relation(state->value.text(), compare.compare, bytes->text());
  }
  const std::uint64_t with = std::get<std::uint64_t>(compare.with);
  if (compare.target == kEtcdLease) {
    const std::int64_t id = state ? kv::etcd_id_of(state->lease) : 0;
    return is_in_relation(id, compare.compare, static_cast<std::int64_t>(with));
  }
  std::uint64_t number = 0;
  if (state) {
    if (compare.target == kVersion) number = state->version;
    if (compare.target == kCreateRevision) number = state->create_revision.value();
    if (compare.target == kModRevision) number = state->mod_revision.value();
    if (compare.target == kLease) number = state->lease.value();
    if (compare.target == kExists) number = 1;
  }
  return is_in_relation(number, compare.compare, with);
}

}  // namespace

bool has_view_or_nesting(const kv::Transaction& transaction) {
  const auto is_one = [](const kv::Operation& operation) {
    return std::holds_alternative<kv::ViewOperation>(operation) ||
           std::holds_alternative<kv::Transaction>(operation);
  };
  return std::ranges::any_of(transaction.success, is_one) ||
         std::ranges::any_of(transaction.failure, is_one);
}

bool is_of_etcd_level(const kv::CommandBody& body) {
  if (const auto* grant = std::get_if<kv::GrantLease>(&body)) return grant->id != kv::LeaseId();
  const auto* transaction = std::get_if<kv::Transaction>(&body);
  if (transaction == nullptr) {
    return std::holds_alternative<kv::Compact>(body) || std::holds_alternative<kv::LogIn>(body);
  }
  bool found = has_view_or_nesting(*transaction);
  for (const kv::Compare& compare : transaction->compare) {
    found |= compare.range || compare.target == kv::CompareTarget::kEtcdLease;
  }
  for (const auto* branch : {&transaction->success, &transaction->failure}) {
    for (const kv::Operation& operation : *branch) {
      const auto* put = std::get_if<kv::PutOperation>(&operation);
      found |= put != nullptr && (put->keeps_value || put->keeps_lease);
    }
  }
  return found;
}

bool Model::holds(const kv::Compare& compare, raft::Index index) const {
  if (!compare.range) return holds_for(find(compare.key, index), compare);
  const KeyValues found = range(*compare.range, index);
  if (found.empty()) return holds_for(std::nullopt, compare);
  return std::ranges::all_of(found,
                             [&](const auto& each) { return holds_for(each.second, compare); });
}

Model::Path Model::path_of(const kv::Transaction& transaction, raft::Index index) const {
  using enum kv::Unmet::Reason;
  Path path;
  const auto fail = [&](kv::Unmet unmet) { path.unmet = path.unmet.value_or(unmet); };
  for (const kv::Compare& compare : transaction.compare) path.succeeded &= holds(compare, index);
  for (kv::Operation operation : path.succeeded ? transaction.success : transaction.failure) {
    if (auto* put = std::get_if<kv::PutOperation>(&operation)) {
      const auto before = find(put->key, index);
      if (!before && (put->keeps_value || put->keeps_lease)) fail({kKeyMissing});
      if (before && put->keeps_value) put->value = before->value;
      if (before && put->keeps_lease) put->lease = before->lease;
    }
    const auto* view = std::get_if<kv::ViewOperation>(&operation);
    if (view != nullptr && view->revision != kv::Revision()) {
      if (view->revision > revision(index)) fail({kFutureRevision});
      if (view->revision < oldest_readable(index)) fail({kCompacted});
    }
    path.operations.push_back(operation);
    const auto* nested = std::get_if<kv::Transaction>(&operation);
    if (nested == nullptr) continue;
    const Path inner = path_of(*nested, index);
    if (inner.unmet) fail(*inner.unmet);
    path.nested.push_back(inner.succeeded);
    path.nested.insert(path.nested.end(), inner.nested.begin(), inner.nested.end());
    path.operations.insert(path.operations.end(), inner.operations.begin(), inner.operations.end());
  }
  return path;
}

kv::CommandResult Model::transact(const kv::Transaction& transaction) {
  if (!is_valid(transaction, settings_.feature_level)) return kv::InvalidCommand{};
  Path path = path_of(transaction, now());
  if (path.unmet) return *path.unmet;
  const std::uint64_t previous = previous_bytes(path.operations);
  if (previous >= kv::kTransactionResultBytes) return kv::ResultTooLarge{};
  for (const kv::Operation& operation : path.operations) {
    const auto* put = std::get_if<kv::PutOperation>(&operation);
    const bool attaches = put != nullptr && put->lease != kv::LeaseId() && !put->keeps_lease;
    if (attaches && !takes_keys(put->lease)) return kv::LeaseUnknown{};
  }
  if (auto exceeded = exceeded_quota(path.operations)) return *std::move(exceeded);
  const auto [before, after] = growth_of_puts(path.operations);
  if (!has_room(before, after)) return kv::OverQuota{states_.back().revision};
  path.room -= previous;
  kv::TransactionDone done{.revision = {}, .succeeded = path.succeeded};
  for (const kv::Operation& operation : path.operations) {
    done.results.push_back(operate(operation, path));
  }
  done.revision = finish();
  return done;
}

kv::CommandResult Model::evaluate(const kv::Transaction& transaction, raft::Index index) const {
  if (!is_valid(transaction, kv::kFeatureLevel)) return kv::InvalidCommand{};
  Path path = path_of(transaction, index);
  if (path.unmet) return *path.unmet;
  kv::TransactionDone done{.revision = revision(index), .succeeded = path.succeeded};
  for (const kv::Operation& operation : path.operations) {
    done.results.push_back(read(operation, path, index));
  }
  return done;
}

kv::OperationResult Model::operate(const kv::Operation& operation, Path& path) {
  if (const auto* put = std::get_if<kv::PutOperation>(&operation)) {
    const kv::ItemRef previous = item(put->key);
    write(put->key, put->value, put->lease, put->keeps_value);
    return kv::PutResult{put->want_previous ? previous : kv::ItemRef()};
  }
  const auto* erase = std::get_if<kv::DeleteOperation>(&operation);
  if (erase == nullptr) return read(operation, path, now());
  kv::DeleteResult result;
  for (const auto& [key, state] : range(erase->range, now())) {
    if (erase->want_previous) result.previous.push_back(as_item(key, state));
  }
  result.deleted = erase_range(erase->range);
  return result;
}

kv::OperationResult Model::read(const kv::Operation& operation, Path& path,
                                raft::Index index) const {
  if (std::holds_alternative<kv::Transaction>(operation)) {
    const bool succeeded = path.nested.front();
    path.nested.erase(path.nested.begin());
    return kv::NestedResult{succeeded};
  }
  if (const auto* view = std::get_if<kv::ViewOperation>(&operation)) {
    const raft::Index at = view->revision == kv::Revision() ? index : index_of(view->revision);
    kv::Tree tree;
    for (const auto& [key, state] : range(view->range, at)) tree.put(as_item(key, state));
    return kv::ViewResult{kv::RangeView(std::move(tree), {}, revision(at))};
  }
  const auto& get = std::get<kv::GetOperation>(operation);
  KeyValues found = range(get.range, index);
  kv::GetResult result{.count = found.size(), .keys_only = get.keys_only};
  if (get.reverse) std::ranges::reverse(found);
  for (const auto& [key, state] : found) {
    result.more = get.limit > 0 && result.items.size() == get.limit;
    if (result.more) break;
    KeyValue shown = state;
    if (get.keys_only) shown.value = Bytes();
    path.room -= std::min(path.room, written_bytes(key.size(), shown.value.size()));
    result.more = path.room == 0;
    if (result.more) break;
    result.items.push_back(as_item(key, shown));
  }
  return result;
}

}  // namespace anchor::sim
