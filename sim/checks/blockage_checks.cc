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
  const auto* crash = std::get_if<Crash>(&action);
  if (crash != nullptr && crash->moment == CrashMoment::kNow && !crash->down) return;
  const auto leader = world_.leader();
  if (std::exchange(has_faults_, true) || !leader || world_.setup().nodes < 3) return;
  const auto* given = std::get_if<Cut>(&action);
  if (given == nullptr || given->above_bytes == 0 || given->lasts) return;
  Cut cut = std::get<Cut>(world_.resolved(action));
  if (cut.second.has(*leader)) std::swap(cut.first, cut.second);
  const bool has_only_leader = std::ranges::all_of(world_.nodes(), [&](const Node& node) {
    return cut.first.has(node.number) == (node.number == *leader);
  });
  if (has_only_leader)
    blocked_ = Blocked{*leader, world_.nodes()[*leader].replica->raft().term(), cut.second};
}

void BlockageChecks::passed(const Passage& passage) {
  if (!blocked_ || passage.fate != Fate::kCut) return;
  const Node& peer = passage.from.number == blocked_->leader ? passage.to : passage.from;
  if (!peer.up()) return;
  if (!blocked_->peers.has(peer.number)) blocked_->since = world_.now();
  blocked_->peers.add(peer.number);
  blocked_->last_loss = world_.now();
}

std::size_t BlockageChecks::followers_except(Servers servers) const {
  return std::ranges::count_if(world_.nodes(), [&](const Node& node) {
    return node.up() && node.number != blocked_->leader && !servers.has(node.number);
  });
}

std::optional<Duration> BlockageChecks::time_to_yield() const {
  constexpr Duration kStepsDown = 15s;
  const std::size_t quorum = raft::majority(world_.setup().nodes);
  if (1 + followers_except(blocked_->peers) < quorum)
    return followers_except({}) >= quorum ? std::optional(kStepsDown) : std::nullopt;
  // The leader has its quorum, and hands over only to a voter that is fit and reaches all.
  const bool has_rival = followers_except(blocked_->cut_off) > 0 && is_fast(world_.setup());
  return has_rival ? std::optional(SteadyChecks::kSettling) : std::nullopt;
}

void BlockageChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                             const Output& /*output*/) {
  // Servers forget a blockage that loses no more messages.
  constexpr Duration kLongestGap = 3s;
  if (!blocked_ || blocked_->peers == Servers()) return;
  const raft::Raft& raft = node.replica->raft();
  const raft::Raft& leader = world_.nodes()[blocked_->leader].replica->raft();
  const bool stays = leader.is_leader() && leader.term() == blocked_->term;
  if (stays && world_.now() - blocked_->last_loss > kLongestGap) return blocked_.reset();
  const auto name = [this] { return id_of(blocked_->leader).name(); };
  if (followers_except({}) == 1 && world_.setup().nodes == 3 && is_fast(world_.setup())) {
    return check_timely(stays, "blocked-leader-stays", [&] {
      return name() + " steps down, although no other voter reaches a majority";
    });
  }
  const bool commits = node.leads() && raft.log().term_at(raft.commit_index()) == raft.term();
  if (node.number != blocked_->leader && commits) return blocked_.reset();
  const std::optional<Duration> allowed = time_to_yield();
  if (!allowed) return;
  // The election may be slow for other reasons.
  const Duration limit = stays ? *allowed : SteadyChecks::kSettling;
  check_timely(world_.now() - blocked_->since <= limit, "blocked-leader-is-replaced", [&] {
    return name() + " is not replaced, although its paths have dropped large messages for " +
           duration_text(limit);
  });
}

}  // namespace anchor::sim
