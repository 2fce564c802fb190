#include "sim/trace/names.h"

#include <algorithm>
#include <variant>

#include "sim/actors/client_memory.h"
#include "sim/checks/session_checks.h"

namespace anchor::sim {

void Names::bind(const std::string& name, Subject subject, std::uint64_t number) {
  if (number == 0) return;
  numbers_[{subject, name}] = number;
  names_.try_emplace({subject, number}, name);
}

void Names::give(const std::string& name, RequestId id) {
  unanswered_[id] = name;
  bind(name, Subject::kRequest, id.value());
}

std::optional<std::uint64_t> Names::number_of(Subject subject, const std::string& name) const {
  const auto found = numbers_.find({subject, name});
  return found == numbers_.end() ? std::nullopt : std::optional(found->second);
}

const std::string* Names::name_of(Subject subject, std::uint64_t number) const {
  const auto found = names_.find({subject, number});
  return found == names_.end() ? nullptr : &found->second;
}

std::uint64_t Names::last_sequence(kv::SessionId session) const {
  return sequences_.contains(session) ? sequences_.at(session) : 0;
}

void Names::requested(const Node& /*node*/, const ClientRequest& request) {
  const auto* command = std::get_if<kv::Command>(&request.body);
  if (command != nullptr && command->session) writes_.emplace(request.id, *command->session);
}

void Names::answered(const Node& /*node*/, RequestId id, const Outcome* outcome) {
  const auto write = writes_.extract(id);
  const auto* applied = std::get_if<WriteApplied>(outcome);
  if (!write.empty() && applied != nullptr && uses_sequence(applied->result)) {
    std::uint64_t& last = sequences_[write.mapped().session];
    last = std::max(last, write.mapped().sequence);
  }
  const auto named = unanswered_.extract(id);
  if (named.empty() || outcome == nullptr) return;
  const std::string& name = named.mapped();
  const kv::Revision of_key = key_revision_in(*outcome).value_or(kv::Revision());
  bind(name, Subject::kRevision,
       (of_key != kv::Revision() ? of_key : store_revision_in(*outcome).value_or(of_key)).value());
  if (const auto* lock = std::get_if<LockAcquired>(std::get_if<LockAnswer>(outcome))) {
    bind(name, Subject::kToken, lock->token.value());
    bind(name, Subject::kLease, lock->lease.value());
  }
  const kv::CommandResult* result = applied != nullptr ? &applied->result : nullptr;
  if (const auto* granted = std::get_if<kv::LeaseGranted>(result))
    bind(name, Subject::kLease, granted->id.value());
  if (const auto* put = std::get_if<kv::PutDone>(result))
    bind(name, Subject::kLease, put->lease.value());
  if (const auto* opened = std::get_if<kv::SessionOpened>(result))
    bind(name, Subject::kSession, opened->id.value());
}

}  // namespace anchor::sim
