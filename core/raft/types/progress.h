#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <variant>
#include <vector>

#include <map>
#include "core/base/time.h"
#include "core/raft/types/lasting_delay.h"
#include "core/raft/types/raft_options.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// The leader does not know yet how much of the follower's log matches its own. It sends one
// AppendEntries at a time to find out.
struct Probe {
  // An AppendEntries with entries has not been answered yet. Until then only heartbeats are sent.
  bool waiting = false;
  // The size of the entries in the last such message.
  std::uint64_t bytes = 0;
};

// The leader has found where the logs match, and assumes that entries before `next` will arrive.
// The leader sends AppendEntries without waiting for answers (pipelining, dissertation 10.2),
// within a window.
struct Replicate {
  struct InFlight {
    Index last;
    std::uint64_t bytes;
    Instant sent;
  };
  // Ascending by `last`; all above the match index.
  std::deque<InFlight> in_flight;
  // Maximum number of messages in flight. It doubles with each round trip up to the limit in the
  // options (slow start, RFC 5681). After a loss this avoids sending the whole window again for
  // each rejected message.
  std::size_t window = 4;
  // Invariant: the sum over in_flight.
  std::uint64_t bytes_in_flight = 0;

  bool window_open(const Options& options) const;
  void sent(Index last, std::uint64_t bytes, Instant now);
  // Returns when the newest of the acknowledged messages was sent; nullopt if there is none.
  std::optional<Instant> acknowledged(Index match);
};

// The follower needs entries that were compacted, so the leader sends it a snapshot.
struct SendSnapshot {
  SnapshotFile file;
  std::uint64_t acknowledged_bytes = 0;
  std::uint64_t sent_bytes = 0;
  // The follower reports that it has no part of the snapshot, or has lost what it had.
  bool has_nothing = false;
  // Number of times that the follower received all of the snapshot and found it damaged.
  int refused = 0;
  // When the transfer began, or the follower was last asked how much it has.
  Instant asked{};
  // When the follower has last answered after a silence.
  Instant returned{};
  // What a missing part causes. A gap is reported for each part that follows it, so the leader goes
  // back only once, until there is progress or it asks again.
  enum class Gap : std::uint8_t { kUnexpected, kSuspected, kFilled };
  Gap gap = Gap::kUnexpected;
  // Maximum unacknowledged bytes. It follows what was acknowledged since `measured_from`, when
  // `measured_bytes` were.
  std::uint64_t window_bytes = 0;
  Instant measured_from{};
  std::uint64_t measured_bytes = 0;
};

// Entries that the leader retains for a lagging follower: those with an index above `after`. They
// are released when the follower stops responding, or reaches the index of the newest snapshot; a
// new member must also reach the entries in memory. Unless `sent_snapshot` is set, the leader also
// releases them when they exceed a quarter of Options::log_bytes.
struct KeptLog {
  Index after;
  // A snapshot was sent to the follower. If the log were cut now, the follower would need another
  // one. So the leader delays writes instead, as long as the follower makes progress.
  bool sent_snapshot = false;
};

// A learner catches up in rounds. Each round replicates the entries that the log held when the
// round began. When a round takes less than an election timeout, the learner is close enough to
// the end of the log to be promoted (dissertation 4.2.1).
struct CatchUp {
  Index target;
  Instant began;
};

// A read of entries from the leader's disk (log_reads.h).
struct PastRead {
  Instant requested{};
  std::uint64_t bytes = 0;
  Index log_end{};  // at the time of the request
};

// What a leader knows of one follower.
// Invariant: match < next <= the leader's last index + 1.
struct Progress {
  Peer peer{};
  // The newest boot that has answered in this term. Acknowledgements from earlier boots are void,
  // because the restart may have lost the entries.
  Boot boot{};
  // The next entry to send.
  Index next{};
  // The follower's log is durable and matches the leader's up to this entry.
  Index match{};
  // The newest heartbeat round that was sent to the follower, and the newest that it answered.
  Round round_asked{};
  Round round{};
  // The newest round whose AppendEntries it has answered.
  Round appended_round{};
  // When it was last heard at all, and on the connection for entries and snapshots.
  Instant last_heard{};
  Instant data_heard{};
  // The election timeout that suits its link (waits.h).
  Duration timeout{};
  // How long the newest round took, until that is added to the measurements.
  std::optional<Duration> round_trip{};
  // The time from sending entries until they are acknowledged, and when the newest acknowledged
  // ones were sent.
  LastingDelay acknowledging{};
  Instant acknowledged_sent{};
  // The start time of the newest round that the follower has answered.
  Instant led_at{};
  // When the follower's promise not to vote for another candidate ends, on the leader's clock.
  Instant promised_until{};
  // When the follower sent its newest answer, by the follower's own clock.
  Instant echo{};
  // The highest commit index that was sent to the follower.
  Index commit_told{};
  // The revision of the member records that were last sent to the follower.
  std::uint64_t member_records_told = 0;
  std::variant<Probe, Replicate, SendSnapshot> state{};
  std::optional<KeptLog> kept_log{};
  // The first entry of the read from the disk that is in progress for this follower, and the result
  // of the last read until it is sent (log_reads.h).
  std::optional<Index> reading{};
  std::vector<Entry> read_entries{};
  PastRead last_read{};
  // If not zero, the follower needs a snapshot of this entry or a later one, whatever its log
  // holds.
  Index snapshot_wanted{};
  // The snapshot that was too old to be sent, and until when the leader waits for the next one.
  Index stale_snapshot{};
  std::optional<Instant> fresh_snapshot_due{};
  // Whether the follower's disk or memory is nearly full. Until the follower answers, these copy
  // the leader's own flags, since servers of equal size fill up together.
  bool short_of_disk = false;
  bool short_of_memory = false;
  bool applies_late = false;
  // The follower asks for help with its data, or has given up its log. It cannot vote.
  bool being_repaired = false;
  // When a snapshot chunk was last sent to the follower. The follower that has waited longest gets
  // the next chunk. Restarting a transfer does not reset this time.
  Instant chunk_sent{};
  // When the follower last acknowledged more of the log or of a snapshot.
  Instant progressed{};
  // Set only for a learner that awaits its promotion.
  std::optional<CatchUp> catch_up{};

  bool replicating() const { return std::holds_alternative<Replicate>(state); }
  bool awaits_snapshot() const { return snapshot_wanted > Index(); }
  bool heard_within(Duration time, Instant now) const { return now - last_heard < time; }
  bool answers(Instant now) const { return heard_within(timeout, now); }
  // Returns the size of the entries or snapshot parts that were sent and not acknowledged.
  std::uint64_t bytes_in_flight() const;
  // Call for each message from the follower.
  void heard(Instant now);
  void probe_from(Index from);
  // Call when the connection was lost: messages in flight may not have arrived.
  void connection_lost();
  // Call when the follower has restarted: entries that it acknowledged before may be lost.
  void restarted(Boot newest);
};

// All members of the configuration except the leader.
using Followers = std::map<ServerId, Progress>;

}  // namespace anchor::raft
