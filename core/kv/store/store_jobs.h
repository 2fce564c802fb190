#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "core/kv/store/quota_setting.h"
#include "core/kv/store/store.h"
#include "core/kv/store/transaction_run.h"

// Commands and reads that are too large for one step run as jobs, each on its own copy of the store
// (docs/internals/decisions/0033-large-commands-run-in-slices.md).
namespace anchor::kv {

// Does what Store::apply() does, with the same result and the same state.
class ApplyJob {
 public:
  ApplyJob(Store store, Command command) : store_(std::move(store)), command_(std::move(command)) {}
  ApplyJob(const ApplyJob&) = delete;
  ApplyJob& operator=(const ApplyJob&) = delete;

  // Runs the next slice. Returns the result after the last slice, and nullopt before. Requires: the
  // work is not exhausted, and no result was returned yet.
  std::optional<CommandResult> advance(Work& work);
  // Ends the job. If it has returned no result, the store is half changed, and fit only for
  // disposal.
  Store take_store() { return std::move(store_); }

 private:
  std::optional<CommandResult> run_slice(Work& work);

  Store store_;
  const Command command_;
  // One of them is set from the first slice on.
  std::unique_ptr<TransactionRun> transaction_;
  std::unique_ptr<Writing> writing_;
  std::unique_ptr<QuotaSetting> quota_;
};

// Does what Store::evaluate() does. Requires: Store::refuse_to_evaluate() returns nullopt.
class EvaluateJob {
 public:
  EvaluateJob(Store store, std::shared_ptr<const Transaction> transaction)
      : store_(std::move(store)),
        transaction_(std::move(transaction)),
        plan_(store_, *transaction_) {}
  EvaluateJob(const EvaluateJob&) = delete;
  EvaluateJob& operator=(const EvaluateJob&) = delete;

  // As in ApplyJob.
  std::optional<CommandResult> advance(Work& work) { return plan_.evaluate(work); }
  Store take_store() { return std::move(store_); }

 private:
  Store store_;
  const std::shared_ptr<const Transaction> transaction_;
  TransactionPlan plan_;
};

// Frees stores that are no longer needed, a little at a time. Destroying a store with a million
// keys of its own takes about as long as a heartbeat interval.
class StoreDisposal {
 public:
  void add(Store store);
  bool empty() const { return trees_.empty() && histories_.empty(); }
  // Frees some memory, with about the effort of freeing this number of tree nodes.
  void release(std::size_t effort);

 private:
  Tree::Disposal trees_;
  std::deque<History> histories_;
};

}  // namespace anchor::kv
