#pragma once

#include <string>

#include "core/raft/state.h"
#include "io/storage/data_directory.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Follows a member that has started without all answers about an incomplete last commit. A silent
// member may know that the commit was acknowledged, and will take the directory for an older copy.
// core/repair/doubt.h says what the next start does then.
class UnconfirmedCommit {
 public:
  // Both must outlive this object.
  UnconfirmedCommit(const io::DataDirectory& directory, Log& log)
      : directory_(directory), log_(log) {}

  // Call when a member refuses this one for its short log. Returns whether the commit may explain
  // that. The loss is then stored, and the server must close and start again.
  bool explains(const raft::State& state, const std::string& refusal);

 private:
  const io::DataDirectory& directory_;
  Log& log_;
  // The others judge a process by the log with which it has started.
  const bool at_start_ = io::has_entry(directory_.path(), io::kUnconfirmedCommitFile);
  bool is_stored_ = false;
};

}  // namespace anchor::server
