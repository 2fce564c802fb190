#pragma once

#include <cstdint>

// The version numbers of everything that anchor stores and sends. docs/reference/data-format.md
// says when a number must rise, and which release wrote which.
namespace anchor::codec {

// The data directory as a whole has the number of its cluster's feature level, but a start converts
// it to at least kv::kLowestLevel. raft.db stores the number under "formatVersion"; servers refuse
// one that they do not know.
inline constexpr std::uint64_t kFirstDirectoryFormat = 1;
// The file "hardstate" in the data directory.
inline constexpr std::uint32_t kHardStateFormat = 1;
// Snapshot files, which members also send to each other: the oldest format that is read, and the
// one that is written.
inline constexpr std::uint32_t kFirstSnapshotFormat = 3;
inline constexpr std::uint32_t kSnapshotFormat = 6;
// The connections between servers. Servers with different numbers refuse each other.
inline constexpr std::uint32_t kPeerProtocol = 1;

}  // namespace anchor::codec
