#include "sim/world/takeover_run.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/codec/standing_codec.h"
#include "core/start/start_plan.h"
#include "sim/world/old_etcd.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

class TakeoverRun {
 public:
  TakeoverRun(WorldState& state, Choices& choices) : state_(state), choices_(choices) {}

  TakeoverPlan run() {
    state_.count(FaultCounts::kTakeovers);
    const std::uint64_t round = 40 * machines_.size() * machines_.size();
    draw(3) == 0 ? etcd_.stop_cleanly() : start_etcd();
    for (std::uint64_t left = draw(10 * round); left > 0; --left) {
      if (draw(round) == 0) fail_together();
      if (draw(round / 2) == 0) crash(machines_[draw(machines_.size())]);
      advance();
    }
    has_faults_ = false;
    if (settles(20 * round)) return *cluster_;
    // The refusals say that nothing was changed, and that etcd must be stopped cleanly.
    for (Machine& machine : machines_) {
      check(!machine.mark, "takeover-ends",
            "a takeover has not ended, and left a mark: " + refusal_);
      crash(machine);
    }
    etcd_.stop_cleanly();
    check(settles(20 * round), "takeover-ends",
          [&] { return "no takeover after a clean stop: " + refusal_; });
    return *cluster_;
  }

 private:
  // The writes with which a server stores the cluster, in their order.
  enum class Write : std::uint8_t { kMark, kHardState, kDatabase, kFinalMark, kNone };
  struct Machine {
    std::optional<TakeoverMark> mark{};
    bool has_hard_state = false;
    bool has_database = false;
    // Of its process:
    std::optional<Takeover> takeover{};
    std::optional<TakeoverPlan> storing{};
    Write next_write = Write::kMark;

