#include "sim/checks/force_checks.h"

#include <algorithm>
#include <string>

#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// The members may have changed since this node has heard of them.
void check_no_quorum_answers(const Node& node, const raft::Configuration& members) {
  const auto is_self = [&](const raft::ServerId& id) { return id == node.id; };
  const auto runs = [&](const raft::ServerId& id) {
    return is_self(id) || node.forcing->heard.contains(members.find(id)->address);
  };
  check(raft::is_quorum(members, is_self) || !raft::is_quorum(members, runs), "force-is-needed",
        node.id.name() + " makes a new cluster, although a quorum has answered");
}

void check_force_is_needed(const Node& node) {
  const std::map<std::string, Standing>& heard = node.forcing->heard;
  for (const auto& [address, standing] : heard) {
    const auto* member = std::get_if<MemberStanding>(&standing);
    const bool is_idle = member != nullptr ? member->cluster_id == kClusterId &&
                                                 member->leader.value_or(node.id) == node.id
                                           : standing != Standing(OtherStanding::kForcing);
    check(is_idle, "force-is-needed", node.id.name() + " makes a second cluster beside " + address);
    if (member != nullptr) check_no_quorum_answers(node, member->members);
  }
  check_no_quorum_answers(node, *node.forcing->data.log.configuration());
}

}  // namespace

void ForceChecks::repairing(const Node& node) {
  had_flag_[node.number] &= node.options.forces;
}

void ForceChecks::booted(const Node& node, const codec::StableState& /*stored*/) {
  if (!node.is_copy) had_flag_[node.number] = node.started_with_force;
}

void ForceChecks::forced(const Node& node) {
  check(!had_flag_[node.number], "force-is-needed", node.id.name() + " acts on a leftover flag");
  check_force_is_needed(node);
  const storage::Salvaged& data = node.forcing->data;
  const DiskImage& image = node.disk->image();
  const raft::Index stored = image.continues_snapshot()
                                 ? node.disk->doubted_end().value_or(image.last())
                                 : image.snapshot.index;
  const raft::LogPosition last = data.log.last();
  check(last.index >= image.features.access_index &&
            last.index.value() >= image.stable.self.incarnation.value(),
        "force-keeps-its-log",
        node.id.name() + " makes a new cluster, although it knows that it has not caught up");
  // A snapshot that a repair has fetched may have replaced a longer dead end.
  check(
      last.index >= stored || data.snapshot_index > image.snapshot.index, "force-keeps-its-log",
      node.id.name() + " makes a new cluster without its entry " + std::to_string(stored.value()));
  if (last.index > checker_.commit_index() || checker_.committed_at(last.index).term != last.term)
    return;
  check(data.state.revision() == checker_.model().revision(last.index), "force-keeps-its-log",
        node.id.name() + " makes a new cluster with another state than its log's");
}

}  // namespace anchor::sim
