#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/raft/configuration.h"
#include "core/raft/raft_types.h"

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

// What a server reports about itself when it connects. It does not change while the process runs.
struct ServerStart {
  Peer peer;
  Boot boot;
  // A random number for each process, to tell apart two processes with the same boot. Zero if the
  // server's version has no such number.
  std::uint64_t number = 0;
  // The term and the last log index with which the process started.
  Term term;
  Index last_index;
  // The newest feature level that the process knows (core/replica/features.h).
  std::uint64_t feature_level = 1;
  // The server knows that its log may be shorter than it was, and does not vote (log_end.h).
  bool log_end_unknown = false;

  friend bool operator==(const ServerStart&, const ServerStart&) = default;
};

// The highest boot, term and committed index that a member is known to have reached.
struct MemberRecord {
  Peer peer;
  Boot boot;
  std::uint64_t start_number = 0;  // of that boot; zero: unknown
  Term term;
  // The highest committed entry that the member has acknowledged. It is never truncated.
  Index index;

  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};

// Why a server refuses another server's process.
struct StartRefusal {
  enum class Kind : std::uint8_t {
    kOutdated,   // its data directory is an older copy: the process must stop
    kDuplicate,  // another process of this member answers; may be temporary
  };
  Kind kind = Kind::kOutdated;
  std::string reason;
};

struct PersistBatch;
struct State;
struct Follower;
struct Candidate;
struct Leader;
using Role = std::variant<Follower, Candidate, Leader>;

class MemberRecords {
 public:
  explicit MemberRecords(std::vector<MemberRecord> stored) : records_(std::move(stored)) {}

  const std::vector<MemberRecord>& all() const { return records_; }
  // Returns null if there is no record of the member.
  const MemberRecord* find(const Peer& peer) const;

  // Merges `seen` into the member's record, keeping the highest boot, term and index. Returns
  // whether anything changed.
  bool raise(const MemberRecord& seen);
  // Removes the records of servers that are not in the configuration. Returns whether anything
  // changed.
  bool keep_members(const Configuration& configuration);

 private:
  std::vector<MemberRecord> records_;
};

// Returns why `start` is outdated compared with `record`; nullopt if it is not.
std::optional<std::string> outdated(const MemberRecord& record, const ServerStart& start);

// Returns why this server must refuse the process; nullopt if it may accept it.
std::optional<StartRefusal> refuse_start(const State& state, const Role& role,
                                         const ServerStart& start);
// Returns the process of the member whose connection was accepted last; null if none is connected.
const ServerStart* connected_process(const State& state, const Peer& peer);
// Returns whether the leader has heard the process within an election timeout. A new leader treats
// every member as heard during its first election timeout.
bool follower_answers(const State& state, const Leader& leader, const ServerStart& process);
// Call when a connection from the process was accepted. The leader records the start immediately,
// so that no other process is accepted with the same boot.
void process_connected(State& state, bool leads, const ServerStart& start);
// Call when that connection has ended. Has no effect if another process has connected meanwhile. A
// leader that was elected after the process had connected records the start now.
void process_disconnected(State& state, bool leads, const ServerStart& start);
// Updates the leader's records, at most once a second. Does nothing if this process has no start
// number.
void record_members(State& state, Leader& leader);
// Puts the records into the batch if they have changed since the last call. Returns whether they
// have.
bool take_unwritten_records(State& state, PersistBatch& batch);
// Merges the leader's records into this server's.
void learn_member_records(State& state, const std::vector<MemberRecord>& records);

}  // namespace anchor::raft
