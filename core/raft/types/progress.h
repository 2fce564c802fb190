#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <variant>
#include <vector>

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
  // A gap is reported for each part that follows it, so the leader goes back only once, until there
  // is progress or it asks again.
  bool went_back = false;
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

// The leader's rounds of heartbeats, as far as they concern one follower. Reads and leases rest on
// them (reads.h, leader_lease.h).
struct Rounds {
  // The newest round for reads for which the leader has chosen this follower.
  Round chosen{};
  // The newest round that was sent to the follower, and the newest that it has answered.
  Round asked{};
  Round answered{};
  // The last round that was sent while `appended` had caught up. No earlier one awaits its answer.
  Round awaited{};
  // The newest round that it has answered on the connection for entries. If this stays behind
  // `asked`, a large message is in the way, and the round is repeated in a Heartbeat.
  Round appended{};
  // When the round `answered` began. The follower still followed this leader at some later time.
  // The arrival of the answer would prove nothing, since the answer may have waited for any time in
  // the network, or while this process was paused.
  Instant led_at{};
  // When the follower's promise not to vote for another candidate ends, on the leader's clock. It
  // counts from the start of a round for the same reason, and is shortened for the clocks' drift.
  Instant promised_until{};
  // When the follower sent its newest answer, by its own clock. The leader only sends this back, so
  // that the follower can bound the age of its data without comparing two clocks.
  Instant echo{};
};

// How fast the follower's link and disk are. No guarantee depends on these figures.
struct Timing {
  // When it was last heard on the connection for entries and snapshots. Heartbeats take another
  // connection, and may arrive while this one is blocked (blockage.h).
  Instant data_heard{};
  // How long the newest round took, until that is added to the measurements. Of the answers that a
  // pause has held up, only the last one thus counts.
  std::optional<Duration> round_trip{};
  // The same, but it stays. Reads ask the fastest followers.
  Duration last_round_trip{};
  // The time from sending entries until they are acknowledged, and when the newest acknowledged
  // ones were sent. An idle follower's delay may be old, which the second field shows.
  LastingDelay acknowledging{};
  Instant acknowledged_sent{};
};

// What was last sent to the follower beside entries, so that it is sent only when it has changed.
struct Told {
  Index commit_index{};
  // A revision. It is reset when a message may be lost, because no heartbeat repeats the records.
  std::uint64_t member_records = 0;
};

// What the follower says about itself.
struct Health {
  // Whether its disk or memory is nearly full. Until the follower answers, these copy the leader's
  // own flags, since servers of equal size fill up together.
  bool short_of_disk = false;
  bool short_of_memory = false;
  bool applies_late = false;
  bool awaits_commits = false;
  // It asks for help with its data, or has given up its log. It cannot vote.
  bool being_repaired = false;
  // If not zero, its state is wrong or was dropped. It then needs a snapshot of this entry or a
  // later one, whatever its log holds.
  Index snapshot_wanted{};
};

// What the leader keeps and waits for while the follower is far behind (snapshot.h). These fields
// are not in SendSnapshot, because they must outlast a transfer that is restarted or has ended.
struct Backlog {
  std::optional<KeptLog> kept_log{};
  // When the follower last acknowledged more of the log or of a snapshot. A follower that only
  // answers heartbeats must not keep the log from being cut.
  Instant progressed{};
  // When it was last sent a chunk. The follower that has waited longest gets the next one.
  Instant chunk_sent{};
  // The snapshot that was too old to be sent, and until when the leader waits for the next one.
  Index stale_snapshot{};
  std::optional<Instant> fresh_snapshot_due{};
};

// Reads of entries from the leader's disk for the follower (log_reads.h).
struct DiskReads {
  struct Request {
    Instant requested{};
    std::uint64_t bytes = 0;
    Index log_end{};  // at the time of the request
  };

  // The first entry of the read that is in progress.
  std::optional<Index> pending{};
  // The result of the last read, until it is sent. Progress::next may have moved meanwhile.
  std::vector<Entry> entries{};
  // Paces the reads for a learner against the clients' writes.
  Request last{};
};

// What a leader knows of one follower.
// Invariant: match < next <= the leader's last index + 1.
struct Progress {
  Peer peer{};
  // The newest boot that has answered in this term. Acknowledgements from earlier boots are void,
  // because the restart may have lost the entries.
  Boot boot{};
  // The next entry to send. It is a guess, which a rejection corrects.
  Index next{};
  // The follower's log is durable and matches the leader's up to this entry. Commitment counts
  // this index, so it comes only from acknowledgements, and falls only with a new boot.
  Index match{};
  std::variant<Probe, Replicate, SendSnapshot> state{};
  // When the follower was last heard, and the election timeout that suits its link (waits.h). A new
  // leader counts every follower as just heard, or it would step down before the first answers.
  Instant last_heard{};
  Duration timeout{};

  Rounds rounds{};
  Timing timing{};
  Told told{};
  Health health{};
  Backlog backlog{};
  DiskReads disk_reads{};
  // Set only for a learner that awaits its promotion.
  std::optional<CatchUp> catch_up{};

  bool replicating() const { return std::holds_alternative<Replicate>(state); }
  bool awaits_snapshot() const { return health.snapshot_wanted > Index(); }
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
