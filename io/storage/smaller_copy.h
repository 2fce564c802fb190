#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "core/raft/types/raft_types.h"
#include "io/storage/file.h"
#include "io/storage/lmdb.h"

namespace anchor::io {

// A copy of raft.db under a temporary name, without its free pages and obsolete records. LMDB never
// shortens a file, and leaves the bytes of deleted records in it.
//
// Committed records never change, so they can be copied in parts while the database is in use. Only
// the rest needs a pause of the commits.
class SmallerCopy {
 public:
  // Begins a copy of the records after `cut`. Replaces any other file of that name.
  static Result<SmallerCopy> begin(const std::string& directory, raft::Index cut);
  // Returns whether a copy in one part would save much space, and would not take long.
  static bool pays_at_once(const std::string& directory, const Lmdb& database, raft::Index cut);

  raft::Index cut() const { return cut_; }
  // Returns whether the file has vanished, or another one has its name now.
  bool is_lost() const { return FilePlace(file_).is_lost(); }

  // Copies a few megabytes of the records up to `committed`. Returns whether more are left.
  Result<bool> add_part(const Lmdb& database, raft::Index committed);
  // Copies all the rest, and closes the copy. Requires: the log was not cut since the beginning,
  // and nothing is committed meanwhile.
  Result<void> finish(const Lmdb& database);

 private:
  SmallerCopy(Lmdb copy, File file, raft::Index cut)
      : copy_(std::move(copy)), file_(std::move(file)), cut_(cut), copied_(cut) {}

  Lmdb copy_;
  File file_;
  raft::Index cut_;
  raft::Index copied_;
};

}  // namespace anchor::io
