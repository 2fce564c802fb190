#include "server/start/unconfirmed_commit.h"

#include "server/start/start_errors.h"

namespace anchor::server {

void UnconfirmedCommit::follow(const Replica& replica) {
  if (!is_noted_) return;
  const raft::Raft& raft = replica.raft();
  if (replica.data_age() && raft.log().durable_index() >= raft.commit_index() &&
      directory_.is_at_its_path())
    is_noted_ = !directory_.remove_file(io::kUnconfirmedCommitFile);
}

void UnconfirmedCommit::refused_as_outdated() const {
  if (!at_start_ || !directory_.is_at_its_path()) return;
  exit_unless_stored(log_, directory_.write_file_durably(io::kLostCommitFile, {}));
  exit_unless_stored(log_, directory_.remove_file(io::kUnconfirmedCommitFile));
  exit_with(log_, kExitStorage,
            "another member knows that this server had acknowledged the incomplete commit that it "
            "has dropped. Start the server again: it then takes the leader's log. Check the disk");
}

}  // namespace anchor::server
