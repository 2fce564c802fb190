#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/discovery/standing.h"
#include "io/import/etcd_log.h"

// Finds the members of etcd. The bucket "members" of its database is not enough: etcdctl 3.4
// restores it with the old members, and etcd 3.5.1 to 3.5.19 never change a record in it.
namespace anchor::io {

using EtcdMembers = std::map<std::uint64_t, EtcdMember>;

// Parses a member's record in JSON. The result has no address.
Result<EtcdMember> parse_etcd_member(std::string_view text);

// Returns the members after the entry `applied`. `snapshot` is that of the log's base, and `stored`
// is the bucket. Requires: the log has a base.
Result<std::vector<EtcdMember>> etcd_members_at(std::uint64_t applied,
                                                const EtcdSnapshotFile& snapshot,
                                                const EtcdLog& log, const EtcdMembers& stored);

}  // namespace anchor::io
