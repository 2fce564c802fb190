#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/kv/commands/command.h"
#include "core/kv/store/store.h"
#include "core/kv/store/store_jobs.h"
#include "core/raft/raft.h"
#include "core/raft/types/raft_options.h"
#include "core/replica/leases/pause_grace.h"
#include "core/replica/policy/raft_policy.h"
#include "core/replica/replica_io.h"
#include "core/replica/requests/unapplied_work.h"

namespace anchor {

struct ReplicaOptions {
  raft::Options raft{};
  std::uint64_t seed = 0;
  // How long a request waits for a leader before it is refused. If a request was sent to a leader
  // that has since been lost, this is also how long it still waits for the answer. That time is
  // only a heartbeat interval if the old leader is unreachable and has a successor.
  Duration leader_wait = 1200ms;
  // Maximum number of unanswered requests, and of bytes of commands in them. More are refused.
  std::size_t waiting_requests = 10'000;
  std::size_t waiting_bytes = 128 << 20;
  // Approximate maximum bytes of entries and their results applied by one Replica::advance(), which
  // runs once or twice per step. The next step continues, so that a long log does not delay
  // heartbeats.
  std::uint64_t apply_bytes = 1 << 20;
  // Approximate maximum kv::Work of one step for commands, and the same for each queue
  // of reads; not zero. Larger ones are sliced. The default takes a few milliseconds.
  std::uint64_t work_per_step = 64 << 10;
  // A leader admits short commands while their unapplied work is below this limit. The default is
  // about 8 MiB, or 10,000 small puts.
  std::uint64_t unapplied_work = 128 << 10;
  // A leader refuses a command whose copies of values would not fit into this much memory beside
  // the state.
  std::uint64_t memory_bytes = UINT64_MAX;
  // Maximum leases that a new leader loads per Replica::advance(), and that one log entry expires.
  std::size_t leases_per_step = 1000;
  // A snapshot is taken after this many bytes of entries.
  std::uint64_t snapshot_bytes = 64 << 20;
  // The snapshot of a larger state waits for up to this many bytes of entries (SnapshotSchedule).
  std::uint64_t long_log_bytes = 0;
  // The size of the pages in which the log is stored.
  std::uint64_t log_page_bytes = 4096;
  // Maximum size of this server's state and of a leader's snapshot together. Above it, the state is
  // dropped before the snapshot is loaded.
  std::uint64_t two_states_bytes = UINT64_MAX;
  // When disks or memory are nearly full, the leader drops the keys' history if it holds at least
  // this many bytes (HistoryCompaction). The default disables dropping.
  std::uint64_t dropped_history_bytes = UINT64_MAX;
  // How often replicas compare the digests of their states, provided that the states have
  // changed.
  Duration digest_interval = 10s;
  // The first dictionary is trained when the data has this size, and later ones after a growing
  // multiple of it was written.
  std::uint64_t training_bytes = 1 << 20;
  // The pause after each CompressionJob.
  Duration compression_pause = 20ms;
  // No dictionary is dropped this soon after another was added or retired: writes that are on their
  // way may use it, and would have to be sent again.
  Duration dictionary_grace = 10s;
  // Initial values of the replicated settings. This server proposes them if it is a founder of
  // the cluster and becomes leader before any command was written.
  std::vector<kv::SettingValue> first_settings{};
  // Checks the invariants after every step (core/raft/inspect/invariants.h).
  bool check_invariants = false;
};

// State shared by the parts of a replica. Each part is a class whose methods take this state as an
// argument.
struct ReplicaState {
  ReplicaState(ReplicaOptions with, raft::Recovered recovered, kv::Store recovered_store)
      : options(std::move(with)),
        copied_index(recovered.hard_state.may_be_copy ? recovered.snapshot_index() : raft::Index()),
        raft(options.raft, options.seed, std::move(recovered)),
        store(std::move(recovered_store)),
        applied_index(std::max(raft.state().snapshot_index(), raft.log().released_index())) {}

  // Returns whether `store` is right, as far as is known (Replica::serves).
  bool serves() const { return raft.state().trusts_state(); }
  bool may_be_copy() const { return copied_index != raft::Index(); }
  // Returns whether the store has not reached kv::kLowestLevel yet (LowestLevel).
  bool awaits_raise() const { return store.settings().feature_level < kv::kLowestLevel; }
  // Returns whether this server, as leader, would accept writes. While it would not, sessions and
  // leases must not expire, because clients cannot renew them.
  bool accepts_writes() const { return !stopping && !raft.paused() && serves() && !awaits_raise(); }
  // Proposes a command of the leader itself. Returns whether it is in the log now.
  bool propose(const kv::Command& command) {
    return append(kv::encode_command(command, Caller::server())).has_value();
  }
  // Proposes an encoded command.
  std::expected<raft::LogPosition, raft::ProposalRefused> append(const Bytes& command) {
    return policy.propose_dated(raft, command);
  }

  // Replaces the store. Later steps free the old one.
  void replace_store(kv::Store next) { unused_stores.add(std::exchange(store, std::move(next))); }

  // Returns ReplicaOptions::leader_wait, which grows like the election timeout.
  Duration leader_wait() const {
    const Duration timeout = raft.state().timeout;
    if (timeout == options.raft.election_timeout) return options.leader_wait;
    return options.leader_wait * timeout.count() / options.raft.election_timeout.count();
  }

  // Identifies this process in kv::Origin.
  std::uint64_t process() const { return mix64(options.seed) | 1; }

  // Returns until when this leader delays writes, because its log is nearly full; nullopt if it
  // does not.
  std::optional<Instant> writes_delayed_until() const {
    return policy.admission().delayed_until(raft);
  }

  // Returns whether a request of this lane may be proposed now. Requires: this server leads.
  bool admits(Lane lane) const {
    if (raft.paused()) return false;
    if (lane == Lane::kNoCommand) return true;
    return !awaits_raise() && unapplied.admits(lane, raft) && !writes_delayed_until();
  }

  const ReplicaOptions options;
  Instant now;  // the time of this step
  // `store` may stem from another server's snapshot at this index. Zero if it does not, or if it
  // has had the majority's digest since (DigestAgreement).
  raft::Index copied_index;
  raft::Raft raft;
  RaftPolicy policy;
  kv::Store store;
  // The newest entry that `store` includes. Invariant: all later entries are in memory.
  raft::Index applied_index;
  UnappliedWork unapplied{options.unapplied_work};
  PauseGrace pauses;
  MemoryRoom memory_room = MemoryRoom::kAmple;
  SmallestMemory smallest_memory{};
  // Whether the entry after that one is being applied in slices (SlicedCommands).
  bool applies_slices = false;
  // Whether the process is stopping, and so refuses its own clients.
  bool stopping = false;
  kv::StoreDisposal unused_stores;
  // The leader as of the last LeaderContact::update().
  std::optional<raft::KnownLeader> leader;
  // The context of the newest request for a read index.
  std::uint64_t last_read_context = 0;
  // Events of this step, besides those of `raft`.
  std::vector<raft::Event> events;
};

}  // namespace anchor
