#include "sim/world/transport.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/base/random.h"
#include "core/codec/message_codec.h"
#include "core/raft/inspect/peer_checks.h"
#include "core/raft/types/overtaking.h"
#include "sim/world/round_trip_check.h"
#include "sim/world/unnamed_members.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// --- Sending ------------------------------------------------------------------------------------

void Transport::send(Node& node, const std::vector<raft::Message>& messages) {
  for (const raft::Message& message : messages) {
    if (raft::is_heartbeat_or_ping(message.body) && !has_second_connection(state_.setup)) continue;
    state_.tell(&Witness::sending, node, message);
    const Bytes frame = codec::encode_message(kClusterId, message);
    std::uint64_t header = 0;
    std::memcpy(&header, frame.data(), sizeof header);
    state_.timeline.note(header);
    // A sample suffices, and the header has the checksum.
    if (mix64(header) % 8 == 0)
      check_round_trip(message, codec::decode_message(kClusterId, frame), "a message");
    if (!is_unnamed(message.to.id)) post(node, route(node, message.to), message, frame);
  }
}

// Returns the process that a message reaches. A process with a copy gets what is sent to its
// address, unless the original process runs at the same address.
Node& Transport::route(const Node& sender, const raft::Peer& to) {
  const auto original = std::ranges::find(state_.nodes, to.id, &Node::id);
  ANCHOR_ASSERT(original != state_.nodes.end());
  Node& copy = state_.copy;
  if (!copy.up() || copy.id != to.id) return *original;
  const auto dialled = sender.peers.addresses().find(to.id);
  const bool to_original = original->up() && original->address == copy.address;
  const bool to_copy =
      dialled != sender.peers.addresses().end() && dialled->second == copy.address && !to_original;
  return to_copy ? copy : *original;
}

// A node can answer a peer that its configurations do not list only if the peer has connected, or,
// if the peer was removed, in reply to its hello.
bool Transport::reaches(Node& node, const raft::Message& message, const Node& receiver) {
  const auto said = node.said.find(message.to);
  node.peers.reach(node.replica->raft(), message.to,
                   said == node.said.end() ? nullptr : &said->second, state_.now());
  if (std::holds_alternative<raft::NotMember>(message.body)) return true;
  const auto dialled = node.peers.addresses().find(message.to.id);
  return dialled != node.peers.addresses().end() && dialled->second == receiver.address;
}

void Transport::post(Node& from, Node& to, const raft::Message& message, const Bytes& frame) {
  const auto ends = [&](Fate fate) {
    state_.tell(&Witness::passed, Passage{from, to, state_.now(), frame, fate});
  };
  if (!reaches(from, message, to)) return ends(Fate::kNoAddress);
  if (state_.network.is_cut(from.number, to.number)) {
    state_.count(FaultCounts::kCut);
    return ends(Fate::kCut);
  }
  if (const auto rule = take_rule(from, to, message)) {
    state_.count(FaultCounts::kIntercepted);
    if (rule->effect == Intercept::Effect::kDrop) return ends(Fate::kDropped);
    hold(from, to, frame, rule->late);
    if (rule->effect == Intercept::Effect::kDelay) return;
  }
  // As in io::PeerLink. Without a limit on the bandwidth, the first connection is never busy.
  const bool limited = state_.network.speed(from.number, to.number).bandwidth.limited();
  const bool overtakes = raft::is_heartbeat_or_ping(message.body) ||
                         (limited && raft::may_overtake(message.body, frame.size()) &&
                          has_second_connection(state_.setup));
  if (is_blocked(from, to, frame.size(), overtakes)) {
    state_.count(FaultCounts::kCut);
    return ends(Fate::kCut);
  }
  auto deliveries =
      state_.network.send(from.number, to.number, frame, state_.now(), from.is_copy, overtakes);
  if (deliveries.empty()) ends(Fate::kLost);
  if (limited && !overtakes && !deliveries.empty()) tell_growth(from, to, deliveries.front());
  for (Delivery& each : deliveries) {
    const Instant arrives = each.at;
    state_.timeline.at(arrives, [this, &from, &to, sender = from.start,
                                 delivery = std::move(each)] {
      arrive(from, to, sender, delivery, state_.network.alive(from.number, to.number, delivery));
    });
  }
}

