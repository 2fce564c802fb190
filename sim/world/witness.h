#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/world/action.h"
#include "sim/world/simulated_node.h"

namespace anchor::sim {

// How a message's way ended.
enum class Fate : std::uint8_t {
  kDelivered,
  kLost,
  kCut,
  kDropped,  // by an Intercept
  kNoAddress,
  kReceiverDown,
  kConnectionBroken,
  kRefused,
  kCorrupted,
};

struct Passage {
  const Node& from;
  const Node& to;
  Instant sent;
  const Bytes& frame;  // as it was sent
  Fate fate;
};

using WatchRead = std::variant<Watches::Events, Watches::Resync, kv::Denied>;

template <typename Event>
bool has_event(const Output& output) {
  return std::ranges::any_of(
      output.events, [](const raft::Event& event) { return std::holds_alternative<Event>(event); });
}

// Visits the messages of a step, also those that wait for the disk.
template <typename Visit>
void for_each_message(const Output& output, const Visit& visit) {
  for (const raft::Message& message : output.messages) visit(message);
  for (const raft::DeferredMessage& deferred : output.messages_after_persist)
    visit(deferred.message);
}

// Is told what happens in a world, and cannot change it. A witness that finds a violation throws
// it.
class Witness {
 public:
  virtual ~Witness() = default;

  // Called before an action has its effects. If it is a Request, `first` is the ID that it gets.
  virtual void performing(const Action& /*action*/, RequestId /*first*/) {}
  // `what` continues a sentence whose subject is the node.
  virtual void noted(const Node& /*node*/, std::string_view /*what*/) {}

  // `stored` is what the disk held before the start.
  virtual void booted(const Node& /*node*/, const codec::StableState& /*stored*/) {}
  virtual void stopped(const Node& /*node*/) {}
  // Called while the node still has its disk.
  virtual void wiping(const Node& /*node*/) {}
  // Called before --force-new-cluster acts.
  virtual void forced(const Node& /*node*/) {}
  virtual void repairing(const Node& /*node*/) {}
  // Called for each question of a repair. `asked` is null if no node has the address, and `answer`
  // if there is none.
  virtual void asked_for_repair(const Node& /*node*/, const Node* /*asked*/,
                                const repair::Question& /*question*/,
                                const repair::Answer* /*answer*/) {}
  // Called when the answer to that question, or its failure, has arrived.
  virtual void took_repair_answer(const Node& /*node*/) {}
  // Called before the disk is changed as the outcome says.
  virtual void repaired(const Node& /*node*/, const repair::Outcome& /*outcome*/) {}
  virtual void stepping(const Node& /*node*/, const std::vector<Input>& /*inputs*/) {}
  // Called before the output is carried out.
  virtual void stepped(const Node& /*node*/, const std::vector<Input>& /*inputs*/,
                       const Output& /*output*/) {}
  // Called before the disk writes the batch.
  virtual void writing(const Node& /*node*/, const raft::PersistBatch& /*batch*/) {}
  virtual void sending(const Node& /*node*/, const raft::Message& /*message*/) {}
  virtual void passed(const Passage& /*passage*/) {}
  virtual void links_changed() {}

  virtual void requested(const Node& /*node*/, const ClientRequest& /*request*/) {}
  // Called once for each request. `outcome` is null if the process has ended first.
  virtual void answered(const Node& /*node*/, RequestId /*id*/, const Outcome* /*outcome*/) {}
  virtual void etcd_event(const Node& /*node*/, const EtcdEvent& /*event*/) {}
  // `watch` has the revision at which it begins.
  virtual void watch_opened(const Watch& /*watch*/) {}
  virtual void watch_read(const Node& /*node*/, const Watch& /*watch*/, const WatchRead& /*read*/) {
  }
};

}  // namespace anchor::sim
