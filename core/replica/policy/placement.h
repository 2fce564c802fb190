#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "core/raft/raft.h"

namespace anchor {

// Decides when a leader hands over, and to whom. Fitness outranks priority, and priority outranks
// distance. A server that has yielded as stalled, starved or far away rests: it is not chosen for a
// while, and for longer each time. So under steady conditions, moves end. Elections know none of
// this, and any voter can win one.
//
// A leader's search for a better voter has three states:
//
//   Steady --a voter is better--> Outdone --for kPatience rounds--> a move
//                                    |                                  ^
//                                    +---distance in doubt--> Measuring-+
//
// Each state returns to Steady when the advantage has gone. The functions that decide return a
// Move, and only carry_out() starts a transfer.
class Placement {
 public:
  // For this long, an operator's transfer ends only if the disk stalls or this server cannot lead.
  static constexpr Duration kOperatorsChoiceLasts = std::chrono::hours(1);
  // The rests of this server. A machine that stays slow is soon left alone for good. A rest
  // doubles only after the last one has passed, so it cannot overflow.
  static constexpr raft::Rest kRests{.first = std::chrono::minutes(10),
                                     .longest = Duration::max(),
                                     .memory = std::chrono::days(1)};

  // Starts the transfer that an operator or a shutdown asks for, and returns its target. Without a
  // target it chooses the best successor, and this process then rests. Requires: this server leads.
  std::expected<raft::ServerId, raft::AdminRefused> request_transfer(
      raft::Raft& raft, const std::optional<raft::ServerId>& target, const std::string& reason);
  // Call when a member refuses this process as outdated. A leader then hands over: contradicting
  // histories are found only under a leader whose messages every member accepts.
  void refused_as_outdated() { term_.refused_as_outdated = !has_yielded_; }

  // Call when this server has become the leader.
  void begin_term(const raft::Raft& raft);
  // Hands over if another voter has long been clearly better: this process has a blocked path, is
  // starved, has a lower priority, or is far from the rest. Call with each round of pings.
  // Requires: this server leads.
  void compare_with_voters(raft::Raft& raft);
  // Hands over if this leader is removed, if its state is known to be wrong, if a member refuses
  // its process, or if its disk is stalled while a quorum's disks are clearly faster. Continues a
  // measurement. Requires: this server leads.
  void advance(raft::Raft& raft);
  void take(const raft::State& state, const raft::LeaderNews& news);

  // Returns what this server says about itself in a Pong.
  raft::Fitness own_fitness(const raft::State& state) const;
  // Returns the prepared voter that should lead next; null if there is none. Requires: this server
  // leads.
  static const raft::Progress* best_successor(const raft::Raft& raft);

  const raft::Rest& rest() const { return rest_; }
  // No move for priority or speed begins before then.
  Instant stays_until() const { return term_.stays_until; }
  bool has_tried_successors() const { return !tried_successors_.empty(); }

 private:
  enum class Cause : std::uint8_t {
    kChosen,    // an operator has named the target
    kSentAway,  // an operator or a shutdown wants any other leader
    kUnfit,     // the leader is stalled, starved or far away
    kOther,
  };
  struct Move {
    raft::ServerId target;
    Cause cause;
    std::string reason;
  };
  enum class Advantage : std::uint8_t { kPaths, kProcessor, kPriority, kDistance };
  struct Rival {
    const raft::Progress& progress;
    const raft::Fitness& fitness;
    Advantage advantage;
  };

  // No voter is clearly better.
  struct Steady {};
  // A voter has been clearly better, but not for long enough.
  struct Outdone {
    // In how many more rounds of pings a better voter was found than was not. Invariant: above
    // zero.
    int rounds = 0;
    // In one of those rounds, this process was short of processor time. Some timers of a starved
    // process are on time by chance, so half the lag then suffices.
    bool starved = false;
    // In one of those rounds, the leader's own entries could explain its distance.
    bool distance_in_doubt = false;
  };
  // A leader's own entries may queue before its links, which looks like distance, and would delay
  // any other leader too. So proposals are held until a round has crossed the empty links.
  // Invariant: a leader has a raft::Hold exactly in this state.
  struct Measuring {
    raft::ServerId rival;
    // When the last entries were committed.
    std::optional<Instant> drained{};
  };

  // What lasts for one term of leadership.
  struct TermState {
    std::variant<Steady, Outdone, Measuring> search{};
    // Of the newest transfer.
    Cause cause = Cause::kOther;
    Instant stays_until{};
    // When an unfit leader may next try to hand over.
    Instant next_attempt{};
    bool refused_as_outdated = false;
  };

  std::optional<Move> move_if_unfit(const raft::Raft& raft) const;
  std::optional<Move> move_if_outdone(raft::Raft& raft);
  std::optional<Move> move_if_measured_far(raft::Raft& raft, Measuring& measuring);
  static Move move_to(const raft::ServerId& rival, Advantage advantage);
  void carry_out(raft::Raft& raft, const Move& move);

  std::optional<Advantage> advantage_of(const raft::Raft& raft, const raft::Fitness& other) const;
  std::optional<Rival> best_rival(const raft::Raft& raft) const;
  void note_tried(const raft::State& state, const raft::ServerId& id);
  void begin_measuring(raft::Raft& raft, const raft::Progress& rival);
  void end_measuring(raft::Raft& raft);

  TermState term_;
  raft::Rest rest_ = kRests;
  // The servers to which this one has tried to move its leadership of its own accord.
  std::map<raft::ServerId, raft::Rest> tried_successors_;
  // When this server has last lost its leadership without handing it over.
  std::optional<Instant> deposed_;
  // This process has handed over because a member refuses it as outdated. Once is enough: if the
  // next leader is refused too, it would only hand leadership back.
  bool has_yielded_ = false;
};

}  // namespace anchor
