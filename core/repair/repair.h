#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/repair/damage.h"
#include "core/repair/doubt.h"
#include "core/storage/snapshot_receive.h"

namespace anchor::repair {

// The log is whole again once these mends are written.
struct Mended {
  Mends mends;
  std::optional<Doubt::Finding> doubt{};  // if the last commit was incomplete
};
// The member must move its log aside, and start with this state, its snapshots and an empty log. A
// leader then sends the rest (core/raft/election.h).
struct Shortened {
  codec::StableState state;
  std::string reason;
};
// The member must not start.
struct Refused {
  enum class WayOut : std::uint8_t {
    kJoinAgain,
    kRestore,  // there is no other voter
    kRestart,  // the disk has failed or is full
  };
  std::string reason;
  WayOut way_out = WayOut::kJoinAgain;
};
using Outcome = std::variant<Mended, Shortened, Refused>;

// Repairs a member before its replica starts, so that Raft never sees a hole. It asks the other
// members in rounds, one at a time, and takes the first of these that is possible:
//  1. It fills the holes with their entries.
//  2. It fetches a snapshot that covers them.
//  3. It gives up its log, but only if there is a leader. Until then it could not vote either way,
//     and its files may be the best that the cluster has left.
// If the last commit is incomplete, it then fetches what that may have had (doubt.h).
// It has no clock, and writes only what it has fetched, beside the snapshots.
class Repair {
 public:
  struct Call {
    std::string address;
    Question question;
  };

  // `snapshots` must outlive this object.
  Repair(Damage damage, storage::SnapshotFiles& snapshots, Duration grace = kTornCommitGrace);

  // Sets addresses to ask besides those of the members, from the next round on.
  void set_peers(std::vector<std::string> peers) { peers_ = std::move(peers); }
  // Returns the next call if it is time. Requires: the last call was answered.
  std::optional<Call> step(Instant now);
  // Takes the answer to the last call, or the reason why there is none.
  void answered(Instant now, const Result<Answer>& answer);
  // Returns when to call step().
  Instant deadline() const { return due_; }

  // Returns nullopt until the repair is over.
  const std::optional<Outcome>& outcome() const { return outcome_; }
  const Damage& damage() const { return damage_; }
  // Returns whether no damage is known to be left, so that the repair ends without an operator.
  bool only_doubts() const {
    return doubt_ && !doubt_->lacks_acknowledged() && !doubt_->awaits_damaged();
  }
  // Returns what this member is waiting for, and what the operator can do.
  std::string progress() const;

 private:
  struct Offer {
    std::string address;
    raft::SnapshotFile file;
    friend bool operator==(const Offer&, const Offer&) = default;
  };
  // What the members have said since the first of them was asked.
  struct Round {
    std::vector<std::string> addresses{};  // yet to be asked, the next one first
    std::optional<Offer> offer{};
    raft::LogPosition offered_end{};  // the most up to date among all offers
    raft::SharedConfiguration of_leader{};
    bool saves_snapshot = false;  // the leader
  };

  void begin_round();
  void take(const Answer& answer);
  bool fill(const std::vector<raft::Entry>& entries);
  void reach(raft::LogPosition position);
  void take_chunk(const Result<Answer>& answer);
  Result<bool> verify_snapshot();
  void drop_covered_holes();
  void end_round(Instant now);
  void conclude();
  void keep_fetched();
  void end_doubt();
  std::string awaited() const;
  std::string how_to_give_up() const;
  void give_up_log(const std::string& reason);

  Damage damage_;
  storage::SnapshotFiles& snapshots_;
  std::vector<std::string> peers_;
  // The members as another server knows them: some may have moved or joined.
  raft::SharedConfiguration heard_;
  Mends mends_;
  Duration grace_;
  std::optional<Doubt> doubt_;       // from when the holes are filled
  std::uint64_t fetched_bytes_ = 0;  // of entries
  Round round_;
  Instant due_{};
  std::optional<storage::SnapshotReceive> receive_;  // of round_.offer
  int failed_fetches_ = 0;                           // in a row
  bool repeats_chunk_ = false;
  bool fills_ = false;  // the last answer brought entries
  std::vector<Offer> damaged_offers_;
  // By address: why the last question had no answer.
  std::map<std::string, std::string> troubles_;
  std::optional<Outcome> outcome_;
};

}  // namespace anchor::repair
