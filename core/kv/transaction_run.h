#pragma once

#include <cstddef>
#include <optional>

#include "core/kv/store.h"
#include "core/kv/transaction_plan.h"
#include "core/kv/writing.h"

// Include this file only in core/kv/store*.cc.
namespace anchor::kv {

// A transaction that is being applied, in one slice or in several.
class Store::TransactionRun {
 public:
  // All arguments must outlive this object. Nothing else may change the store meanwhile.
  TransactionRun(Store& store, const Transaction& transaction,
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

  Store& store_;
  const Transaction& transaction_;
  const std::optional<SessionWrite>& session_;
  TransactionPlan plan_;
  Writing writing_;
  bool begun_ = false;
  std::optional<ResultRoom> room_;  // set when the operations begin to run
  std::size_t next_ = 0;
};

}  // namespace anchor::kv
