#pragma once

// What a member with damaged data asks the others, and what they answer. Each question is a call of
// its own, because such a member takes no part in Raft.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/raft_types.h"

namespace anchor::repair {

// Consecutive entries that a log lacks, or has damaged.
struct Hole {
  // More positions would help only if all peers were damaged right behind the same hole.
  static constexpr std::size_t kLaterMost = 4;

  raft::Index first;
  raft::Index last;
  // The log's owner knew these entries to be committed.
  bool committed = false;
  // The log begins after the hole, so entries cannot fill it.
  bool needs_snapshot = false;
  // The next intact entries. A log that has one of them is the same up to there (dissertation 3.5).
  std::vector<raft::LogPosition> later{};
  // The term of all of its entries; zero if that is unknown.
  raft::Term term{};

  // Returns the oldest snapshot that makes the entries unnecessary. Unless they are committed, it
  // must include an entry after them: that shows whether the rest of the log continues it.
  raft::Index snapshot_needed() const { return committed ? last : last.next(); }
  friend bool operator==(const Hole&, const Hole&) = default;
};

// The entries that continue a log, up to the last one of `term` (doubt.h).
struct Tail {
  raft::LogPosition after;
  raft::Term term;

  friend bool operator==(const Tail&, const Tail&) = default;
};

struct TailReport {
  raft::Peer from;
  raft::Term term;  // its current one
  // Where the tail ends in its log, or the snapshot that has replaced the tail. Zero if its log
  // contradicts Tail::after.
  raft::LogPosition end;

  friend bool operator==(const TailReport&, const TailReport&) = default;
};

// Without a hole, a tail and a snapshot, it asks only for what every answer has.
struct Question {
  raft::ClusterId cluster_id;
  raft::Peer from;
  std::optional<Hole> hole{};
  // The sender cannot give up its log, so a leader should save a snapshot that fills the hole.
  bool keeps_log = false;
  // Asks for the part of this snapshot that begins at `offset`.
  std::optional<raft::SnapshotFile> snapshot{};
  std::uint64_t offset = 0;
  // Takes the place of the hole, which version 0.5.0 sends beside it.
  std::optional<Tail> tail{};

  friend bool operator==(const Question&, const Question&) = default;
};

struct Answer {
  // If not empty, the other fields say nothing.
  std::string refusal{};
  // The newest configuration; null if the server has lost it.
  raft::SharedConfiguration members{};
  bool leads = false;
  // The asking member is known to have acknowledged this entry.
  raft::Index acknowledged{};
  // For a hole: consecutive entries of it, or else a snapshot that covers it, or else whether one
  // will.
  std::vector<raft::Entry> entries{};
  std::optional<raft::SnapshotFile> snapshot{};
  bool saves_snapshot = false;
  // For a snapshot: the part. Empty if the file is gone.
  Bytes chunk{};
  // For a tail, beside its first entries or else a snapshot.
  std::optional<TailReport> tail{};
};

// Frames (core/codec/frame.h) with messages of proto/repair.capnp. Decoding accepts untrusted
// input.
Bytes encode_question(const Question& question);
Result<Question> decode_question(const Bytes& frame);
Bytes encode_answer(const Answer& answer);
Result<Answer> decode_answer(const Bytes& frame);

}  // namespace anchor::repair
