#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/catalog.h"

namespace anchor::cli::backup {

struct Verification {
  std::uint64_t entries = 0;
  // Comparisons with the digests that the cluster had agreed on, and with later snapshots.
  std::uint64_t digests = 0;
  std::uint64_t revision = 0;           // the highest that was reached
  std::uint64_t compared_revision = 0;  // the highest that a digest has confirmed
  // Each names an object that is missing, damaged or unreadable.
  std::vector<std::string> problems{};
  bool has_damaged = false;
  bool has_missing = false;
  // Why the store could not be reached. The objects from there on were not checked.
  std::optional<Error> interruption{};
};

// Reads every object of a cluster, and replays each span. If objects expire meanwhile, it begins
// again and updates `catalog`.
Verification verify(const std::shared_ptr<const Archive>& archive, Catalog& catalog);

}  // namespace anchor::cli::backup
