#include "core/kv/store/cost.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "core/kv/store/transaction_run.h"

namespace anchor::kv {
namespace {

// Counts the elements of both lists. Each function returns the bytes that are copied.
struct CostCounter {
  const Store& store;
  Cost cost{};
  std::uint64_t viewed_keys = 0;
  std::uint64_t expansion = 0;

  std::uint64_t operator()(const PutOperation& put) {
    ++cost.puts;
    if (!put.keeps_value) return 0;
    ++cost.kept_values;
    return store.kept_bytes_of(put);
  }
  std::uint64_t operator()(const ViewOperation& view) {
    if (!view.range.is_one_key()) {
      viewed_keys += store.count(view.range);
      // The range may have had more keys then.
      if (view.revision != Revision()) viewed_keys += store.history().changes_after(view.revision);
    }
    if (!view.range.is_one_key() || view.revision != Revision()) ++cost.scans;
    return 0;
  }
  std::uint64_t operator()(const auto& get_or_delete) {
    if (!get_or_delete.range.is_one_key()) ++cost.scans;
    return 0;
  }
  std::uint64_t operator()(const Transaction& transaction) {
    cost.work += Work::kPerElement * transaction.compare.size();
    for (const Compare& compare : transaction.compare) {
      cost.scans += compare.range ? 1 : 0;
      if (!compare.range) expansion += TransactionPlan::expansion_of(store, compare);
      if (compare.orders_values() && !store.compression().held().empty()) ++cost.ordered_values;
    }
    const std::uint64_t success = of_list(transaction.success);
    return std::max(success, of_list(transaction.failure));
  }
  std::uint64_t of_list(const std::vector<Operation>& list) {
    cost.work += Work::kPerElement * list.size();
    std::uint64_t copied = 0;
    for (const Operation& operation : list) copied += std::visit(*this, operation);
    return copied;
  }
};

}  // namespace

Cost cost_of(const Store& store, const Transaction& transaction) {
  CostCounter counter{store};
  Cost& cost = counter.cost;
  cost.copied_bytes = counter(transaction);
  cost.work += Work::kPerReadItem * std::min(counter.viewed_keys, Work::kViewedKeysMost);
  // Expanding the values of single keys is like a scan only if they are large.
  constexpr std::uint64_t kLittleExpansion = 4096;
  if (counter.expansion > kLittleExpansion) ++cost.scans;
  if (cost.depends_on_state()) cost.work += store.work_of(transaction);
  return cost;
}

Cost cost_of(const Store& store, const CommandBody& body, std::size_t size_bytes) {
  // The server that has compressed the values had work for their plain size, and so have watches.
  std::uint64_t saved_bytes = 0;
  for_each_put(body, [&](const auto& put) { saved_bytes += put.value_size() - put.value.size(); });
  Cost least = Cost::of_one_key(size_bytes + saved_bytes);
  least.saved_bytes = saved_bytes;
  if (const auto* transaction = std::get_if<Transaction>(&body)) {
    Cost cost = cost_of(store, *transaction);
    cost.work += least.work;
    cost.saved_bytes = saved_bytes;
    return cost;
  }
  if (!std::holds_alternative<DeleteRange>(body) && !std::holds_alternative<RevokeLease>(body) &&
      !std::holds_alternative<RevokeLeasesOf>(body) &&
      !std::holds_alternative<SetPrefixQuota>(body))
    return least;
  return {.work = least.work + store.work_of(body), .scans = 1};
}

Cost cost_of(const Store& store, const Bytes& command) {
  if (store.compression().held().empty() && writes_one_key(command))
    return Cost::of_one_key(command.size());
  const auto decoded = decode_command(command);
  return decoded ? cost_of(store, decoded->body, command.size()) : Cost::of_one_key(command.size());
}

}  // namespace anchor::kv
