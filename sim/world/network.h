#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "sim/world/choices.h"
#include "sim/world/fault_counts.h"
#include "sim/world/setup.h"
#include "sim/world/tcp_flow.h"

namespace anchor::sim {

// One copy of a frame in transit.
struct Delivery {
  Instant at;
  Bytes frame;
  Bytes intact;  // differs from `frame` if that was corrupted
  Instant sent;
  // Number of the connection that carries the frame.
  std::uint64_t connection = 0;
};

// The links between nodes, one for each direction.
class Network {
 public:
  struct Speed {
    // The shortest time for a message. The background's jitter is added.
    Duration delay;
    Bandwidth bandwidth;
    // Number of the action that has set this speed; zero if the setup has.
    std::uint64_t set_by = 0;
  };

  Network(std::size_t nodes, const Background& faults, Choices& choices, FaultCounts& counts);

  // Returns what arrives, and when: nothing, or the frame and sometimes a duplicate.
  // `by_copy`: whether a process with a copy of the node's disk sends it. Duplicates may be much
  // older frames, but never those of the other process, which has connections of its own.
  // `overtakes`: whether it takes the second connection, which carries only small messages.
  // Requires: the link is not cut.
  std::vector<Delivery> send(std::size_t from, std::size_t to, const Bytes& frame, Instant now,
                             bool by_copy, bool overtakes);
  // Returns whether the connection that carries the delivery still exists.
  bool alive(std::size_t from, std::size_t to, const Delivery& delivery) const {
    return link(from, to).connection == delivery.connection;
  }

  // `number` names the cut, and is not zero.
  // `above_bytes` is as in Cut.
  void cut(std::size_t from, std::size_t to, std::uint64_t number, std::uint64_t above_bytes) {
    link(from, to).cut = number;
    link(from, to).cut_above_bytes = above_bytes;
  }
  // Heals the links whose latest cut has this number; without one, all links.
  void heal(std::uint64_t number = 0);
  bool drops(std::size_t from, std::size_t to, std::uint64_t bytes) const {
    return link(from, to).cut != 0 && bytes > link(from, to).cut_above_bytes;
  }
  // Returns whether the link drops all messages.
  bool is_cut(std::size_t from, std::size_t to) const { return drops(from, to, 1); }
  bool any_cut() const {
    return std::ranges::any_of(links_, [](const Link& each) { return each.cut != 0; });
  }
  bool connected(std::size_t from, std::size_t to) const {
    return !is_cut(from, to) && !is_cut(to, from);
  }
  // Loses everything in transit on this link.
  void reset(std::size_t from, std::size_t to);

  const Speed& speed(std::size_t from, std::size_t to) const { return link(from, to).speed; }
  void set_speed(std::size_t from, std::size_t to, Speed speed, bool temporary);
  // Gives the links whose speed this action has set their last speed that was not temporary.
  void end_speed(std::uint64_t set_by);
  // Returns whether an action has given some link a speed of its own.
  bool any_speed_set() const {
    return std::ranges::any_of(links_, [](const Link& each) { return each.speed.set_by != 0; });
  }

  // Ends the faults of the background on this link permanently, and lifts its limits.
  void make_perfect(std::size_t from, std::size_t to);

 private:
  using Past = std::array<Delivery, 8>;
  struct Link {
    Speed speed;
    Speed usual_speed = speed;
    TcpFlow flow{};
    std::uint64_t cut = 0;
    std::uint64_t cut_above_bytes = 0;
    bool perfect = false;
    std::uint64_t connection = 0;
    std::array<Instant, 2> last_arrival{};  // on each connection
    // Some earlier frames, to be sent again: the node's own, and those of a process with a copy.
    std::array<Past, 2> past{};
  };

  Link& link(std::size_t from, std::size_t to) { return links_[from * nodes_ + to]; }
  const Link& link(std::size_t from, std::size_t to) const { return links_[from * nodes_ + to]; }
  // Returns the frame again, or a much older one.
  Delivery duplicate(Past& past, const Delivery& delivery, std::size_t of);
  // Returns when a message of this size arrives.
  Instant arrival(Link& on, std::size_t of, Instant now, std::uint64_t bytes, bool overtakes);
  // Returns how long a message on the second connection is held up by the first one.
  Duration queueing(const Link& on, const TcpFlow::Path& path, std::size_t of, Instant now);
  // Returns how much longer than the shortest delay a message takes.
  Duration jitter(std::size_t of);
  // Returns how much later a message arrives because TCP must send a packet again.
  Duration resending(const TcpFlow::Path& path, std::size_t of, std::uint64_t bytes);
  Bytes corrupted(const Bytes& frame, std::size_t of);

  std::size_t nodes_;
  const Background& faults_;
  Choices& choices_;
  FaultCounts& counts_;
  std::vector<Link> links_;
};

}  // namespace anchor::sim
