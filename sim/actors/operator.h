#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// Changes the members and moves leadership from time to time. Like a person or a script, the
// operator sends requests to any node, starts most servers that were admitted, and wipes most that
// were removed.
class Operator {
 public:
  Operator(const Mix& mix, Driver& driver, Users& users, Choices& choices);

  void start();
  // Changes a member or the leader; in a mix without such changes, only the leader.
  void act_now();
  // Sends no new requests. Those that were sent may still take effect.
  void stop() { stopped_ = true; }

  // Adds a spare server and tries until `until` to make it the leader. A server that is down
  // meanwhile then finds a leader that it has never heard of. Returns the new server; nullopt if
  // there is no leader or no spare server.
  std::optional<std::size_t> let_newcomer_lead(Instant until);
  // Tries until `until` to make this server the leader.
  void hand_over_to(std::size_t number, Instant until);

 private:
  // A server that is to be added.
  struct Joiner {
    std::size_t node = 0;
    std::uint64_t token = 0;
    bool learner = false;
    bool never_starts = false;
    std::uint64_t tries = 0;
  };

  void later();
  void act();
  void add(std::size_t number);
  void ask_to_join(const Joiner& joiner);
  void joined(const Joiner& joiner, const Outcome* outcome);
  raft::AddServer request_of(const Joiner& joiner) const;
  bool is_admitted(const Joiner& joiner, const Outcome* outcome) const;
  void admit(const Joiner& newcomer, Instant until);
  const raft::Member& choose_leaving(const raft::Configuration& configuration);
  void fail_silently(Server server);
  void remove();
  void remove_during_repairs();
  void removed(const raft::Member& member, const Outcome* outcome);
  void lose_disk();
  void promote();
  void move();
  void transfer();
  // Chooses a caller and sends the request.
  void ask(const raft::AdminRequest& request, const Driver::Answer& callback = nullptr,
           bool never_starts = false);
  // Sends the request to any node that is up, and often to a leader.
  void send(Request request, const Driver::Answer& callback);
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kOperator); }
  // Returns the members as some node knows them; null if no node is up.
  const raft::Configuration* any_configuration();

  const Mix& mix_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  // Whether each node is being added.
  std::vector<bool> joining_;
  bool stopped_ = false;
};

}  // namespace anchor::sim
