#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/raft_types.h"

// The content of a segment is a sequence of batches, each with the records of one answer to
// GET /backup/log.
namespace anchor::cli::backup {

// An agent never writes a larger segment.
inline constexpr std::uint64_t kSegmentBytesMost = 64 << 20;

// The Unix times between which something has happened; `from_ms` is zero if it is unknown.
struct Interval {
  std::uint64_t from_ms = 0;
  std::uint64_t to_ms = 0;

  friend bool operator==(const Interval&, const Interval&) = default;
};

struct DatedEntry {
  raft::Entry entry;
  Interval committed;  // by the agent's clock
};

// Returns the Unix time that the leader has put into the entry; zero if it has none.
std::uint64_t logged_ms_of(const raft::Entry& entry);

// Decodes records that begin with the entry `first`. They may be untrusted.
Result<std::vector<raft::Entry>> decode_records(raft::ClusterId cluster_id, std::uint64_t first,
                                                const Bytes& records);

void append_batch(std::string& segment, Interval committed, std::string_view records);
// Decodes a segment that begins with the entry `first`. It may be untrusted.
Result<std::vector<DatedEntry>> decode_segment(raft::ClusterId cluster_id, std::uint64_t first,
                                               const Bytes& segment);

}  // namespace anchor::cli::backup