    bool runs() const { return takeover || storing; }
    bool is_member() const { return storing && next_write == Write::kNone; }
  };
  struct Call {
    Machine* from;
    std::string address;
    std::optional<Result<Standing>> reply{};
  };

  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kStarts); }
  const Node& node_of(const Machine& machine) const {
    return state_.nodes[&machine - machines_.data()];
  }

  bool settles(std::uint64_t steps) {
    for (; steps > 0 && !std::ranges::all_of(machines_, &Machine::is_member); --steps) advance();
    return std::ranges::all_of(machines_, &Machine::is_member);
  }

  void crash(Machine& machine) {
    machine.takeover.reset();
    machine.storing.reset();
    std::erase_if(calls_, [&](const Call& call) { return call.from == &machine; });
  }

  // A deployer rolls most machines back to etcd.
  void fail_together() {
    for (Machine& machine : machines_) {
      if (draw(4) != 0) crash(machine);
    }
    start_etcd();
  }

  void start_etcd() {
    std::vector<std::size_t> running;
    for (const Machine& machine : machines_) {
      if (!machine.runs() && !machine.mark) running.push_back(node_of(machine).number);
    }
    if (2 * running.size() > machines_.size()) etcd_.run_until_killed(running);
  }

  void advance() {
    if (!calls_.empty() && draw(machines_.size() + 1) != 0) return advance_call();
    Machine& machine = machines_[draw(machines_.size())];
    now_ += 100ms;
    if (machine.storing) return write(machine);
    if (!machine.takeover) return start(machine);
    carry_out(machine, machine.takeover->step(now_));
  }

  void advance_call() {
    const auto call = calls_.begin() + static_cast<std::ptrdiff_t>(draw(calls_.size()));
    if (!call->reply) {
      call->reply = standing_at(call->address);
      return;
    }
    const Call done = std::move(*call);
    calls_.erase(call);
    if (!done.from->storing)
      carry_out(*done.from, done.from->takeover->replied(done.address, *done.reply));
  }

  Result<Standing> standing_at(const std::string& address) {
    const Machine& asked =
        machines_[std::ranges::find(state_.nodes, address, &Node::address)->number];
    if (has_faults_ && draw(16) == 0) return failure("no answer");
    if (asked.is_member()) return MemberStanding{asked.storing->cluster_id, asked.storing->members};
    if (!asked.takeover) return failure("connection refused");
    return codec::decode_standing(codec::encode_standing(asked.takeover->standing()));
  }

  void start(Machine& machine) {
    const Node& node = node_of(machine);
    const EtcdHoldings held = etcd_.holdings_of(node.number);
    start::Contents contents{.has_database = machine.has_database,
                             .has_hard_state = machine.has_hard_state,
                             .etcd_folder = start::EtcdFolder{machine.mark, held.consistent_index},
                             .member = start::NoMember{},
                             .etcd_data = start::EtcdData{held}};
    if (machine.has_database) contents.member = start::IntactMember{node.id};
    const start::Plan plan =
        start::plan_start(contents, {.self = {node.id, node.address, http_address_of(node.id)},
                                     .as_etcd = true,
                                     .seed = draw(UINT64_MAX)});
    const auto* takeover = std::get_if<start::TakeOver>(&plan.next);
    check(machine.has_database ? std::holds_alternative<start::Resume>(plan.next)
                               : takeover != nullptr,
          "takeover-ends", node.id.name() + " does not continue after a crash");
    if (takeover != nullptr) {
      machine.takeover.emplace(takeover->options, takeover->marked);
    } else {
      machine.storing = cluster_;
      machine.next_write = Write::kFinalMark;
    }
  }

  void set_mark(Machine& machine, const std::optional<TakeoverPlan>& plan) {
    machine.mark = {etcd_.holdings_of(node_of(machine).number).consistent_index, plan};
  }

  void carry_out(Machine& machine, const Takeover::Output& output) {
    if (output.mark && *output.mark) set_mark(machine, *output.mark);
    if (output.mark && !*output.mark) {
      check(!cluster_, "takeover-keeps-etcd-out", node_of(machine).id.name() + " removes its mark");
      state_.count(FaultCounts::kMarksRemoved);
      machine.has_hard_state = false;
      machine.mark.reset();
    }
    for (const std::string& address : output.calls) calls_.push_back({&machine, address});
    if (!output.outcome) return;
    if (const auto* refused = std::get_if<Takeover::Refuse>(&*output.outcome)) {
      refusal_ = refused->why;
      return crash(machine);
    }
    const auto* create = std::get_if<Takeover::Create>(&*output.outcome);
    machine.storing =
        create != nullptr ? create->plan : std::get<Takeover::Follow>(*output.outcome).plan;
    machine.next_write = create != nullptr ? Write::kMark : Write::kHardState;
  }

  void write(Machine& machine) {
    const Write next = machine.next_write;
    if (next == Write::kNone) return;
    if (has_faults_ && draw(8) == 0) return crash(machine);
    machine.next_write = static_cast<Write>(std::to_underlying(next) + 1);
    if (next == Write::kMark) set_mark(machine, machine.storing);
    if (next == Write::kHardState) machine.has_hard_state = true;
    if (next == Write::kFinalMark) set_mark(machine, std::nullopt);
    if (next != Write::kDatabase) return;
    check_cluster(*machine.storing, node_of(machine));
    machine.has_database = true;
    cluster_ = machine.storing;
  }

  void check_cluster(const TakeoverPlan& plan, const Node& node) const {
    check(cluster_ ? plan == *cluster_ : plan.source == node.number + 1, "takeover-keeps-writes",
          node.id.name() + " stores another cluster than the source");
    check(etcd_.holdings_of(plan.source - 1).applied_index >= etcd_.acknowledged(),
          "takeover-keeps-writes",
          node.id.name() + " stores a cluster without an entry that etcd may have acknowledged");
    for (const Machine& machine : machines_)
      check(machine.mark.has_value(), "takeover-keeps-etcd-out",
            node_of(machine).id.name() + " has no mark");
  }

  WorldState& state_;
  Choices& choices_;
  OldEtcd etcd_{state_.setup.nodes, choices_};
  std::vector<Machine> machines_ = std::vector<Machine>(state_.setup.nodes);
  std::deque<Call> calls_;
  Instant now_{};
  bool has_faults_ = true;
  std::optional<TakeoverPlan> cluster_;
  std::string refusal_;  // the last one
};

}  // namespace

TakeoverPlan run_takeover(WorldState& state) {
  // A takeover costs much less than the run after it, so some more are tried and then discarded.
  constexpr int kTrials = 15;
  Choices choices(~state.setup.seed);
  for (int trial = 0; trial < kTrials; ++trial) TakeoverRun(state, choices).run();
  return TakeoverRun(state, state.choices).run();
}

}  // namespace anchor::sim
