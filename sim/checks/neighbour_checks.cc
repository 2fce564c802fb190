#include "sim/checks/neighbour_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "sim/world/violation.h"

namespace anchor::sim {

void NeighbourChecks::stepping(const Node& node, const std::vector<Input>& /*inputs*/) {
  revision_ = node.replica->store().revision();
}

void NeighbourChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                              const Output& /*output*/) {
  if (node.is_copy) return;
  const kv::Store& store = node.replica->store();
  if (store.history().compacted() <= revision_) return;
  const auto is_snapshot = [](const Input& input) {
    return std::holds_alternative<SnapshotReceived>(input);
  };
  const kv::Settings& settings = store.settings();
  const bool keeps_none = settings.history_revisions == 0 || settings.history_bytes == 0;
  check(keeps_none || std::ranges::any_of(inputs, is_snapshot), "watches-see-each-change",
        node.id.name() + " compacts revision " + std::to_string(revision_.next().value()) +
            " in the step that applies it");
}

}  // namespace anchor::sim
