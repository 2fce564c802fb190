#include "core/kv/store_jobs.h"

#include <utility>

#include "core/kv/transaction_run.h"
#include "core/kv/writing.h"

namespace anchor::kv {

std::uint64_t Store::work_of(const Transaction& transaction) const {
  return TransactionPlan::work_of(*this, transaction);
}

std::uint64_t Store::work_of(const CommandBody& body) const {
  if (const auto* transaction = std::get_if<Transaction>(&body)) return work_of(*transaction);
  if (const auto* erase = std::get_if<DeleteRange>(&body)) {
    return Work::kPerErasedKey * count(erase->range);
  }
  std::uint64_t keys = 0;
  if (const auto* revoke = std::get_if<RevokeLease>(&body)) {
    keys = leases_.key_count(revoke->id);
  } else if (const auto* expire = std::get_if<ExpireLeases>(&body)) {
    for (const LeaseId id : expire->leases) keys += leases_.key_count(id);
  }
  return Work::kPerKeyOfLease * keys;
}

Store::ApplyJob::ApplyJob(Store store, Command command)
    : store_(std::move(store)), command_(std::move(command)) {}

Store::ApplyJob::~ApplyJob() = default;

std::optional<CommandResult> Store::ApplyJob::advance(Work& work) {
  const CommandBody& body = command_.body;
  const std::optional<SessionWrite>& session = command_.session;
  if (!transaction_ && !writing_) {
    auto answer = store_.refuse(command_);
    if (!answer && session) answer = store_.answer_from_session(*session, body);
    if (answer) return answer;
    if (const auto* transaction = std::get_if<Transaction>(&body)) {
      transaction_ = std::make_unique<TransactionRun>(store_, *transaction, session);
    } else if (std::holds_alternative<DeleteRange>(body) ||
               std::holds_alternative<RevokeLease>(body) ||
               std::holds_alternative<ExpireLeases>(body)) {
      writing_ = std::make_unique<Writing>(store_);
    } else {
      return store_.apply(command_);  // the other commands are never large
    }
  }
  std::optional<CommandResult> result = run_slice(work);
  if (result && session) store_.record_in_session(*session, *result, store_.caller_of(command_));
  return result;
}

std::optional<CommandResult> Store::ApplyJob::run_slice(Work& work) {
  const CommandBody& body = command_.body;
  if (transaction_) return transaction_->advance(work);
  if (const auto* erase = std::get_if<DeleteRange>(&body)) {
    return Store::run_slice(*erase, *writing_, work);
  }
  if (const auto* revoke = std::get_if<RevokeLease>(&body)) {
    return store_.run_slice(*revoke, *writing_, work);
  }
  return store_.run_slice(std::get<ExpireLeases>(body), *writing_, work);
}

}  // namespace anchor::kv
