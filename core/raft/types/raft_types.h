#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/strong.h"
#include "core/base/time.h"

namespace anchor::raft {

struct TermTag;
struct IndexTag;
struct WriteIdTag;
struct RoundTag;
struct BootTag;
struct IncarnationTag;
struct ClusterIdTag;

// A period with at most one leader, from 1; zero is before the first (dissertation 3.3).
using Term = Strong<TermTag>;
// A position in the log, from 1; zero is before the first entry.
using Index = Strong<IndexTag>;
// The number of a batch for the disk, from 1 within a boot. Batches complete in this order. Only a
// WriteId tells what is durable, never an index: an index may be truncated and appended again
// before its first write has finished.
using WriteId = Strong<WriteIdTag>;
// The number of a round of heartbeats, in which the leader asks all followers whether it still
// leads; from 1 within a term.
using Round = Strong<RoundTag>;
// The number of times a server has started on this data directory, from 1. Stored before the server
// sends any message.
using Boot = Strong<BootTag>;
// Distinguishes the data directories that have used the same server id: the index of the entry that
// admitted the server, or zero for a founder (a member since the cluster's bootstrap).
using Incarnation = Strong<IncarnationTag>;
// A random number, chosen when the cluster is bootstrapped. No two clusters share one.
using ClusterId = Strong<ClusterIdTag>;

// The name that the operator gives a server. It never changes, unlike the server's address.
class ServerId {
 public:
  ServerId() = default;
  explicit ServerId(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }
  bool empty() const { return name_.empty(); }

  auto operator<=>(const ServerId&) const = default;
  // Names are short, and compared in every step: this loop is faster than a call of memcmp.
  bool operator==(const ServerId& other) const {
    if (name_.size() != other.name_.size()) return false;
    for (std::size_t i = name_.size(); i > 0; --i) {
      if (name_[i - 1] != other.name_[i - 1]) return false;
    }
    return true;
  }

 private:
  std::string name_;
};

// Returns the names for a message: "n1, n2".
std::string names_of(const std::vector<ServerId>& ids);

// A server's id and incarnation. A server that lost its disk and was admitted again is a new peer,
// and is not bound by the votes and promises of its previous incarnation.
struct Peer {
  ServerId id;
  Incarnation incarnation;

  auto operator<=>(const Peer&) const = default;
};

// The URLs under which etcd's API lists a member, as they were given. An empty list stands for the
// member's address.
struct MemberUrls {
  std::vector<std::string> peer{};
  std::vector<std::string> client{};

  friend bool operator==(const MemberUrls&, const MemberUrls&) = default;
};

struct Configuration;

// The first entry of a new leader, which lets it commit in its own term (dissertation 6.4).
struct NoOp {
  friend bool operator==(const NoOp&, const NoOp&) = default;
};

// A command of the state machine, opaque to Raft.
struct Command {
  Bytes payload;
  friend bool operator==(const Command&, const Command&) = default;
};

// A configuration, in force as soon as it is appended (dissertation 4.1). Shared and immutable,
// because entries are often copied between log, messages and disk.
using SharedConfiguration = std::shared_ptr<const Configuration>;

struct Entry {
  Index index;
  Term term;
  std::variant<NoOp, Command, SharedConfiguration> payload;
};

// Returns whether index, term and contents are equal.
bool operator==(const Entry& a, const Entry& b);

// Returns an entry's size for windows and limits: its payload and a fixed overhead.
std::uint64_t entry_bytes(const Entry& entry);

// The index and term of an entry. Two logs that hold the same position are equal up to there
// (dissertation 3.5, Log Matching).
struct LogPosition {
  Index index;
  Term term;

  friend bool operator==(const LogPosition&, const LogPosition&) = default;
};

// Returns whether a log that ends at `a` is at least as up to date as one that ends at `b`
// (dissertation 3.6.1).
inline bool at_least_as_up_to_date(LogPosition a, LogPosition b) {
  return a.term != b.term ? a.term > b.term : a.index >= b.index;
}

// Identifies a snapshot's file within its cluster: equal values mean equal bytes.
struct SnapshotFile {
  LogPosition position;  // the last entry that it covers
  std::uint64_t size_bytes = 0;
  std::uint64_t checksum = 0;

  friend bool operator==(const SnapshotFile&, const SnapshotFile&) = default;
};

// The state that must survive a restart. It is stored before a message that depends on it is sent.
// Invariants: in one term the vote is set at most once; the longest promise and `distrusted` never
// fall.
struct HardState {
  Term term;
  std::optional<Peer> vote;
  // The longest time for which this server has promised a leader not to vote for another
  // (leader_lease.h).
  Duration longest_promise{};
  // The index at which this server's applied state was found to be wrong. Applying resumes only
  // after it installs another server's snapshot at this index or later. Zero if the state was never
  // found wrong; installing the snapshot does not reset it.
  Index distrusted{};
  // This server has given up a damaged log, and may lack entries that it had acknowledged
  // (election.h). Set only between two boots.
  bool log_end_unknown = false;
  // The snapshots here may hold a copy of another server's state, which no comparison of digests
  // has confirmed (DigestAgreement).
  bool may_be_copy = false;

  friend bool operator==(const HardState&, const HardState&) = default;
};

}  // namespace anchor::raft
