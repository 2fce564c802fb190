#include "core/kv/store/store_jobs.h"

#include <utility>

namespace anchor::kv {

std::optional<CommandResult> ApplyJob::advance(Work& work) {
  const CommandBody& body = command_.body;
  const std::optional<SessionWrite>& session = command_.session;
  if (!transaction_ && !writing_ && !quota_) {
    auto answer = store_.refuse(command_);
    if (!answer && session) answer = store_.answer_from_session(*session, body);
    if (answer) return answer;
    if (const auto* transaction = std::get_if<Transaction>(&body)) {
      transaction_ = std::make_unique<TransactionRun>(store_, *transaction, session);
    } else if (std::holds_alternative<DeleteRange>(body) ||
               std::holds_alternative<RevokeLease>(body) ||
               std::holds_alternative<RevokeLeasesOf>(body) ||
               std::holds_alternative<ExpireLeases>(body)) {
      writing_ = std::make_unique<Writing>(store_);
    } else if (std::holds_alternative<SetPrefixQuota>(body)) {
      quota_ = std::make_unique<QuotaSetting>(store_);
    } else {
      return store_.apply(command_);  // the other commands are never large
    }
  }
  std::optional<CommandResult> result = run_slice(work);
  if (result && session) store_.record_in_session(*session, *result, store_.caller_of(command_));
  return result;
}

std::optional<CommandResult> ApplyJob::run_slice(Work& work) {
  const CommandBody& body = command_.body;
  if (transaction_) return transaction_->advance(work);
  if (quota_) return quota_->run_slice(std::get<SetPrefixQuota>(body), work);
  if (const auto* all = std::get_if<RevokeLeasesOf>(&body)) return writing_->run_slice(*all, work);
  if (const auto* erase = std::get_if<DeleteRange>(&body)) return writing_->run_slice(*erase, work);
  if (const auto* lease = std::get_if<RevokeLease>(&body)) return writing_->run_slice(*lease, work);
  return writing_->run_slice(std::get<ExpireLeases>(body), work);
}

void StoreDisposal::add(Store store) {
  trees_.add(std::move(store.tree_));
  trees_.add(store.leases_.key_index());
  trees_.add(store.leases_.table().tree());
  trees_.add(store.sessions_.table().tree());
  store.history_.discard();
  histories_.push_back(std::move(store.history_));
}

void StoreDisposal::release(std::size_t effort) {
  for (std::size_t spent = 0; spent < effort && !trees_.empty(); ++spent) trees_.release_next();
  // Most histories share all their memory with the present one, and need next to no effort.
  constexpr int kMostHistories = 4;
  for (int count = 0; count < kMostHistories && !histories_.empty(); ++count) {
    histories_.front().release(effort);
    if (histories_.front().has_unused()) return;
    histories_.pop_front();
  }
}

}  // namespace anchor::kv
