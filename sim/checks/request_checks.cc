#include "sim/checks/request_checks.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/base/text.h"
#include "core/replica/locks/locks.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

constexpr int kTimeoutsWithoutLeader = 4;

bool is_stale_read(const RequestBody& body) {
  const auto* read = std::get_if<Read>(&body);
  return read != nullptr && read->consistency == Consistency::kStale;
}

// The requests for locks are several requests, and a stale read may wait for its turn.
bool waits_only_for_leader(const RequestBody& body) {
  return !is_stale_read(body) && !std::holds_alternative<AcquireLock>(body) &&
         !std::holds_alternative<ReleaseLock>(body);
}

bool is_plain_stale_read(const RequestBody& body) {
  if (!is_stale_read(body)) return false;
  const Read& read = std::get<Read>(body);
  return std::holds_alternative<std::string>(read.of) && !read.max_staleness && !read.at_revision &&
         read.min_revision == kv::Revision();
}

// Returns whether the node leads, and it and all its followers have reported a full disk.
bool is_short_everywhere(const Node& node) {
  const raft::Raft& raft = node.replica->raft();
  return raft.state().shortage.of_disk() && raft.is_leader() &&
         std::ranges::all_of(raft.leading()->followers,
                             [](const auto& each) { return each.second.health.short_of_disk; });
}

bool has_effect_of(const raft::AdminRequest& request, const raft::Configuration& members) {
  if (const auto* add = std::get_if<raft::AddServer>(&request)) {
    const raft::Member* member = members.find(add->id);
    return member != nullptr && member->address == add->address &&
           (add->join_token == 0 || member->join_token == add->join_token);
  }
  if (const auto* move = std::get_if<raft::MoveServer>(&request)) {
    const raft::Member* member = members.find(move->member.id);
    return members.has(move->member) && member->http_address == move->http_address &&
           (move->keeps_address || member->address == move->address);
  }
  if (const auto* removal = std::get_if<raft::RemoveServer>(&request))
    return members.find(removal->id) == nullptr;
  const auto* promotion = std::get_if<raft::PromoteServer>(&request);
  return promotion != nullptr && members.is_voter(promotion->id);
}

}  // namespace

void RequestChecks::stepping(const Node& node, const std::vector<Input>& /*inputs*/) {
  const Replica& replica = *node.replica;
  const auto* follower = std::get_if<raft::Follower>(&replica.raft().role());
  before_ = {.had_leader = node.leads() || (follower != nullptr && follower->leader),
             .had_current_data = replica.data_age() && replica.rights_known(),
             .was_short = is_short_everywhere(node),
             .timeout = replica.raft().state().timeout};
}

void RequestChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                            const Output& output) {
  if (node.is_copy) return;
  Waiting& waiting = servers_[node.number];
  const Instant now = node.replica->raft().state().now;
  const bool had_leader = before_.had_leader || has_event<raft::FollowsLeader>(output) ||
                          has_event<raft::BecameLeader>(output);
  for (const Input& input : inputs) {
    if (const auto* request = std::get_if<ClientRequest>(&input)) take(node, *request, had_leader);
    const auto* gone = std::get_if<ClientGone>(&input);
    if (gone != nullptr && waiting.open.contains(gone->id))
      waiting.open.at(gone->id).abandoned = true;
  }
  for (const Reply& reply : output.replies) {
    const auto answered = waiting.open.extract(reply.id);
    if (!answered) continue;
    waiting.dues.erase({answered.mapped().due, reply.id});
    waiting.locks.erase(reply.id);
    check_answer(node, answered.mapped(), reply.outcome);
  }
  for (const RequestId id :
       had_leader ? std::exchange(waiting.leaderless, {}) : std::vector<RequestId>()) {
    if (const auto open = waiting.open.find(id); open != waiting.open.end())
      set_due(waiting, open->second, open->second.request.deadline);
  }
  for (const RequestId id : waiting.locks) {
    Open& open = waiting.open.at(id);
    if (now < open.arrived + std::get<AcquireLock>(open.request.body).wait)
      open.applied_in_time = node.replica->applied_index();
  }
  if (before_.was_short && is_short_everywhere(node)) check_nothing_grows(node, output);
  if (waiting.dues.empty()) return;
  const Open& first = waiting.open.at(waiting.dues.begin()->second);
  const char* invariant = is_plain_stale_read(first.request.body) && first.due == first.arrived
                              ? "stale-read-is-local"
                          : first.due < first.request.deadline ? "waits-for-leader"
                                                               : "answered-by-deadline";
  const Instant wakes = node.replica->deadline().value_or(Instant::max());
  check_timely(now < first.due && wakes <= first.due, invariant, [&] {
    return node.id.name() + " lets a request wait for more than " +
           duration_text(std::max(Duration(), first.due - first.arrived));
  });
}

void RequestChecks::take(const Node& node, const ClientRequest& request, bool had_leader) {
  Waiting& waiting = servers_[node.number];
  const raft::State& state = node.replica->raft().state();
  Open& open =
      waiting.open.emplace_hint(waiting.open.end(), request.id, Open{request, state.now, {}})
          ->second;
  open.applied_in_time = node.replica->applied_index();
  Instant due = request.deadline;
  if (before_.had_current_data && is_plain_stale_read(request.body)) due = state.now;
  if (!had_leader && waits_only_for_leader(request.body)) {
    const Duration timeout = std::max(before_.timeout, state.timeout);
    due = std::min(due, state.now + kTimeoutsWithoutLeader * timeout);
    waiting.leaderless.push_back(request.id);
  }
  set_due(waiting, open, due);
  if (std::holds_alternative<AcquireLock>(request.body)) waiting.locks.insert(request.id);
}

