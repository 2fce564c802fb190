#pragma once

#include <cstdint>
#include <string_view>

#include "core/kv/users/access.h"
#include "io/import/bolt.h"
#include "io/import/key_set.h"

namespace anchor::io {

// Verifies the hash at the end of a file from `etcdctl snapshot save`. A member's database has
// none. Requires: `bytes` are those of a MappedFile.
Result<void> verify_etcd_file(std::string_view bytes, KeySet& keys);

// Where a database comes from: an import, or the directory that a server takes over.
enum class EtcdOrigin : std::uint8_t { kFile, kDirectory, kRestoredDirectory };

// Reads the current keys of an etcd v3 database, with their revisions, versions and leases,
// and its users. If anchor has written the file, also reads its other credentials and its settings.
Result<void> read_etcd(const Bolt& database, KeySet& keys, EtcdOrigin origin = EtcdOrigin::kFile);

// Reads the users and roles of an etcd v3 database, and whether authentication is on. The error
// names what does not fit into anchor.
Result<kv::Access> read_etcd_users(const Bolt& database);

}  // namespace anchor::io