// The receiver notices the bytes of a message that occupies a thin link for seconds.
void Transport::tell_growth(const Node& from, Node& to, const Delivery& delivery) {
  const Bandwidth bandwidth = state_.network.speed(from.number, to.number).bandwidth;
  const Instant begins = delivery.at - bandwidth.time_for(delivery.frame.size());
  for (Instant at = std::max(begins, state_.now()) + 1s; at < delivery.at; at += 1s) {
    state_.timeline.at(at, [this, &from, &to, delivery] {
      if (to.up() && state_.network.alive(from.number, to.number, delivery))
        state_.give(to, PeerMessageGrows{from.id});
    });
  }
}

// Returns whether the message is too large for the link, or waits behind one that is.
bool Transport::is_blocked(Node& from, Node& to, std::uint64_t bytes, bool overtakes) {
  // As in io/peer/kj_stream.cc.
  constexpr Duration kUnacknowledged = 5s;
  const bool too_large = state_.network.drops(from.number, to.number, bytes);
  if (overtakes || from.is_copy) return too_large;
  const std::pair link(from.number, to.number);
  const auto stuck = stuck_.find(link);
  if (stuck != stuck_.end() && stuck->second.process_number == from.process_number) return true;
  if (!too_large) return false;
  const Instant since = state_.now();
  stuck_[link] = {from.process_number, since};
  state_.in_process(from, kUnacknowledged, [this, &from, &to, link, since] {
    const auto still = stuck_.find(link);
    if (still == stuck_.end() || still->second.since != since) return;
    state_.count(FaultCounts::kTimeouts);
    state_.give(from, PeerTimedOut{to.id});
    reset(from, to);
  });
  return true;
}

// The messages that have waited are lost, so their connections must end.
void Transport::end_blockages() {
  for (const auto& [link, stuck] : std::exchange(stuck_, {}))
    reset(state_.nodes[link.first], state_.nodes[link.second]);
}

std::optional<Intercept> Transport::take_rule(const Node& from, const Node& to,
                                              const raft::Message& message) {
  if (rules_.empty()) return std::nullopt;
  rules_.remove_if([&](const Rule& rule) {
    const bool elected = rule.intercept.until_elected && state_.leader({~rule.intercept.from.bits});
    return rule.left == 0 || rule.until < state_.now() || elected;
  });
  for (Rule& rule : rules_) {
    const Intercept& wanted = rule.intercept;
    if (!wanted.from.has(from.number) || !wanted.to.has(to.number) ||
        (wanted.kind != MessageKind::kAny && wanted.kind != kind_of(message)) ||
        (wanted.term && wanted.term != message.term) ||
        (wanted.index && wanted.index != index_of(message))) {
      continue;
    }
    --rule.left;
    ++matches_[rule.number];
    return wanted;
  }
  return std::nullopt;
}

// A held message outlives its connection, since Raft must bear any delay.
void Transport::hold(Node& from, Node& to, const Bytes& frame, Duration late) {
  const Delivery delivery{state_.now() + late, frame, frame, state_.now()};
  held_until_ = std::max(held_until_, delivery.at);
  state_.timeline.at(delivery.at, [=, this, &from, &to, sender = from.start, calms = state_.calms] {
    arrive(from, to, sender, delivery, calms == state_.calms);
  });
}

// --- Receiving ----------------------------------------------------------------------------------

