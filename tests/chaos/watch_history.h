#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/chaos/chaos_history.h"

// Records what watches showed of a cluster's keys, and checks whether that is what happened.
namespace anchor::chaos {

// One item that a watch showed.
struct Shown {
  enum class Kind : std::uint8_t { kEvent, kProgress, kResync };

  Kind kind = Kind::kEvent;
  // Whether the event is marked as the last of its revision: by an ID, or by its place in a
  // response.
  bool last_of_revision = false;
  // Whether a progress notice answers a request for one.
  bool requested = false;
  std::uint32_t key = 0;
  Revision revision = 0;
  // Zero if the key was deleted.
  std::uint64_t value = 0;
  // The key before the change; zero if it did not exist. For a resync: the oldest revision that can
  // be read.
  Revision previous_revision = 0;
  std::uint64_t previous_value = 0;

  friend bool operator==(const Shown&, const Shown&) = default;
};

// What one connection showed. It may have ended anywhere.
struct WatchConnection {
  std::uint32_t watcher = 0;
  std::uint32_t server = 0;
  // The first revision that was requested.
  Revision from = 0;
  std::vector<Shown> shown{};
};

std::string describe(const WatchConnection& connection);

// Returns what no watch of all keys would have shown, a line each. All watches must show the same
// changes for a revision. A connection that went past a revision must have shown it completely and
// in order, with all writes that are known to have changed something. One write or one transaction
// of the history must explain each revision. Takes n log n time.
std::vector<std::string> find_watch_violations(const std::vector<Operation>& history,
                                               const std::vector<WatchConnection>& connections);

}  // namespace anchor::chaos
