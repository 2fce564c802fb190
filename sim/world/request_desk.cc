#include "sim/world/request_desk.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "sim/world/compressor.h"
#include "sim/world/first_disks.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

bool changes_members(const RequestBody& body) {
  const auto* admin = std::get_if<raft::AdminRequest>(&body);
  return admin != nullptr && !std::holds_alternative<raft::MoveServer>(*admin) &&
         !std::holds_alternative<raft::TransferLeadership>(*admin);
}

}  // namespace

void RequestDesk::submit(Node& node, const Request& request) {
  ANCHOR_ASSERT(node.up());
  Duration timeout = request.timeout;
  if (const auto* acquire = std::get_if<AcquireLock>(&request.body)) timeout += acquire->wait;
  last_deadline_ = std::max(last_deadline_, state_.now() + timeout);
  if (request.clients > 1) state_.count(FaultCounts::kCrowds);
  for (std::uint64_t client = 0; client < request.clients; ++client) {
    ClientRequest each{++last_id_, node.clock.at(state_.now()) + timeout, request.body,
                       request.caller};
    // Each user is a client, and its crowds are another. Each has a few connections of both kinds.
    const std::uint64_t sender = 2 * request.caller.user.value() + (request.clients > 1 ? 1 : 0);
    each.caller.sender = {.client = sender,
                          .connection = 4 * sender + each.id.value() % 4,
                          .unordered = each.id.value() % 2 == 0};
    auto* command = std::get_if<kv::Command>(&each.body);
    if (auto* put = command != nullptr ? std::get_if<kv::Put>(&command->body) : nullptr;
        put != nullptr && client > 0)
      put->value = Bytes::copy_of(std::string(put->value.text()) + "-" + std::to_string(client));
    if (changes_members(each.body)) {
      changes_.insert(each.id);
      last_change_ = state_.now();
    }
    const auto* admin = std::get_if<raft::AdminRequest>(&each.body);
    if (std::get_if<raft::TransferLeadership>(admin) != nullptr) transfers_.insert(each.id);
    const auto* add = std::get_if<raft::AddServer>(admin);
    if (add != nullptr && add->number == 0 && !request.never_starts)
      joiners_.emplace(each.id, *add);
    node.requests.insert(each.id);
    state_.tell(&Witness::requested, node, each);
    compress_request(node.replica->store(), each);
    state_.give(node, std::move(each));
  }
}

Node* RequestDesk::node_of(RequestId id) {
  const auto node = std::ranges::find_if(
      state_.nodes, [&](const Node& each) { return each.requests.contains(id); });
  return node == state_.nodes.end() ? nullptr : &*node;
}

void RequestDesk::answer(Node& node, const Reply& reply) {
  ANCHOR_ASSERT(node.requests.erase(reply.id) == 1, "each request is answered once");
  note_outcome(reply.outcome);
  state_.tell(&Witness::answered, node, reply.id, &reply.outcome);
  const bool change = changes_.erase(reply.id) != 0;
  if (change) last_change_ = state_.now();
  if (const auto* done = std::get_if<AdminDone>(&reply.outcome)) {
    if (std::holds_alternative<raft::LeadershipTransferred>(done->answer))
      state_.count(FaultCounts::kTransfers);
    if (const auto* made = std::get_if<raft::ConfigurationChanged>(&done->answer);
        made != nullptr && change)
      changed(reply.id, *made->configuration);
  }
  joiners_.erase(reply.id);
  if (!std::holds_alternative<OutcomeUnknown>(reply.outcome)) transfers_.erase(reply.id);
}

void RequestDesk::note_outcome(const Outcome& outcome) {
  Timeline& timeline = state_.timeline;
  timeline.note(outcome.index());
  if (const auto* read = std::get_if<ReadDone>(&outcome)) {
    timeline.note(read->item ? read->item->mod_revision().value() : 0);
    timeline.note(read->revision.value());
    timeline.note(static_cast<std::uint64_t>(read->age.value_or(Duration(-1)).count()));
  } else if (const auto* applied = std::get_if<WriteApplied>(&outcome)) {
    timeline.note(hash_bytes(kv::encode_result(applied->result).view(), 0));
  }
}

void RequestDesk::changed(RequestId id, const raft::Configuration& members) {
  state_.count(FaultCounts::kChanges);
  const auto joiner = joiners_.find(id);
  if (joiner == joiners_.end()) return;
  const raft::AddServer& add = joiner->second;
  const raft::Member* member = members.find(add.id);
  if (member == nullptr || member->join_token != add.join_token) return;
  // A founder has started without a token.
  const auto [started, first] = started_.try_emplace(member->peer(), add.join_token);
  check(member->incarnation != raft::Incarnation() && started->second == add.join_token,
        "empty-server-is-new-member",
        add.id.name() + " is admitted as the member that it was before it lost its disk");
  Node& node = *std::ranges::find(state_.nodes, add.id, &Node::id);
  if (!first || node.disk) return;
  // A new member cannot know that a copy is outdated.
  if (state_.copy.up()) state_.end_copy();
  node.address = member->address;
  node.disk.emplace(joiner_disk(member->peer(), members));
  state_.note(node, "joins");
  state_.start(node);
}

void RequestDesk::drop_all(Node& node) {
  for (const RequestId id : std::exchange(node.requests, {})) {
    if (changes_.erase(id) != 0) last_change_ = state_.now();
    joiners_.erase(id);
    state_.tell(&Witness::answered, node, id, nullptr);
  }
}

}  // namespace anchor::sim
