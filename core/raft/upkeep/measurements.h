#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "core/raft/types/configuration.h"
#include "core/raft/types/lasting_delay.h"
#include "core/raft/types/message.h"

namespace anchor::raft {

// How fast this server's links and its process are, and what the other voters say about theirs. The
// figures decide how long servers wait and which one leads, but nothing that safety depends on.
class Measurements {
 public:
  struct Link {
    LastingDelay round_trip{};
    std::optional<Duration> shortest_round_trip{};
    // From the peer's newest Pong, and when that arrived.
    std::optional<Fitness> fitness{};
    Instant answered{};
    std::uint64_t unanswered_pings = 0;
  };
  // A process is starved if its timers are usually this late.
  static constexpr Duration kStarvedLag = 15ms;

  // Returns null if nothing is known about the peer.
  const Link* link(const ServerId& id) const;
  void add_round_trip(const ServerId& id, Duration sample, Instant now);
  void add_fitness(const ServerId& id, const Fitness& fitness, Instant now);
  // Returns what the peer has said about itself; null if it has not answered the last few pings.
  const Fitness* fitness(const ServerId& id, Instant now) const;
  void note_ping(const ServerId& id) { ++links_[id].unanswered_pings; }
  // Returns whether the peer was sent several pings since its last answer, or since this process
  // began.
  bool is_silent(const ServerId& id) const;
  void keep_only(const Configuration& members);

  // When the next pings are due, and when the last ones were sent.
  std::optional<Instant> ping_due() const { return ping_due_; }
  Instant pinged() const { return pinged_; }
  // Call when pings are sent. Their lateness is a sample of the lag.
  void note_pings(Instant now, Duration pause);
  // Returns the median lateness of the last pings.
  Duration lag() const;

  // Call for each election that no transfer has caused.
  void note_election(Instant now);
  std::size_t elections_since(Instant time) const;

 private:
  std::map<ServerId, Link> links_;
  std::optional<Instant> ping_due_;
  Instant pinged_{};
  std::array<Duration, 15> lags_{};  // the newest last
  std::deque<Instant> elections_;    // the newest ones
};

}  // namespace anchor::raft
