#pragma once

#include <cstdint>
#include <deque>

#include "core/kv/store/store.h"
#include "core/raft/types/step.h"

namespace anchor::storage {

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
  };

  // `store` is the state of the newest snapshot in `recovered`, which has its hard state and commit
  // index already. Both must outlive this object.
  LogReplay(const Options& options, raft::Recovered& recovered, kv::Store& store);

  // Requires: the first entry follows recovered.base, and each other one its predecessor.
  void add(raft::Entry entry);
  // Sets the entries of `recovered`.
  void finish();

 private:
  bool release_oldest();

  const Options options_;
  raft::Recovered& recovered_;
  kv::Store& store_;
  raft::Index snapshot_index_;
  // Later entries stay in memory.
  raft::Index last_to_apply_;
  std::deque<raft::Entry> tail_;
  std::uint64_t tail_bytes_ = 0;
};

}  // namespace anchor::storage
