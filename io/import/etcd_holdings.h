#pragma once

#include <cstdint>
#include <filesystem>

#include "core/discovery/standing.h"
#include "io/import/bolt.h"
#include "io/import/etcd_log.h"
#include "io/import/key_set.h"

// Finds out what a stopped member of etcd holds. Changes nothing.
namespace anchor::io {

// Returns zero if the database has none.
Result<std::uint64_t> consistent_index_of(const Bolt& database);

// Compares the log with the database. `snapshot` is that of the log's base. The result
// has no digest. Requires: the log was read with the database's consistent index.
Result<EtcdHoldings> holdings_of(const Bolt& database, const EtcdLog& log,
                                 const EtcdSnapshotFile& snapshot);

struct EtcdMemberData {
  MappedFile database;  // its lock keeps an etcd from starting
  EtcdHoldings holdings;
  KeySet keys;
};
// Reads the folder "member" of a data directory.
Result<EtcdMemberData> read_etcd_member(const std::filesystem::path& folder);

}  // namespace anchor::io
