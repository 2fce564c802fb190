#include "sim/world/disk_copies.h"

#include <algorithm>
#include <string>
#include <utility>

namespace anchor::sim {

DiskCopies::DiskCopies(WorldState& state, Processes& processes)
    : state_(state), processes_(processes) {
  state.end_copy = [this] { end(); };
}

// This check does not use the code under test, which has to detect outdated copies.
bool DiskCopies::known_outdated() const {
  if (!copied_ || state_.copy.up()) return false;
  const DiskImage& copy = copied_->image();
  const auto came_further = [&](const raft::MemberRecord& record) {
    return record.peer == copy.stable.self &&
           ((record.boot > copy.stable.boot && record.start_number != 0) ||
            record.term > copy.stable.hard_state.term || record.index > copy.last());
  };
  return std::ranges::all_of(state_.nodes, [&](const Node& node) {
    if (!node.disk || node.id == copy.stable.self.id) return true;
    return std::ranges::any_of(node.disk->image().member_records, came_further);
  });
}

Node& DiskCopies::original() {
  return *std::ranges::find(state_.nodes, copied_->image().stable.self.id, &Node::id);
}

void DiskCopies::start_copy(const StartCopy& start_copy) {
  state_.count(FaultCounts::kCopies);
  state_.copy.is_clone = false;
  Node& node = original();
  if (start_copy.in_place) processes_.stop(node);
  start(node, node.address, start_copy.lasts);
  if (start_copy.in_place) state_.start_after(start_copy.lasts, node);
}

void DiskCopies::start_clone(const Node& node, Lasting lasts) {
  state_.count(FaultCounts::kClones);
  state_.copy.is_clone = true;
  copy(node);
  start(node, node.id.name() + ":" + std::to_string(++state_.last_port), lasts);
}

void DiskCopies::start(const Node& original, std::string address, Lasting lasts) {
  Node& copy = state_.copy;
  copy.id = original.id;
  copy.number = original.number;
  copy.clock = original.clock;
  copy.options = original.options;
  copy.address = std::move(address);
  copy.disk.emplace(*std::move(copied_));
  copied_.reset();
  processes_.start(copy);
  state_.undo_after(lasts, [this, process = copy.process_number] {
    if (state_.copy.process_number == process) end();
  });
}

void DiskCopies::end() {
  processes_.stop(state_.copy);
  state_.copy.disk.reset();
  state_.copy.start.reset();
}

}  // namespace anchor::sim
