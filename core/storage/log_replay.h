#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/side_job.h"
#include "core/kv/store/store.h"
#include "core/raft/types/step.h"

namespace anchor::storage {

// Where a replay ends. By default it applies the whole log.
struct ReplayStop {
  // Neither this entry nor a later one is applied.
  std::optional<raft::Index> before{};
  // No entry is applied once the state has reached this revision.
  std::optional<kv::Revision> revision{};
};

// Takes the entries of a log that is being recovered. It applies the oldest ones and keeps only
// their outline, so that a start needs no more memory than a running server. The replica applies
// the rest.
class LogReplay {
 public:
  struct Options {
    // Bytes of the newest entries that stay in memory (raft::Options::tail_bytes).
    std::uint64_t tail_bytes = UINT64_MAX;
    // Also applies entries that are not known to be committed, and ignores verdicts. The result is
    // then only fit for a new cluster.
    bool applies_all = false;
    // Only with `applies_all`. Later entries are added to the outline, but not applied.
    ReplayStop stop{};
    // For the checksums and hashes of later entries, while earlier ones are applied.
    StartJob start_job = run_job_now;
  };

  // `store` is the state of the newest snapshot in `recovered`, which has its hard state and commit
  // index already. Both must outlive this object.
  LogReplay(const Options& options, raft::Recovered& recovered, kv::Store& store);

  // Requires: the first entry follows recovered.base, and each other one its predecessor.
  void add(raft::Entry entry);
  // Sets the entries of `recovered`.
  void finish();
  // Returns the first entry that `stop` has left out; nullopt if there is none.
  std::optional<raft::Index> stopped_at() const { return stopped_at_; }

 private:
  bool release_oldest();
  bool replay_oldest();
  void await_hashes();
  void decode_ahead();

  const Options options_;
  raft::Recovered& recovered_;
  kv::Store& store_;
  raft::Index snapshot_index_;
  // Later entries stay in memory.
  raft::Index last_to_apply_;
  std::optional<raft::Index> stopped_at_;
  std::deque<raft::Entry> tail_;
  // The commands to apply for the first entries of `tail_`.
  std::deque<std::optional<kv::Command>> decoded_;
  // So many of them have their hashes. The others belong to `hashing_`.
  std::size_t hashed_count_ = 0;
  AwaitJob hashing_;
  std::uint64_t tail_bytes_ = 0;
};

}  // namespace anchor::storage
