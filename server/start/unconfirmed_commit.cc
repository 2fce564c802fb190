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

void UnconfirmedCommit::refused_as_outdated(const std::string& refusal) const {
  if (!at_start_ || !directory_.is_at_its_path()) return;
  exit_unless_stored(log_, directory_.write_file_durably(io::kDoubtedCommitFile, {}));
  exit_unless_stored(log_, directory_.remove_file(io::kUnconfirmedCommitFile));
  exit_with(log_, kExitFailed,
            refusal +
                ". This server has dropped an incomplete last commit earlier. Start it again: it "
                "then asks the others for the missing entries");
}

}  // namespace anchor::server
