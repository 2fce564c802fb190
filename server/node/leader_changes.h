#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/raft/raft.h"

namespace anchor::server {

// Notes each change of this server's term, role or leader, including those that the log leaves out.
class LeaderChanges {
 public:
  struct Change {
    Instant time{};
    raft::Term term{};
    std::string leader{};  // empty: none is known
    bool campaigns = false;
    bool handed_over = false;
    Duration silence{};  // of a leader that this server has just lost; otherwise zero
  };

  // A candidate says that the leader has asked it to campaign for this term.
  void note_handover(raft::Term term) { handover_term_ = term; }
  // Call after each step.
  void follow(const raft::Raft& raft, std::span<const raft::Event> events, Instant now);

  const Change& last() const { return last_; }
  // Returns the changes since the previous call.
  std::vector<Change> take() { return std::exchange(untaken_, {}); }

 private:
  Change last_;
  std::optional<Instant> heard_;  // the leader, if this server followed one after the last step
  std::vector<Change> untaken_;
  raft::Term handover_term_;  // zero: none
};

}  // namespace anchor::server
