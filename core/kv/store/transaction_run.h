#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/kv/store/store_state.h"
#include "core/kv/store/value_comparisons.h"

namespace anchor::kv {

// The space that is left for a transaction's results.
class ResultRoom {
 public:
  // Returns false if the item does not fit. Then no later item fits either.
  bool take(const Item& item, bool key_only = false);
  std::uint64_t taken() const { return kTransactionResultBytes - left_; }

 private:
  std::uint64_t left_ = kTransactionResultBytes;
};

// What a transaction will do, decided before it changes anything.
class TransactionPlan {
 public:
  // Both must outlive the plan. The store must not change until decide() has returned true.
  TransactionPlan(const StoreState& store, const Transaction& transaction)
      : store_(store), level_{&transaction}, values_(transaction) {}

  // Returns an upper bound for the work of running the transaction on this store. What the size of
  // the transaction limits counts as no work.
  static std::uint64_t work_of(const StoreState& store, const Transaction& transaction);

  // Returns an upper bound for the part of that work which expands values for one comparison.
  static std::uint64_t expansion_of(const StoreState& store, const Compare& compare);

  // Evaluates comparisons and collects operations. Returns false if the work is exhausted first;
  // the next call continues. The fields below are complete when it has returned true.
  bool decide(Work& work);
  // Fills in the result of an operation that only reads. Call when those before it have run.
  void read(std::size_t at, ResultRoom& room, Work& work);
  // Does both for a transaction that only reads. Returns nullopt where decide() returns false.
  std::optional<CommandResult> evaluate(Work& work);

  // The operations to run, in order. Puts have the lease that they keep, and a nested
  // transaction is an empty one that is followed by its operations.
  std::vector<Operation> operations;
  // Has one result for each operation. Those of nested transactions and of past views are final.
  TransactionDone done;
  std::optional<Unmet> unmet;

 private:
  // The progress in the transaction, or in a nested one.
  struct Level {
    const Transaction* transaction = nullptr;
    std::size_t compared = 0;
    const std::vector<Operation>* chosen = nullptr;  // null until the comparisons are evaluated
    std::size_t added = 0;
  };

  // These return false or nullopt if the work is exhausted first.
  bool choose_list(Work& work);
  std::optional<bool> holds(const Compare& compare, Work& work);
  bool holds_for(const ItemRef* item, const Compare& compare, Work& work);

  void add(const Operation& operation, Work& work);
  void complete(PutOperation& put);
  void view_past(const ViewOperation& wanted, OperationResult& result);
  void fail(Unmet::Reason reason);

  const StoreState& store_;
  Level level_;
  std::vector<Level> enclosing_;
  ValueComparisons values_;
  // The next key of an unfinished comparison of a range.
  std::optional<std::string> scan_from_;
};

// A transaction that is being applied, in one slice or in several.
class TransactionRun {
 public:
  // All arguments must outlive this object. Nothing else may change the store meanwhile.
  TransactionRun(StoreState& store, const Transaction& transaction,
                 const std::optional<SessionWrite>& session)
      : store_(store),
        transaction_(transaction),
        session_(session),
        plan_(store, transaction),
        writing_(store) {}

  // Returns nullopt if the work is exhausted first; the next call continues. Does not record the
  // result in the session.
  std::optional<CommandResult> advance(Work& work);

 private:
  // Sets `room_`, and returns why the planned operations must not run; nullopt if they may.
  std::optional<CommandResult> admit();
  // Returns whether the operation is complete.
  bool run_next(Work& work);

  StoreState& store_;
  const Transaction& transaction_;
  const std::optional<SessionWrite>& session_;
  TransactionPlan plan_;
  Writing writing_;
  bool begun_ = false;
  std::optional<ResultRoom> room_;  // set when the operations begin to run
  std::size_t next_ = 0;
};

}  // namespace anchor::kv
