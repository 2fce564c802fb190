#include "server/start/unconfirmed_commit.h"

#include "core/repair/fetched_file.h"
#include "io/storage/disk_snapshot_files.h"
#include "server/start/start_errors.h"

namespace anchor::server {

bool UnconfirmedCommit::explains(const raft::State& state, const std::string& refusal) {
  if (is_stored_) return true;
  if (!at_start_ || !directory_.is_at_its_path()) return false;
  exit_unless_stored(log_, directory_.write_file_durably(io::kUnconfirmedCommitFile, {}));
  auto files = io::SnapshotFiles::open(directory_.path());
  exit_unless_stored(log_, files ? repair::store_known_loss(*files, state.cluster_id, state.start)
                                 : std::unexpected(files.error()));
  is_stored_ = true;
  log_.warn(refusal +
            ". This server has dropped an incomplete last commit earlier; starting again to ask "
            "the others for the missing entries");
  return true;
}

}  // namespace anchor::server
