#pragma once

#include <string>

#include "core/base/crc32c.h"
#include "core/base/text.h"
#include "core/raft/types/raft_types.h"

namespace anchor::storage {

// Returns a text that tells apart the entries at one index. The term alone would not: a cluster
// that was started from old copies of its directories uses terms again.
inline std::string mark_of(const raft::Entry& entry) {
  const auto* command = std::get_if<raft::Command>(&entry.payload);
  return hex16(entry.term.value() << 32 |
               (command != nullptr ? crc32c(command->payload.view()) : 0));
}

}  // namespace anchor::storage
