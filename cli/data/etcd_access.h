#pragma once

#include "cli/data/bolt.h"
#include "core/kv/access.h"

namespace anchor::cli {

// Reads the users and roles of an etcd v3 database, and whether authentication is on. The error
// names what does not fit into anchor.
Result<kv::Access> read_etcd_users(const Bolt& database);

}  // namespace anchor::cli
