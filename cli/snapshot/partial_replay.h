#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/arguments.h"
#include "cli/snapshot/entry_listing.h"
#include "core/storage/salvage.h"

// Replays a stopped server's log up to a chosen point, and says which writes that drops.
namespace anchor::cli {

// The commands from ReplayStop::before on, except for expiries and checks of digests.
struct DroppedWrites {
  std::uint64_t count = 0;
  std::uint64_t committed = 0;  // as far as this server knew
  bool change_access = false;
  std::vector<Json> first{};  // results of log_entry_json()
};

// The outline is that of the whole log, but the state is that after `applied_index`.
struct ReplayedDirectory : storage::Salvaged {
  DroppedWrites dropped;

  bool stopped_early() const { return applied_index < log.last().index; }
};

// Declares --before.
Argument declare_stop_before(Arguments& arguments, std::optional<raft::Index>& before);
// Returns the failure for a value of --before that is beyond the last entry.
Failure beyond_log(raft::Index before, raft::Index last);

// Changes nothing in the directory.
Result<ReplayedDirectory> replay_directory(const std::string& path,
                                           const storage::ReplayStop& stop);

// These functions require that the replay has stopped early, at ReplayStop::before.
std::string dropped_text(const ReplayedDirectory& data);
Json dropped_json(const ReplayedDirectory& data);
void warn_of_dropped(const ReplayedDirectory& data, const std::string& path,
                     const Context& context);

}  // namespace anchor::cli
