#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/raft/raft.h"
#include "core/repair/repair_messages.h"
#include "core/storage/snapshot_files.h"

namespace anchor::repair {

// Consecutive intact entries of one term.
struct Run {
  raft::Index first;
  raft::Index last;
  raft::Term term;
};

// What a server can give to a damaged member. The server may be damaged too.
struct Holdings {
  raft::ClusterId cluster_id;
  raft::Peer self{};
  raft::Term term{};
  // If not empty, the server gives nothing.
  std::string refusal{};
  raft::SharedConfiguration members{};
  bool leads = false;
  std::vector<raft::MemberRecord> acknowledged{};
  // The committed entry right before the runs; zero if there is none, or it is unknown.
  raft::LogPosition base{};
  // Parts of one log, ascending. Its entries up to `commit_index` are committed.
  std::vector<Run> runs{};
  raft::Index commit_index{};
  // The newest snapshot, if its state is believed to be correct.
  std::optional<raft::SnapshotFile> snapshot{};
  // The server offers to save a snapshot for a hole that it has committed.
  bool saves_snapshot = false;
  // Consecutive entries that need not be read, and may not be on the disk yet.
  std::vector<raft::Entry> in_memory{};
};
// Returns what a running member can give in answer to the question.
Holdings holdings_of(const raft::Raft& raft, const Question& question);

// Returns whether the member that has given this answer must save a snapshot now.
inline bool must_save(const raft::Raft& raft, const Question& question, const Answer& answer) {
  return answer.saves_snapshot && raft.commit_index() >= question.hole->snapshot_needed();
}

// Returns the entries from `first` to `last`. It may stop early, but skips none.
using ReadEntries = std::function<std::vector<raft::Entry>(raft::Index first, raft::Index last)>;

// Maximum size of the entries or of the chunk in an answer. A larger entry is sent alone.
inline constexpr std::uint64_t kAnswerBytes = 1 << 20;

// Answers the question. This reads from the disk.
Answer answer(const Holdings& holdings, const Question& question, const ReadEntries& read,
              storage::SnapshotFiles& snapshots);

}  // namespace anchor::repair
