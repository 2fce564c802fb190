#pragma once

#include "cli/formats/bolt.h"
#include "cli/formats/key_set.h"

namespace anchor::cli {

// Reads a file of hashicorp/raft-boltdb. Only its application knows what the commands mean, so the
// log entries themselves become keys (docs/operate/moving-data.md).
Result<void> read_hashicorp_log(const Bolt& database, KeySet& keys);

}  // namespace anchor::cli
