#pragma once

#include <memory>
#include <optional>

#include "core/kv/store.h"
#include "core/kv/transaction_plan.h"
#include "core/kv/work.h"

// Commands and reads that are too large for one step run as jobs, each on its own copy of the store
// (docs/internals/decisions/0033-large-commands-run-in-slices.md).
namespace anchor::kv {

// Does what Store::apply() does, with the same result and the same state.
class Store::ApplyJob {
 public:
  ApplyJob(Store store, Command command);
  ~ApplyJob();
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
};

// Does what Store::evaluate() does. Requires: Store::refuse_to_evaluate() returns nullopt.
class Store::EvaluateJob {
 public:
  EvaluateJob(Store store, std::shared_ptr<const Transaction> transaction)
      : store_(std::move(store)),
        transaction_(std::move(transaction)),
        plan_(store_, *transaction_) {}
  EvaluateJob(const EvaluateJob&) = delete;
  EvaluateJob& operator=(const EvaluateJob&) = delete;

  // As in ApplyJob.
  std::optional<CommandResult> advance(Work& work) { return store_.evaluate_slice(plan_, work); }
  Store take_store() { return std::move(store_); }

 private:
  Store store_;
  const std::shared_ptr<const Transaction> transaction_;
  TransactionPlan plan_;
};

}  // namespace anchor::kv
