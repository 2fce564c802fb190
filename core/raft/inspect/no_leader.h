#pragma once

#include <string>
#include <vector>

#include "core/raft/raft.h"

namespace anchor::raft {

// Why this server knows no leader, for operators.
struct NoLeader {
  // One line that does not repeat "no leader": "1 of 3 voters answers; no answer from n2
  // (db2:9001), ...".
  std::string reason;
  // The voters that have not granted the votes that this server needs, ascending.
  std::vector<ServerId> missing;
  // Those of them that have said that their data is damaged.
  std::vector<ServerId> damaged{};
};

// Requires: no leader is known. Call only after an election has had time to finish: right after the
// leader is lost, this server has not asked any voter yet.
NoLeader explain_no_leader(const Raft& raft);

}  // namespace anchor::raft
