#include "sim/actors/aimed_faults.h"

#include <algorithm>
#include <variant>

namespace anchor::sim {
namespace {

bool is_a_moment(const raft::Event& event) {
  if (const auto* campaign = std::get_if<raft::CampaignStarted>(&event)) return !campaign->pre_vote;
  return std::holds_alternative<raft::BecameLeader>(event) ||
         std::holds_alternative<raft::TransferStarted>(event) ||
         std::holds_alternative<raft::ConfigurationAppended>(event) ||
         std::holds_alternative<raft::SnapshotSent>(event) ||
         std::holds_alternative<raft::SnapshotInstalled>(event) ||
         std::holds_alternative<raft::LogDamaged>(event) ||
         std::holds_alternative<raft::LogEndKnown>(event);
}

}  // namespace

void AimedFaults::start() {
  if (mix_.aimed_percent != 0 || mix_.faults.torn_commits.every != Duration{})
    driver_.world().add_witness(*this);
}

void AimedFaults::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                          const Output& output) {
  if (stopped_ || node.is_copy || mix_.aimed_percent == 0) return;
  const bool truncates = output.persist && output.persist->truncate_from;
  const bool begins_receiving =
      !output.snapshot_parts.empty() && output.snapshot_parts[0].offset == 0;
  // Saves are much more frequent than the other moments.
  const bool saves = output.snapshot_save && draw(16) == 0;
  const bool matters =
      truncates || begins_receiving || saves || std::ranges::any_of(output.events, is_a_moment);
  if (matters && draw(100) < mix_.aimed_percent) aim_at(node.number);
  // A leader that commits nothing in its term never tells its followers how far they must get.
  if (mix_.faults.strandings.every != Duration{} && has_event<raft::BecameLeader>(output) &&
      draw(3) == 0)
    driver_.after(0us, [this, leader = node.number] { injector_.strand_leader({leader}); });
  // Otherwise a dead end would meet no message of the next leader but the one that replaces it.
  const raft::Raft& raft = node.replica->raft();
  if (has_event<raft::FollowsLeader>(output) && raft.log().last().term < raft.term() &&
      raft.log().last().index > driver_.checker().commit_index() && draw(2) == 0) {
    const Intercept loss{.kind = MessageKind::kAppend,
                         .to = Servers::of(node.number),
                         .count = 1 + draw(3),
                         .lasts = mix_.raft.election_timeout};
    driver_.after(0us, [this, loss] { driver_.perform(loss); });
  }
}

void AimedFaults::asked_for_repair(const Node& node, const Node* /*asked*/,
                                   const repair::Question& question, const repair::Answer* answer) {
  fetches_[node.number] = question.tail && answer != nullptr && !answer->entries.empty();
}

void AimedFaults::took_repair_answer(const Node& node) {
  if (!fetches_[node.number] || draw(3) != 0) return;
  driver_.after(0us, [this, number = node.number] {
    if (!stopped_ && driver_.node(number).repair)
      driver_.perform(Crash{.server = {number}, .power_lost = true, .down = 20ms});
  });
}

void AimedFaults::aim_at(std::size_t server) {
  const Background& background = mix_.background;
  const Duration soon =
      draw(2) == 0 ? Duration() : up_to(2 * (background.delay_most + background.disk_most));
  driver_.after(soon, [this, server] {
    if (!stopped_) strike({server});
  });
}

void AimedFaults::strike(Server server) {
  const Duration timeout = mix_.raft.election_timeout;
  const Duration lasts = std::chrono::floor<std::chrono::milliseconds>(up_to(3 * timeout));
  const Servers it = Servers::of(server.number);
  switch (draw(9)) {
    case 0:
    case 1:
      driver_.perform(Crash{.server = server,
                            .power_lost = draw(2) == 0,
                            .surviving = static_cast<Surviving>(draw(3)),
                            .moment = static_cast<CrashMoment>(draw(6)),
                            .down = draw(2) == 0 ? 1ms : lasts});
      return;
    case 2:
      if (draw(2) == 0) return injector_.cut_off_locker(server, lasts);
      driver_.perform(Cut{it, Servers::of(Servers::kOthers), draw(2) == 0, lasts});
      return;
    case 3:
      driver_.perform(draw(4) == 0 ? Action(Stop{server, lasts, 1ms}) : Pause{server, lasts});
      return;
    case 4:
      driver_.perform(SlowDisk{server, timeout, lasts});
      return;
    case 5: {
      // Its next messages, or those to it, arrive when it has another role.
      Intercept late{
          .effect = draw(2) == 0 ? Intercept::Effect::kDelay : Intercept::Effect::kRepeat,
          .late = lasts,
          .count = 1 + draw(6),
          .lasts = timeout};
      (draw(2) == 0 ? late.from : late.to) = it;
      driver_.perform(late);
      return driver_.after(up_to(lasts), [this] { operator_.act_now(); });
    }
    case 6:
      return injector_.strand_leader(server);
    default:
      return operator_.act_now();
  }
}

}  // namespace anchor::sim