void Transport::arrive(Node& from, Node& to, const Start& sender, const Delivery& delivery,
                       bool connected) {
  // What a process with a copy has sent is lost when the process ends, as its connections are.
  const bool broken = !connected || (from.is_copy && from.start != sender);
  const Fate fate = !to.up() ? Fate::kReceiverDown
                    : broken ? Fate::kConnectionBroken
                             : receive(from, to, sender, delivery.frame);
  state_.tell(&Witness::passed, Passage{from, to, delivery.sent, delivery.intact, fate});
}

Fate Transport::receive(Node& from, Node& to, const Start& sender, const Bytes& frame) {
  state_.timeline.count_event();
  if (!welcomes(to, from, *sender)) return Fate::kRefused;
  // A damaged frame must be detected here and must not pass for another message.
  auto message = codec::decode_message(kClusterId, frame);
  if (!message) return Fate::kCorrupted;
  // The sender gave its address in the hello that began the connection.
  to.said[message->from] = from.address;
  state_.give(to, PeerMessage{std::move(*message)});
  return Fate::kDelivered;
}

// Returns whether the node accepts the connection. A connection begins with a hello, which says
// from what state the sender started.
bool Transport::welcomes(Node& node, Node& sender, const raft::ServerStart& start) {
  const raft::Raft& raft = node.replica->raft();
  const auto removed_at = raft::removed_at(raft, start.peer);
  const auto accepted = node.accepted.find(start.peer);
  if (accepted != node.accepted.end() && accepted->second == start.number) {
    // A removed member keeps its connection for as long as it still gets answers.
    if (!removed_at || node.peers.addresses().contains(start.peer.id)) return true;
    node.accepted.erase(accepted);
    node.said.erase(start.peer);
    state_.give(node, PeerDisconnected{start});
  }
  const auto refusal = raft::refuse_hello(raft, kClusterId, node.id, start);
  if (!refusal) {
    // Only the leader and a follower hear each other, and so can tell a clone from a restart.
    const bool displaces = sender.is_clone && node.accepted.contains(start.peer) &&
                           (node.leads() || state_.nodes[sender.number].leads());
    check(!displaces, "clone-has-no-effect",
          [&] { return node.id.name() + " accepts a second process of " + sender.id.name(); });
    node.accepted[start.peer] = start.number;
    state_.give(node, PeerConnected{start});
    return true;
  }
  const bool runs = sender.up() && *sender.start == start;
  if (runs && removed_at && state_.network.connected(node.number, sender.number)) {
    sender.peers.told_removed(node.id);
    state_.give(sender, PeerMessage{{.from = node.start->peer,
                                     .from_boot = node.start->boot,
                                     .to = start.peer,
                                     .term = {},
                                     .body = raft::NotMember{*removed_at}}});
  }
  if (!runs || refusal->kind != raft::HelloRefusal::Kind::kOutdated) return false;
  if (!node.is_copy && refusal->lacks_only_entries && sender.disk->dropped() > start.last_index) {
    if (!sender.paused) state_.refused_as_outdated(sender, node.start->peer);
    return false;
  }
  // A copy may refuse the other members too, which has no effect on them.
  if (!sender.is_copy) {
    check(node.is_copy, "refuses-no-newest-directory", node.id.name() + ": " + refusal->reason);
    return false;
  }
  state_.note(sender, "is refused: " + refusal->reason);
  state_.end_copy();
  return false;
}

// --- Actions ------------------------------------------------------------------------------------

void Transport::disconnect(const Node& process, Node& node) {
  const raft::ServerStart& start = *process.start;
  const auto accepted = node.accepted.find(start.peer);
  if (accepted == node.accepted.end() || accepted->second != start.number) return;
  node.accepted.erase(accepted);
  node.said.erase(start.peer);
  state_.give(node, PeerDisconnected{start});
}

void Transport::reset(Node& from, Node& to) {
  state_.count(FaultCounts::kResets);
  state_.network.reset(from.number, to.number);
  stuck_.erase({from.number, to.number});
  if (!from.up()) return;
  state_.give(from, PeerUnreachable{to.id});
  if (to.up()) disconnect(from, to);
}

