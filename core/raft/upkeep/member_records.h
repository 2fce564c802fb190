#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <map>
#include "core/raft/types/configuration.h"
#include "core/raft/types/progress.h"
#include "core/raft/types/raft_types.h"
#include "core/raft/types/step.h"

namespace anchor::raft {

// Detects servers that return with less data than they had: from an older copy of their data
// directory (a restored backup, a snapshot of a virtual machine), or from a copy that runs beside
// its original. Such a server may have forgotten votes and acknowledged entries, so it must neither
// vote nor acknowledge anything.
//
// The leader records the boot, term and committed index that each member has reached, and sends
// these records to all members, which store them. A server that connects reports the state that it
// started from. A member refuses the connection if that state is older than its record of the
// server.
// Why a server refuses another server's process.
struct StartRefusal {
  enum class Kind : std::uint8_t {
    kOutdated,   // its data directory is an older copy: the process must stop
    kDuplicate,  // another process of this member answers; may be temporary
  };
  Kind kind = Kind::kOutdated;
  std::string reason;
  bool lacks_only_entries = false;  // an outdated process has the right boot and term
};

class MemberRecords {
 public:
  explicit MemberRecords(std::vector<MemberRecord> stored) : records_(std::move(stored)) {}

  const std::vector<MemberRecord>& all() const { return records_; }
  // Returns null if there is no record of the member.
  const MemberRecord* find(const Peer& peer) const;

  // Merges `seen` into the member's record, keeping the highest boot, term and index. Returns
  // whether anything changed.
  bool raise(const MemberRecord& seen);
  // On a follower: merges the leader's records into these.
  void learn(const Configuration& configuration, const std::vector<MemberRecord>& records);
  // On the leader: records its own progress and that of its followers.
  void record(const Configuration& configuration, const MemberRecord& own,
              const Followers& followers, Index commit_index);
  // Returns a record of a follower's progress in the leader's term; nullopt if it has not answered.
  std::optional<MemberRecord> seen_in_term(const Progress& progress, Term term,
                                           Index commit_index) const;
  // Counts the changes that this server made as leader, to send each to a follower once.
  std::uint64_t revision() const { return revision_; }
  // Puts the records into the batch if it needs them. Returns whether it does.
  bool take_unwritten(PersistBatch& batch);

  // Returns the process of the member whose connection was accepted last; null if none is
  // connected.
  const ServerStart* connected(const Peer& peer) const;
  // Call when a connection was accepted. `leads`: this server is that member's leader. It then
  // records the start immediately, so that no other process is accepted with the same boot.
  void process_connected(const ServerStart& start, bool leads);
  // Call when that connection has ended. Has no effect if another process has connected meanwhile.
  // A leader that was elected after the process had connected records the start now.
  void process_disconnected(const ServerStart& start, bool leads);

 private:
  // Removes the records of other servers. Returns whether there were any.
  bool keep_members(const Configuration& configuration);
  void record_start(const ServerStart& start);
  void changed_as_leader();

  std::vector<MemberRecord> records_;
  std::uint64_t revision_ = 1;
  bool unwritten_ = false;
  std::map<Peer, ServerStart> connected_;
};

// Returns why `start` is outdated compared with `record`; nullopt if it is not.
std::optional<std::string> outdated(const MemberRecord& record, const ServerStart& start);

}  // namespace anchor::raft
