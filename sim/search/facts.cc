#include "sim/search/facts.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/raft/snapshot.h"

namespace anchor::sim {
namespace {

// A server that was paused gets all kinds of inputs at once, and such heaps would all look rare.
constexpr std::size_t kNotedInputs = 2;

// Numbers the facts in the order of the calls, so each step must make the same calls.
class FactList {
 public:
  // Returns the number of the first of `count` facts.
  std::size_t reserve(std::size_t count) { return std::exchange(next_, next_ + count); }
  template <typename Variant>
  std::size_t reserve_kinds() {
    return reserve(std::variant_size_v<Variant>);
  }
  void set(std::size_t fact) { facts_[fact] = true; }
  void add(bool holds) { facts_[next_++] = holds; }

  Facts finish() const {
    ANCHOR_ASSERT(next_ <= kFactCount);
    return facts_;
  }

 private:
  Facts facts_;
  // The first facts are those of etcd's layer.
  std::size_t next_ = std::variant_size_v<decltype(EtcdEvent::what)>;
};

void add_inputs(FactList& list, const raft::Raft& raft, const std::vector<Input>& inputs) {
  const std::size_t kinds = list.reserve_kinds<Input>();
  const std::size_t messages = list.reserve(kMessageKinds.size());
  const std::size_t requests = list.reserve_kinds<RequestBody>();
  const std::size_t commands = list.reserve_kinds<kv::CommandBody>();
  const std::size_t outdated = list.reserve(1);
  for (const Input& input : inputs | std::views::take(kNotedInputs)) {
    if (const auto* peer = std::get_if<PeerMessage>(&input)) {
      list.set(messages + std::to_underlying(kind_of(peer->message)));
      if (peer->message.term != raft::Term() && peer->message.term < raft.term())
        list.set(outdated);
    } else if (const auto* request = std::get_if<ClientRequest>(&input)) {
      const auto* command = std::get_if<kv::Command>(&request->body);
      list.set(command != nullptr ? commands + command->body.index()
                                  : requests + request->body.index());
    } else {
      list.set(kinds + input.index());
    }
  }
}

void add_output(FactList& list, const Output& output) {
  const std::size_t events = list.reserve_kinds<raft::Event>();
  for (const raft::Event& event : output.events) list.set(events + event.index());
  const std::size_t outcomes = list.reserve_kinds<Outcome>();
  const std::size_t results = list.reserve_kinds<kv::CommandResult>();
  if (!output.replies.empty()) {
    const Outcome& outcome = output.replies.front().outcome;
    const auto* applied = std::get_if<WriteApplied>(&outcome);
    list.set(applied != nullptr ? results + applied->result.index() : outcomes + outcome.index());
  }
  const auto& batch = output.persist;
  list.add(batch && batch->truncate_from);
  list.add(batch && batch->resets_log);
  list.add(batch && batch->rewrites_log);
  list.add(!output.log_reads.empty());
  list.add(output.compression_job.has_value());
}

void add_role(FactList& list, const raft::Raft& raft) {
  const raft::State& state = raft.state();
  const auto* follower = std::get_if<raft::Follower>(&raft.role());
  const auto* candidate = std::get_if<raft::Candidate>(&raft.role());
  const raft::Leader* leader = raft.leading();
  list.add(follower != nullptr && !follower->leader);
  list.add(candidate != nullptr && candidate->pre_vote);
  list.add(candidate != nullptr && !candidate->pre_vote);
  list.add(leader != nullptr);
  list.add(leader != nullptr && leader->paused());
  list.add(!state.is_voter());
  list.add(state.removed);
  list.add(raft.configuration().joint());
  list.add(state.log.configuration_index() > state.commit_index);
  list.add(state.timeout > state.options.election_timeout);
  list.add(!state.promise.leader && state.now < state.promise.until);
}

void add_followers(FactList& list, const raft::Raft& raft) {
  const std::size_t first = list.reserve(6);
  if (!raft.is_leader()) return;
  for (const auto& [id, progress] : raft.leading()->followers) {
    if (std::holds_alternative<raft::Probe>(progress.state)) list.set(first);
    if (std::holds_alternative<raft::SendSnapshot>(progress.state)) list.set(first + 1);
    if (!progress.answers(raft.state().now)) list.set(first + 2);
    if (progress.health.being_repaired) list.set(first + 3);
    if (progress.awaits_snapshot()) list.set(first + 4);
    if (progress.backlog.kept_log) list.set(first + 5);
  }
}

void add_log(FactList& list, const Replica& replica) {
  constexpr std::uint64_t kLongTail = 8;
  const raft::State& state = replica.raft().state();
  const raft::Log& log = state.log;
  list.add(log.last().index > state.commit_index + kLongTail);
  list.add(log.last().index > state.commit_index && log.last().term < state.term());
  list.add(log.term_at(state.commit_index) != state.term());
  list.add(state.commit_index > log.durable_index());
  list.add(state.commit_index > replica.applied_index());
  list.add(log.last().index == log.base().index);
  list.add(!state.writes.hard_state_durable());
  list.add(state.hard_state.log_end_unknown);
  list.add(state.snapshots.receiving().has_value());
  list.add(replica.saves_snapshot());
  list.add(raft::room_of_log(state) != raft::LogRoom::kAmple);
}

void add_service(FactList& list, const Node& node) {
  const Replica& replica = *node.replica;
  list.add(!replica.serves());
  list.add(!replica.rights_known());
  list.add(!replica.data_age());
  list.add(replica.sliced_work() > 0);
  list.add(replica.feature_level() < kv::kFeatureLevel);
  list.add(node.stopping);
  list.add(node.room != Room::kAmple);
}

void add_differences(FactList& list, const Driver& driver, const Node& node) {
  const raft::Raft& raft = node.replica->raft();
  const ClusterChecker& checker = driver.checker();
  const raft::LogPosition last = raft.log().last();
  list.add(last.index > raft::Index() && last.index <= checker.commit_index() &&
           checker.committed_at(last.index).term != last.term);
  list.add(checker.commit_index() > raft.commit_index());
  const std::size_t first = list.reserve(5);
  for (const Node& other : driver.world().nodes()) {
    if (other.repair) list.set(first);
    if (!other.up() || other.number == node.number) continue;
    const raft::Raft& theirs = other.replica->raft();
    if (theirs.term() > raft.term()) list.set(first + 1);
    if (!theirs.is_leader()) continue;
    if (raft.is_leader()) list.set(first + 2);
    if (theirs.log().base().index > last.index) list.set(first + 3);
    if (theirs.log().configuration_index() != raft.log().configuration_index()) list.set(first + 4);
  }
}

}  // namespace

Facts facts_of_step(const Driver& driver, const Node& node, const std::vector<Input>& inputs,
                    const Output& output) {
  const raft::Raft& raft = node.replica->raft();
  FactList list;
  add_inputs(list, raft, inputs);
  add_output(list, output);
  add_role(list, raft);
  add_followers(list, raft);
  add_log(list, *node.replica);
  add_service(list, node);
  add_differences(list, driver, node);
  return list.finish();
}

Facts facts_of(const EtcdEvent& event) {
  // These two happen all the time.
  if (std::holds_alternative<EtcdEvent::Drained>(event.what) ||
      std::holds_alternative<EtcdEvent::Ticked>(event.what))
    return {};
  return Facts().set(event.what.index());
}

}  // namespace anchor::sim