void Transport::reject(Node& from, Node& to) {
  reset(from, to);
  refuse_later(from, to, [] { return true; });
  refuse_later(to, from, [] { return true; });
}

void Transport::refuse_later(Node& node, const Node& peer, std::function<bool()> is_refused) {
  if (!state_.setup.refusals || !node.up()) return;
  // As in io::PeerTransportOptions.
  const Duration backoff = state_.choices.between(25ms, 50ms, Stream::kRefusals, node.number);
  const Duration one_way =
      state_.setup.background.delay_most + state_.network.speed(node.number, peer.number).delay;
  state_.in_process(node, backoff + 3 * one_way,
                    [this, &node, &peer, is_refused = std::move(is_refused)] {
                      if (is_refused()) state_.give(node, PeerRefused{peer.id});
                    });
}

void Transport::connect_to(Node& node) {
  for (Node& other : state_.nodes) {
    if (&other == &node || !other.up() || other.paused) continue;
    if (state_.network.connected(other.number, node.number)) welcomes(node, other, *other.start);
  }
}

void Transport::cut(const Cut& cut) {
  state_.count(FaultCounts::kPartitions);
  const std::uint64_t number = state_.counts.of[FaultCounts::kPartitions];
  for (std::size_t from = 0; from < state_.nodes.size(); ++from) {
    for (std::size_t to = 0; to < state_.nodes.size(); ++to) {
      if (from == to || !cut.first.has(from) || !cut.second.has(to)) continue;
      state_.network.cut(from, to, number, cut.above_bytes);
      if (!cut.one_way) state_.network.cut(to, from, number, cut.above_bytes);
    }
  }
  state_.tell(&Witness::links_changed);
  state_.undo_after(cut.lasts, [this, number] {
    state_.network.heal(number);
    state_.tell(&Witness::links_changed);
  });
}

void Transport::set_link(const SetLink& link) {
  state_.count(FaultCounts::kSlowLinks);
  const std::uint64_t number = state_.counts.of[FaultCounts::kSlowLinks];
  Network& network = state_.network;
  for (std::size_t from = 0; from < state_.nodes.size(); ++from) {
    for (std::size_t to = 0; to < state_.nodes.size(); ++to) {
      const bool named = (link.first.has(from) && link.second.has(to)) ||
                         (link.first.has(to) && link.second.has(from));
      if (from == to || !named) continue;
      const Network::Speed& before = network.speed(from, to);
      const Network::Speed speed{link.round_trip.value_or(2 * before.delay) / 2,
                                 link.bandwidth.value_or(before.bandwidth), number};
      network.set_speed(from, to, speed, link.lasts.has_value());
    }
  }
  state_.undo_after(link.lasts, [this, number] { state_.network.end_speed(number); });
}

void Transport::intercept(const Intercept& intercept) {
  rules_.push_back({intercept, intercept.count.value_or(intercept.lasts ? UINT64_MAX : 1),
                    intercept.lasts ? state_.now() + *intercept.lasts : Instant::max(),
                    matches_.size()});
  matches_.push_back(0);
}

void Transport::heal() {
  state_.network.heal();
  end_blockages();
  rules_.clear();
  state_.tell(&Witness::links_changed);
}

void Transport::calm(Servers servers) {
  rules_.clear();
  held_until_ = {};
  end_blockages();
  for (std::size_t from = 0; from < state_.nodes.size(); ++from) {
    for (std::size_t to = 0; to < state_.nodes.size(); ++to) {
      if (servers.has(from) && servers.has(to)) state_.network.make_perfect(from, to);
    }
  }
}

bool Transport::disturbed() const {
  return state_.network.any_cut() || state_.network.any_speed_set() || !rules_.empty() ||
         !stuck_.empty() || held_until_ > state_.now();
}

}  // namespace anchor::sim
