#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "sim/world/world_state.h"

namespace anchor::sim {

// Carries the nodes' messages over the network, and accepts their connections as a server does.
class Transport {
 public:
  explicit Transport(WorldState& state) : state_(state) {}

  void send(Node& node, const std::vector<raft::Message>& messages);
  // Tells the node that the process's connection to it has ended.
  void disconnect(const Node& process, Node& node);
  // Breaks the connection. With Setup::refusals, the next attempts of both sides are refused.
  void reject(Node& from, Node& to);
  // Lets `node` try to connect to `peer` after a back-off. It is refused if `is_refused` then
  // holds.
  void refuse_later(Node& node, const Node& peer, std::function<bool()> is_refused);
  void connect_to(Node& node);

  // These require: the sets have no roles.
  void set_link(const SetLink& link);
  void cut(const Cut& cut);
  void intercept(const Intercept& intercept);
  void heal();
  void calm(Servers servers);
  // Returns whether messages may be lost or late because of an action.
  bool disturbed() const;
  bool has_rules() const { return !rules_.empty(); }
  // Returns the number of messages that each Intercept so far has affected.
  const std::vector<std::uint64_t>& matches() const { return matches_; }

 private:
  using Start = std::shared_ptr<const raft::ServerStart>;
  struct Rule {
    Intercept intercept;
    std::uint64_t left = 0;
    Instant until;
    std::size_t number = 0;  // in `matches_`
  };
  // A connection that a large message holds up.
  struct Stuck {
    std::uint64_t process_number = 0;  // of the sender
    Instant since;
  };

  void reset(Node& from, Node& to);
  void tell_growth(const Node& from, Node& to, const Delivery& delivery);
  bool is_blocked(Node& from, Node& to, std::uint64_t bytes, bool overtakes);
  void end_blockages();
  bool reaches(Node& node, const raft::Message& message, const Node& receiver);
  Node& route(const Node& sender, const raft::Peer& to);
  // Returns the rule that decides about the message, and uses it up.
  std::optional<Intercept> take_rule(const Node& from, const Node& to,
                                     const raft::Message& message);
  void post(Node& from, Node& to, const raft::Message& message, const Bytes& frame);
  void hold(Node& from, Node& to, const Bytes& frame, Duration late);
  void arrive(Node& from, Node& to, const Start& sender, const Delivery& delivery, bool connected);
  Fate receive(Node& from, Node& to, const Start& sender, const Bytes& frame);
  bool welcomes(Node& node, Node& sender, const raft::ServerStart& start);

  WorldState& state_;
  std::list<Rule> rules_;
  std::vector<std::uint64_t> matches_;
  Instant held_until_{};
  std::map<std::pair<std::size_t, std::size_t>, Stuck> stuck_;  // by sender and receiver
};

}  // namespace anchor::sim
