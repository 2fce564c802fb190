#pragma once

#include <cstdint>

#include "cli/backup/backup_source.h"

// A restore also takes users and rights back in time, which the operator may not expect.
namespace anchor::cli::backup {

struct RestoredAccess {
  bool has_users = false;
  bool is_on = false;
  bool was_on = false;
  bool is_newest = false;
  bool lacks_end = false;  // the backup has lost its last entries
  // The log breaks off before the next revision, although the cluster has gone on.
  bool may_lack_changes = false;
};

RestoredAccess access_of(const Replay& replay, const Catalog& catalog, const Point& point);

// Returns whether the restored state lacks the access control that the backup ends with. May replay
// the end of the backup, so call it when the restored state has been freed.
Result<bool> drops_access_control(const RestoredAccess& access, const Source& source,
                                  raft::ClusterId cluster_id);
// For both, `drops` is the result of that function.
Failure open_cluster_refusal(std::uint64_t revision, const Result<bool>& drops);
void warn_of_access(const RestoredAccess& access, const Result<bool>& drops,
                    const Context& context);

}  // namespace anchor::cli::backup
