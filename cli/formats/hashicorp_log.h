#pragma once

#include "io/import/bolt.h"
#include "io/import/key_set.h"

namespace anchor::cli {

// Reads a file of hashicorp/raft-boltdb. Only its application knows what the commands mean, so the
// log entries themselves become keys (docs/reference/import-export.md).
Result<void> read_hashicorp_log(const io::Bolt& database, io::KeySet& keys);

}  // namespace anchor::cli
