#include "sim/checks/key_histories.h"

#include <algorithm>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

using Requires = RegisterOperation::Requires;

void note_found(RegisterOperation& operation, const kv::ItemRef& item) {
  operation.found = item ? Requires::kPresent : Requires::kAbsent;
  if (item) operation.found_value = item->copy_of_value();
}

}  // namespace

template <typename Write>
void KeyHistories::add_write(RequestId id, const Write& write, bool plain) {
  if (!plain || std::holds_alternative<kv::IfModRevision>(write.condition))
    return exclude(kv::KeyRange::of_key(write.key));
  RegisterOperation operation{.called = ++clock_, .writes = true};
  if constexpr (requires { write.value; }) operation.value = std::string(write.value.text());
  if (std::holds_alternative<kv::IfAbsent>(write.condition))
    operation.condition = Requires::kAbsent;
  if (std::holds_alternative<kv::IfPresent>(write.condition))
    operation.condition = Requires::kPresent;
  calls_.emplace_hint(calls_.end(), id, Call{write.key, std::move(operation), write.want_previous});
}

void KeyHistories::exclude_written(const kv::Transaction& transaction) {
  for (const auto* branch : {&transaction.success, &transaction.failure}) {
    for (const kv::Operation& operation : *branch) {
      if (const auto* put = std::get_if<kv::PutOperation>(&operation))
        exclude(kv::KeyRange::of_key(put->key));
      if (const auto* erase = std::get_if<kv::DeleteOperation>(&operation)) exclude(erase->range);
      if (const auto* nested = std::get_if<kv::Transaction>(&operation)) exclude_written(*nested);
    }
  }
}

void KeyHistories::requested(const ClientRequest& request) {
  if (const auto* read = std::get_if<Read>(&request.body)) {
    const auto* key = std::get_if<std::string>(&read->of);
    if (key != nullptr && read->consistency != Consistency::kStale && !read->at_revision)
      calls_.emplace_hint(calls_.end(), request.id, Call{*key, {.called = ++clock_}});
  }
  const auto* command = std::get_if<kv::Command>(&request.body);
  if (command == nullptr) return;
  if (const auto* put = std::get_if<kv::Put>(&command->body))
    add_write(request.id, *put,
              !command->session && put->lease == kv::LeaseId() && put->ttl == Duration());
  if (const auto* erase = std::get_if<kv::Delete>(&command->body))
    add_write(request.id, *erase, !command->session);
  if (const auto* erase = std::get_if<kv::DeleteRange>(&command->body)) exclude(erase->range);
  if (const auto* transaction = std::get_if<kv::Transaction>(&command->body))
    exclude_written(*transaction);
}

// Returns false if the write was refused, whatever the key's state was.
bool KeyHistories::learn(Call& call, const kv::CommandResult& result) {
  RegisterOperation& operation = call.operation;
  operation.found = operation.condition;
  if (const auto* put = std::get_if<kv::PutDone>(&result)) {
    if (call.wants_previous) note_found(operation, put->previous);
  } else if (const auto* erase = std::get_if<kv::DeleteDone>(&result)) {
    operation.found = erase->deleted ? Requires::kPresent : Requires::kAbsent;
    if (call.wants_previous) note_found(operation, erase->previous);
  } else if (std::holds_alternative<kv::ConditionFailed>(result)) {
    operation.found =
        operation.condition == Requires::kAbsent ? Requires::kPresent : Requires::kAbsent;
    operation.writes = false;
    return true;
  } else {
    return false;
  }
  operation.condition = Requires::kNothing;
  return true;
}

void KeyHistories::answered(RequestId id, const Outcome* outcome) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = found->second;
  if (call.operation.writes &&
      (outcome == nullptr || std::holds_alternative<OutcomeUnknown>(*outcome)))
    return;
  call.operation.returned = ++clock_;
  if (const auto* read = std::get_if<ReadDone>(outcome))
    return note_found(call.operation, read->item);
  const auto* applied = std::get_if<WriteApplied>(outcome);
  if (applied == nullptr || !learn(call, applied->result)) calls_.erase(found);
}

std::uint64_t KeyHistories::check_all() const {
  constexpr std::uint64_t kStepsPerOperation = 200;
  std::map<std::string, std::vector<RegisterOperation>> by_key;
  for (const auto& [id, call] : calls_) by_key[call.key].push_back(call.operation);
  std::uint64_t explained = 0;
  for (const auto& [key, operations] : by_key) {
    const auto covers = [&key](const auto& range) {
      return kv::KeyRange{range.first, range.second}.contains(key);
    };
    if (std::ranges::any_of(excluded_, covers)) continue;
    const Searched searched =
        search_order(operations, 1000 + kStepsPerOperation * operations.size());
    if (searched == Searched::kNotLinearizable)
      violated(ExitCode::kNotLinearizable, "no-order-explains",
               "the " + std::to_string(operations.size()) + " operations on " + key);
    if (searched == Searched::kLinearizable) explained += operations.size();
  }
  return explained;
}

}  // namespace anchor::sim
