#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/raft_types.h"

namespace anchor::storage {

struct StoredRecord {
  raft::Index index;
  Bytes bytes;
};

// Receives a record. An error ends the reading.
using TakeRecord = std::function<Result<void>(const StoredRecord&)>;
// Reads the records of a log, which may be larger than the memory, one at a time and in the order
// in which they are stored. Returns the first error. May be called repeatedly.
using ReadRecords = std::function<Result<void>(const TakeRecord&)>;

inline ReadRecords records_in_memory(std::vector<StoredRecord> records) {
  return [records = std::move(records)](const TakeRecord& take) -> Result<void> {
    for (const StoredRecord& record : records) {
      if (Result<void> taken = take(record); !taken) return taken;
    }
    return {};
  };
}

}  // namespace anchor::storage
