#include "sim/world/repairs.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/world/round_trip_check.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

auto fields_of(const repair::Answer& answer) {
  return std::tuple(answer.refusal, answer.members ? *answer.members : raft::Configuration(),
                    answer.leads, answer.acknowledged, answer.entries, answer.snapshot,
                    answer.saves_snapshot, answer.chunk, answer.tail);
}

}  // namespace

void Repairs::scrub_later(Node& node) {
  state_.in_process(node, state_.choices.between(0s, 2s, Stream::kRepair, node.number),
                    [this, &node] {
                      const auto damage = node.disk->damage();
                      if (!damage) return;
                      state_.count(FaultCounts::kScrubFindings);
                      state_.note(node, "finds damage on its disk");
                      state_.give(node, *damage);
                    });
}

start::DamagedMember Repairs::examine(Node& node, const Error& cause) {
  Result<repair::Damage> damage = node.disk->examine();
  check(damage.has_value(), "repairs-what-it-can",
        [&] { return node.id.name() + ": " + damage.error().message; });
  state_.note(node, "finds its disk damaged, and asks for help");
  if (damage->doubted_end) state_.count(FaultCounts::kCommitsDoubted);
  damage->gives_up_commit = node.options.gives_up_commit;
  state_.tell(&Witness::repairing, node);
  node.repair.emplace(*std::move(damage), node.disk->snapshots().files(),
                      state_.setup.torn_commit_grace);
  return start::summary_of(*node.repair, cause);
}

// Every node is in the options of the others: an operator knows their addresses.
void Repairs::step(Node& node) {
  std::vector<std::string> peers;
  for (const Node& other : state_.nodes) {
    if (other.number != node.number) peers.push_back(other.address);
  }
  node.repair->set_peers(std::move(peers));
  const auto call = node.repair->step(node.clock.at(state_.now()));
  if (node.repair->outcome()) return finish(node);
  if (!call) return state_.in_process(node, 100ms, [this, &node] { step(node); });
  state_.in_process(node, delay(node), [this, &node, call] { ask(node, *call); });
}

Duration Repairs::delay(const Node& node) {
  const Background& background = state_.setup.background;
  const bool straggles = state_.calms == 0 && state_.choices.chance(background.straggler_ppm,
                                                                    Stream::kRepair, node.number);
  return state_.choices.between(background.delay_least,
                                straggles
                                    ? std::max(background.straggler_most, background.delay_most)
                                    : background.delay_most,
                                Stream::kRepair, node.number);
}

void Repairs::ask(Node& node, const repair::Repair::Call& call) {
  check_round_trip(call.question, repair::decode_question(repair::encode_question(call.question)),
                   "a question of a repair");
  const auto asked = std::ranges::find(state_.nodes, call.address, &Node::address);
  const bool lost = state_.calms == 0 && state_.choices.chance(state_.setup.background.loss_ppm,
                                                               Stream::kRepair, node.number);
  Result<repair::Answer> reply = failure("no answer from " + call.address);
  if (asked != state_.nodes.end() && !lost && state_.network.connected(node.number, asked->number))
    reply = answer(*asked, call.question);
  state_.tell(&Witness::asked_for_repair, node, asked != state_.nodes.end() ? &*asked : nullptr,
              call.question, reply ? &*reply : nullptr);
  state_.in_process(node, delay(node), [this, &node, reply] {
    state_.timeline.note(reply ? reply->entries.size() + reply->chunk.size() : UINT64_MAX);
    node.repair->answered(node.clock.at(state_.now()), reply);
    state_.tell(&Witness::took_repair_answer, node);
    step(node);
  });
}

Result<repair::Answer> Repairs::answer(Node& asked, const repair::Question& question) {
  if (asked.paused || (!asked.up() && !asked.repair)) return failure(asked.id.name() + " is down");
  const repair::Answer reply =
      repair::answer(asked.up() ? repair::holdings_of(asked.replica->raft(), question)
                                : asked.repair->damage().holdings,
                     question, std::bind_front(&Disk::read_entries, &*asked.disk),
                     asked.disk->snapshots().files());
  if (asked.up() && reply.refusal.empty())
    state_.give(asked, PeerDamaged{question.from.id, !question.tail});
  if (asked.up() && repair::must_save(asked.replica->raft(), question, reply))
    state_.give(asked, SnapshotAsked{});
  Result<repair::Answer> decoded = repair::decode_answer(repair::encode_answer(reply));
  check_round_trip(fields_of(reply), decoded.transform(fields_of), "an answer to a repair");
  return decoded;
}

void Repairs::finish(Node& node) {
  const repair::Outcome outcome = *node.repair->outcome();
  node.repair.reset();
  // A real option names one commit, and so has no effect on a later one.
  node.options.gives_up_commit = false;
  state_.tell(&Witness::repaired, node, outcome);
  if (const auto* mended = std::get_if<repair::Mended>(&outcome)) {
    state_.count(FaultCounts::kLogsMended);
    state_.note(
        node, mended->doubt ? repair::describe(*mended->doubt) : "has filled the holes in its log");
    if (mended->doubt && mended->doubt->timed_out) node.disk->set_unconfirmed(true);
    boot_(node, mended->mends);
  } else if (const auto* shortened = std::get_if<repair::Shortened>(&outcome)) {
    state_.count(FaultCounts::kLogsShortened);
    state_.note(node, "gives up its log");
    node.disk->give_up_log(shortened->state);
    boot_(node, std::nullopt);
  } else {
    state_.note(node, "refuses to start: " + std::get<repair::Refused>(outcome).reason);
  }
}

}  // namespace anchor::sim
