#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/base/result.h"
#include "core/raft/types/raft_types.h"
#include "io/storage/lmdb.h"

namespace anchor::io {

// The records at the beginning of raft.db that a snapshot has made obsolete. There may be gigabytes
// of them, and removing them together would delay every write and vote behind it. So transactions
// remove them in steps: more than they append, since the file would grow otherwise.
class ObsoleteRecords {
 public:
  // What a transaction has appended.
  struct Appended {
    std::size_t count = 0;
    std::uint64_t bytes = 0;
  };

  // `stored` is the value of db::kDiscardedKey.
  ObsoleteRecords(raft::ClusterId cluster_id, raft::Index stored)
      : cluster_id_(cluster_id), last_(stored), stored_(stored) {}

  // Records up to this index are obsolete.
  raft::Index last() const { return last_; }
  void add(raft::Index last) { last_ = std::max(last_, last); }
  // Gives up all records, for a snapshot at `index` that they do not lead to.
  Result<void> add_all(const LmdbTransaction& transaction, raft::Index index);

  // Notes which records are obsolete, and removes a part of them.
  Result<void> remove_some(const LmdbTransaction& transaction, Appended appended);

 private:
  raft::ClusterId cluster_id_;
  raft::Index last_;
  raft::Index stored_;
  raft::Index removed_;  // the records up to here are known to be gone
  Appended owed_{};      // since the last step of the removal
  std::uint64_t large_removed_ = 0;
};

}  // namespace anchor::io
