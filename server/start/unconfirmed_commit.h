#pragma once

#include "core/replica/replica.h"
#include "io/storage/data_directory.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Follows a member that has started without all answers about an incomplete last commit. A silent
// member may know that the commit was acknowledged, and will take the directory for an older copy.
// It is a damaged one, though, which the next start can repair.
class UnconfirmedCommit {
 public:
  // Both must outlive this object.
  UnconfirmedCommit(const io::DataDirectory& directory, Log& log)
      : directory_(directory), log_(log) {}

  // Call from time to time.
  void follow(const Replica& replica);
  // Call when a member refuses this one as outdated. Ends the process if the commit explains that.
  void refused_as_outdated() const;

 private:
  const io::DataDirectory& directory_;
  Log& log_;
  // The others judge a process by the log with which it has started.
  const bool at_start_ = io::has_entry(directory_.path(), io::kUnconfirmedCommitFile);
  bool is_noted_ = at_start_;
};

}  // namespace anchor::server
