#include "sim/actors/client_memory.h"

#include <algorithm>
#include <variant>

#include "sim/checks/session_checks.h"

namespace anchor::sim {

std::optional<kv::Revision> key_revision_in(const Outcome& outcome) {
  if (const auto* read = std::get_if<ReadDone>(&outcome)) {
    return read->item ? read->item->mod_revision() : kv::Revision();
  }
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr) return std::nullopt;
  if (const auto* put = std::get_if<kv::PutDone>(&applied->result)) return put->revision;
  if (std::holds_alternative<kv::DeleteDone>(applied->result)) return kv::Revision();
  if (const auto* failed = std::get_if<kv::ConditionFailed>(&applied->result)) {
    return failed->mod_revision;
  }
  return std::nullopt;
}

std::optional<kv::Revision> store_revision_in(const Outcome& outcome) {
  if (const auto* read = std::get_if<ReadDone>(&outcome)) return read->revision;
  if (const auto* range = std::get_if<RangeRead>(&outcome)) return range->revision;
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied == nullptr) return {};
  if (const auto* put = std::get_if<kv::PutDone>(&applied->result)) return put->revision;
  const auto* done = std::get_if<kv::TransactionDone>(&applied->result);
  return done == nullptr ? std::nullopt : std::optional(done->revision);
}

void ClientMemory::learn(const Outcome& outcome) {
  if (const kv::Denied* denied = denial_in(outcome)) {
    if (denied->right != kv::Right::kOwner) return;
    // Mostly the client's user was replaced by a new one with the same name.
    session = {};
    lease = {};
    return;
  }
  if (const auto revision = key_revision_in(outcome)) seen[key] = *revision;
  newest = std::max(newest, store_revision_in(outcome).value_or(newest));
  if (const auto* applied = std::get_if<WriteApplied>(&outcome)) learn(applied->result);
  if (const auto* told = std::get_if<LeaseQueryDone>(&outcome); told && !told->answer) {
    lease = {};
    locked = {};
  }
  const auto* answer = std::get_if<LockAnswer>(&outcome);
  if (answer == nullptr) return;
  const auto* acquired = std::get_if<LockAcquired>(answer);
  locked = acquired == nullptr ? LockAcquired() : *acquired;
}

void ClientMemory::learn(const kv::CommandResult& result) {
  if (std::holds_alternative<kv::LeaseUnknown>(result) ||
      std::holds_alternative<kv::LeaseRevoked>(result)) {
    lease = {};
  }
  if (const auto* granted = std::get_if<kv::LeaseGranted>(&result)) lease = granted->id;
  const auto* put = std::get_if<kv::PutDone>(&result);
  const kv::LeaseId shown = put != nullptr ? put->lease : lease;
  if (shown != kv::LeaseId()) last_lease = shown;
  if (const auto* opened = std::get_if<kv::SessionOpened>(&result)) {
    session = opened->id;
    sequence = 0;
  } else if (in_session) {
    const bool done = uses_sequence(result);
    if (done) ++sequence;
    const bool refused = std::holds_alternative<kv::OverQuota>(result) ||
                         std::holds_alternative<kv::QuotaExceeded>(result) ||
                         std::holds_alternative<kv::LeaseUnknown>(result) ||
                         std::holds_alternative<kv::LeasesFull>(result) ||
                         std::holds_alternative<kv::Unmet>(result);
    if (!done && !refused) session = {};
  } else if (std::holds_alternative<kv::SessionClosed>(result)) {
    session = {};
  }
}

}  // namespace anchor::sim
