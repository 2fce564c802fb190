#include "sim/checks/work_checks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

std::optional<kv::Command> command_at(const raft::Log& log, raft::Index index) {
  const raft::Entry& entry = log.at(index);
  const auto* encoded = std::get_if<raft::Command>(&entry.payload);
  if (encoded == nullptr) return std::nullopt;
  return kv::command_to_apply(encoded->payload, entry.term.value());
}

}  // namespace

void WorkChecks::stepping(const Node& node, const std::vector<Input>& inputs) {
  applied_ = node.replica->applied_index();
  last_ = node.replica->raft().log().last().index;
  store_.reset();
  if (setup_.unapplied_work >= Setup().unapplied_work || last_ <= applied_.next()) return;
  const auto is_snapshot = [](const Input& input) {
    return std::holds_alternative<SnapshotReceived>(input);
  };
  if (std::ranges::none_of(inputs, is_snapshot)) store_ = node.replica->store();
}

void WorkChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                         const Output& output) {
  check_views(node, output);
  if (store_) check_commands(node, *std::move(store_));
  if (node.leads() && node.replica->raft().log().last().index > last_) check_backlog(node);
}

// Reads that wait, and those that do not, each have the work of a step. The last may exceed it.
void WorkChecks::check_views(const Node& node, const Output& output) {
  std::uint64_t allocated = 0;
  std::uint64_t largest = 0;
  for (const auto& reply : output.replies) {
    const auto* read = std::get_if<RangeRead>(&reply.outcome);
    if (read == nullptr || read->view.range().is_one_key()) continue;
    const auto& changes = read->view.shared_changes();
    std::erase_if(views_, [](const auto& view) { return view.expired(); });
    if (!changes || std::ranges::any_of(views_, [&](auto& view) { return view.lock() == changes; }))
      continue;
    views_.emplace_back(changes);
    allocated += changes->size();
    largest = std::max<std::uint64_t>(largest, changes->size());
  }
  check(kv::Work::kPerReadItem * (allocated - largest) / 2 <= node.replica_options.work_per_step,
        "step-is-bounded", [&] {
          return node.id.name() + " sorts and keeps " + std::to_string(allocated) +
                 " changes for reads of the past in one step";
        });
}

// Applies the step's commands again, except the last, which may exceed the work or be sliced.
void WorkChecks::check_commands(const Node& node, kv::Store store) const {
  std::uint64_t work = 0;
  std::uint64_t copied = 0;
  const raft::Log& log = node.replica->raft().log();
  for (raft::Index index = applied_.next(); index < node.replica->applied_index(); ++index) {
    const auto command = command_at(log, index);
    if (!command) continue;
    work += store.work_of(command->body);
    const kv::Revision before = store.revision();
    store.apply(*command);
    const kv::History& history = store.history();
    if (history.compacted() > before) continue;
    const std::string_view carried = std::get<raft::Command>(log.at(index).payload).payload.text();
    for (std::size_t at = history.first_after(before); at < history.size(); ++at) {
      const kv::Change& change = history[at];
      // A value that the entry does not carry was copied from the store.
      if (change.after && !carried.contains(as_text(change.after->stored_value())))
        copied += change.after->stored_value().size() / kv::Work::kCopiedBytes;
    }
  }
  check(std::max(work, copied) <= node.replica_options.work_per_step, "step-is-bounded", [&] {
    return node.id.name() + " applies " + std::to_string(std::max(work, copied)) +
           " units of work in one step";
  });
}

// One short command may exceed the limit, and one long command is not counted.
void WorkChecks::check_backlog(const Node& node) const {
  const raft::Raft& raft = node.replica->raft();
  const raft::Index applied = node.replica->applied_index();
  const std::uint64_t most = setup_.unapplied_work / kv::Work::kPerElement + 2;
  if (raft.log().last().index - applied <= most) return;
  std::uint64_t count = 0;
  for (raft::Index index = applied.next(); index <= raft.log().last().index; ++index) {
    if (raft.log().term_at(index) != raft.term()) continue;
    const auto command = command_at(raft.log(), index);
    if (command && !command->caller.is_server()) ++count;
  }
  check(count <= most, "backlog-is-bounded",
        node.id.name() + " has " + std::to_string(count) + " unapplied commands of clients");
}

}  // namespace anchor::sim
