#pragma once

#include <string>

#include "core/base/result.h"

namespace anchor::crash {

// Flips a bit in the items of the last commit of a stamped raft.wal, reads the directory as a start
// does, and restores the bit. Returns an error unless the reader knows that the commit was written
// whole, and which entries it had. Returns false if the directory has no such commit.
Result<bool> check_damaged_last_commit(const std::string& directory);

}  // namespace anchor::crash
