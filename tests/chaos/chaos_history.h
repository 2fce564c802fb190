#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "tests/chaos/client_api.h"

// Records what clients requested from a cluster and were answered, and checks whether a single copy
// of the data could have answered so. The check uses only what every client can see.
namespace anchor::chaos {

using TimePoint = std::chrono::steady_clock::time_point;
using Revision = std::uint64_t;

struct Operation {
  enum class Kind : std::uint8_t { kPut, kDelete, kRead, kStaleRead };
  enum class Outcome : std::uint8_t {
    kDone,
    kConditionFailed,  // of a put
    kRefused,          // certainly not applied
    kUnknown,          // perhaps applied, perhaps later
  };

  Kind kind{};
  // The same for all operations of a transaction; zero if the operation is not part of one.
  std::uint64_t group = 0;
  Outcome outcome = Outcome::kUnknown;
  std::uint32_t client = 0;
  std::uint32_t server = 0;
  std::uint32_t key = 0;
  // The value that a put writes, which is unique, or that a read returned; zero if there was none.
  std::uint64_t value = 0;
  // For a put: the revision that the key must have; zero if the key must not exist.
  std::optional<Revision> condition{};
  TimePoint begin{};
  TimePoint end{};
  // The fields from here on are set only if there was an answer. This is the store's revision: the
  // one that the write made, or at which it had no effect, or at which the key was read.
  Revision revision = 0;
  // The key's revision, as a read or a failed condition found it. Zero if the key did not exist.
  Revision key_revision = 0;
  // Whether a write changed something.
  bool effective = false;
  // How old a stale read may be; nullopt if the server could not tell.
  std::optional<Duration> age{};
};

// The store's revision in the answer to a write, grant or linearizable read that no Operation
// holds.
struct ReportedRevision {
  const char* call = "";
  Api api{};
  std::uint32_t server = 0;
  TimePoint begin{};
  TimePoint end{};
  Revision revision = 0;
};

// Returns whether the operation was done or its condition failed. In both cases it has a point in
// the order of changes.
bool answered(const Operation& operation);

std::string describe(const Operation& operation);

// Returns what no linearizable store would have done (Herlihy and Wing, 1990), a line each.
// Revisions are the witness: each operation has a point in their order, which must lie between its
// beginning and its end, and explain its answer. A write without an answer has its point where a
// read has seen it. A stale read may be as old as it reports. `others` count in the order of time,
// as reads do. Takes n log n time.
std::vector<std::string> find_violations(const std::vector<Operation>& history,
                                         const std::vector<ReportedRevision>& others = {});

}  // namespace anchor::chaos
