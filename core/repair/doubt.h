#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/repair/damage.h"

namespace anchor::repair {

// How long a member with an incomplete last commit waits for silent members, by default.
inline constexpr Duration kTornCommitGrace = 30s;

// Finds the entries that an incomplete last commit may have had. A crash may have torn the commit,
// or the member has acknowledged it and the disk has damaged it later.
//
// A commit that looks torn is awaited only for the grace period, so that a power failure needs no
// operator. One that was written whole (Damage::damaged_commit) is awaited without a time limit:
// until a member has supplied its entries, a leader has answered, or all members have.
//
// Why an acknowledged write survives if a holder of all the commit's entries answers before the
// member takes part again:
//  1. A new term, a truncation and a new feature level go to the database, and not to the
//     write-ahead file. So the commit only appended, in the member's current term.
//  2. A leader counts acknowledgements only for entries of its own term. So if the commit has
//     helped to commit anything, it had an entry of the current term.
//  3. All logs that end in that term are prefixes of its leader's log, and are more up to date than
//     logs that end earlier. So the most up-to-date continuation has all such entries that were in
//     any answer, and it is only ever replaced by one that is at least as up to date.
//  4. That continuation is stored before the next member is asked (fetched_file.h), and a later
//     start begins with it. The member neither votes nor acknowledges until it is in the log.
//  5. Entries that the member never had do no harm: the log is still a prefix of some leader's, as
//     after an ordinary append.
//
// If the grace period ends first, each start asks again until the member has caught up. By then the
// term or the log may have changed. So 5 still holds, but 1 may not, and votes that were given stay
// valid. If a member knows of the acknowledgement, it refuses the short log (store_known_loss). The
// next start then lengthens the log or gives it up, so such refusals end.
class Doubt {
 public:
  // The result of the search.
  struct Finding {
    // Entries that the log has gained, also as a snapshot.
    std::uint64_t fetched = 0;
    // A member knows that the commit was acknowledged, so the disk has damaged it.
    bool was_acknowledged = false;
    // The commit was written whole, and no member has supplied all of its entries.
    bool lacks_damaged = false;
    // The grace period has ended it. These members may have more.
    bool timed_out = false;
    std::vector<raft::ServerId> unheard{};
  };

  // Requires: `damage` has a doubted end, and no holes.
  Doubt(const Damage& damage, Duration grace);

  void begin_round(Instant now);
  void ask(Question& question) const;
  // Returns whether to ask the same member again. Requires: the answer is no refusal.
  bool take(const Answer& answer);
  // Call after the last answer of a member, or its failure to answer.
  void end_visit();
  // Call when a snapshot is durable. Requires: it is after the stored log.
  void continue_from(raft::LogPosition snapshot);
  // Call when all members were asked, and no snapshot is to be expected.
  void end_round();

  bool is_over() const;
  // Returns the entries to append to the log.
  const std::vector<raft::Entry>& entries() const { return best_.entries; }
  raft::LogPosition end() const { return end_of(best_); }
  // Returns what must be stored before the next question; nullopt if that has not changed.
  std::optional<Fetched> take_unstored();
  Fetched fetched() const { return {stored_end_, ends_with_snapshot_, best_.entries, committed_}; }
  // Returns whether the log still lacks a committed entry that this member has acknowledged.
  bool lacks_acknowledged() const;
  // Returns whether the log still lacks entries of a damaged commit that the member may have
  // acknowledged, and that no operator has given up.
  bool awaits_damaged() const;
  Finding finding() const;
  Duration time_left() const { return time_left_; }

 private:
  struct Continuation {
    std::vector<raft::Entry> entries{};
    std::uint64_t bytes = 0;
  };

  raft::LogPosition end_of(const Continuation& continuation) const;
  raft::Index restored_end() const;
  void resume(raft::LogPosition after, const std::vector<raft::Entry>& entries);
  void keep_visited();
  bool extend(const std::vector<raft::Entry>& entries);
  void note_committed(raft::Index acknowledged);
  void heard_all_of(const raft::Peer& member);

  raft::Term term_;
  std::uint64_t feature_level_;
  std::optional<raft::LogPosition> damaged_;  // as in Damage
  bool gives_up_;
  raft::Index intact_end_;
  raft::LogPosition stored_end_;
  bool ends_with_snapshot_;
  bool is_unstored_ = false;
  // The most up-to-date continuation so far, and that of the member that is being asked.
  Continuation best_;
  Continuation visited_;
  // Where that member's tail ended at its first answer. Later entries were not in the commit.
  std::optional<raft::LogPosition> wanted_;
  // The same for a leader of this term or a later one, which has all that can be committed.
  std::optional<raft::LogPosition> enough_;
  raft::LogPosition certain_end_;  // of the last snapshot that was fetched

  // The highest entry that this member is known to have acknowledged, and the highest committed
  // one.
  raft::Index acknowledged_;
  raft::Index committed_;
  // The highest that a leader counts, if one has answered in this round.
  std::optional<raft::Index> counted_;

  std::set<raft::Peer> others_;
  std::set<raft::Peer> unheard_;  // in this pass
  // All members are heard twice. During the first pass, a leader may still have used this member's
  // acknowledgement to commit an entry, and then lost its own copy in a crash.
  int passes_left_ = 2;

  std::optional<Instant> grace_end_;
  Duration time_left_;  // at the beginning of the round
  bool timed_out_ = false;
};

// Returns the rest of a sentence whose subject is the member.
std::string describe(const Doubt::Finding& finding);

}  // namespace anchor::repair