void RequestChecks::set_due(Waiting& waiting, Open& open, Instant due) {
  waiting.dues.erase({open.due, open.request.id});
  waiting.dues.emplace(open.due = due, open.request.id);
}

// --- Answers ------------------------------------------------------------------------------------

void RequestChecks::check_answer(const Node& node, const Open& open, const Outcome& outcome) const {
  if (const auto* refused = std::get_if<NotApplied>(&outcome))
    check_refusal(node, open, refused->reason);
  if (std::get_if<LockBusy>(std::get_if<LockAnswer>(&outcome)) != nullptr)
    check_busy_lock(node, open);
  if (const auto* done = std::get_if<AdminDone>(&outcome))
    check_change(std::get<raft::AdminRequest>(open.request.body), done->answer);
}

void RequestChecks::check_refusal(const Node& node, const Open& open, Refusal reason) {
  const raft::State& state = node.replica->raft().state();
  const RequestBody& body = open.request.body;
  if (reason == Refusal::kNoLeader && waits_only_for_leader(body) && !open.request.dictionary) {
    // A queued write gives up earlier, since one that is sent at the last moment ends unknown.
    const Duration least = std::min(kTimeoutsWithoutLeader * state.options.election_timeout,
                                    (open.request.deadline - open.arrived) * 3 / 4);
    check_timely(state.now - open.arrived >= least, "waits-for-leader", [&] {
      return node.id.name() + " refuses a request for lack of a leader after only " +
             duration_text(state.now - open.arrived);
    });
  }
  if (reason != Refusal::kShortOfDisk && reason != Refusal::kShortOfMemory) return;
  const auto* command = std::get_if<kv::Command>(&body);
  const bool only_frees = command != nullptr
                              ? std::holds_alternative<kv::Delete>(command->body) ||
                                    std::holds_alternative<kv::DeleteRange>(command->body) ||
                                    std::holds_alternative<kv::RevokeLease>(command->body) ||
                                    std::holds_alternative<kv::RevokeLeasesOf>(command->body) ||
                                    std::holds_alternative<kv::CloseSession>(command->body) ||
                                    std::holds_alternative<kv::Compact>(command->body)
                              : !std::holds_alternative<AcquireLock>(body);
  check_timely(!only_frees, "shortage-refuses-growth",
               [&] { return node.id.name() + " refuses a request that needs no space"; });
}

void RequestChecks::check_nothing_grows(const Node& node, const Output& output) {
  if (!output.persist || output.persist->rewrites_log || !output.events.empty()) return;
  for (const raft::Entry& entry : output.persist->entries) {
    const auto* encoded = std::get_if<raft::Command>(&entry.payload);
    if (encoded == nullptr) continue;
    check(!std::holds_alternative<kv::Put>(kv::decode_command(encoded->payload).value().body),
          "shortage-refuses-growth", node.id.name() + " takes a put, although all disks are full");
  }
}

// Within its TTL, a request loses its place only if a client deletes its key.
void RequestChecks::check_busy_lock(const Node& node, const Open& open) const {
  const auto& lock = std::get<AcquireLock>(open.request.body);
  const Duration waited = node.replica->raft().state().now - open.arrived;
  if (open.abandoned || waited >= lock.ttl || !checker_.locks().has_reliable_queue(lock.name))
    return;
  check_timely(waited >= lock.wait, "lock-waits", [&] {
    return node.id.name() + " calls lock " + lock.name + " busy after " + duration_text(waited);
  });
  // A search in slices may end late.
  if (node.replica_options.work_per_step < Setup().work_per_step) return;
  const kv::KeyRange queue = kv::KeyRange::of_prefix(Locks::line_of(lock.name));
  raft::Index index = open.applied_in_time;
  while (index <= checker_.commit_index() && checker_.model().range(queue, index).size() < 2)
    ++index;
  check_timely(index <= checker_.commit_index(), "lock-waits", [&] {
    return node.id.name() + " calls lock " + lock.name + " busy, although it was free";
  });
}

void RequestChecks::check_change(const raft::AdminRequest& request,
                                 const raft::AdminAnswer& answer) const {
  if (const auto* moved = std::get_if<raft::LeadershipTransferred>(&answer)) {
    const auto& target = std::get<raft::TransferLeadership>(request).target;
    check(target.value_or(moved->leader) == moved->leader, "change-told-as-it-is",
          "a transfer is said to be done, but " + moved->leader.name() + " leads");
  }
  const auto* changed = std::get_if<raft::ConfigurationChanged>(&answer);
  if (changed == nullptr) return;
  // A request that changes nothing waits for the end of a joint configuration, which may remove its
  // member.
  const raft::Configuration* before = checker_.configuration_before(changed->index);
  const bool is_done = has_effect_of(request, *changed->configuration) ||
                       (before != nullptr && before->joint() && has_effect_of(request, *before));
  check(changed->index <= checker_.commit_index() && !changed->configuration->joint() && is_done,
        "change-told-as-it-is",
        "a change of the members is said to be done at index " +
            std::to_string(changed->index.value()));
}

}  // namespace anchor::sim
