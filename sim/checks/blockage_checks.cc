#include "sim/checks/blockage_checks.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/text.h"
#include "sim/checks/steady_checks.h"
#include "sim/world/violation.h"

namespace anchor::sim {

void BlockageChecks::performing(const Action& action, RequestId /*first*/) {
  if (is_of_client(action)) return;
  blocked_.reset();
  const auto leader = world_.leader();
  if (std::exchange(has_faults_, true) || !leader || world_.setup().nodes < 3) return;
  const auto* given = std::get_if<Cut>(&action);
  if (given == nullptr || given->above_bytes == 0 || given->lasts) return;
  const Cut cut = std::get<Cut>(world_.resolved(action));
  const auto has_only_leader = [&](Servers servers) {
    return std::ranges::all_of(world_.nodes(), [&](const Node& node) {
      return servers.has(node.number) == (node.number == *leader);
    });
  };
  if (has_only_leader(cut.first) || has_only_leader(cut.second))
    blocked_ = Blocked{*leader, world_.nodes()[*leader].replica->raft().term()};
}

void BlockageChecks::passed(const Passage& passage) {
  if (!blocked_ || passage.fate != Fate::kCut || affects_all(*blocked_)) return;
  blocked_->peers.add(passage.from.number);
  blocked_->peers.add(passage.to.number);
  blocked_->since = world_.now();
}

bool BlockageChecks::affects_all(const Blocked& blocked) const {
  return std::ranges::all_of(world_.nodes(), [&](const Node& node) {
    return node.number >= world_.setup().nodes || blocked.peers.has(node.number);
  });
}

void BlockageChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                             const Output& /*output*/) {
  constexpr Duration kStepsDown = 15s;
  if (!blocked_ || !affects_all(*blocked_)) return;
  const raft::Raft& raft = node.replica->raft();
  const bool is_blocked = node.number == blocked_->leader;
  if (!is_blocked && node.leads() && raft.log().term_at(raft.commit_index()) == raft.term())
    return blocked_.reset();
  // The election may be slow for other reasons.
  const bool stays = is_blocked && node.leads() && raft.term() == blocked_->term;
  const Duration limit = stays ? kStepsDown : SteadyChecks::kSettling;
  if (world_.now() - blocked_->since <= limit) return;
  violated(ExitCode::kLiveness, "blocked-leader-is-replaced",
           id_of(blocked_->leader).name() + " is not replaced, although its paths have dropped " +
               "large messages for " + duration_text(limit));
}

}  // namespace anchor::sim
