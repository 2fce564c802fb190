#pragma once

#include <uv.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/kv/store/store.h"
#include "io/loop/work_lane.h"
#include "server/node/node.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// Removes all that this server's state no longer has from its log and its snapshots: saves a
// snapshot, cuts the log there, removes older snapshots, and replaces raft.db and raft.wal.
class PurgeRequests {
 public:
  // What may still have deleted values.
  struct Rest {
    std::string node_id;
    kv::Revision revision;
    kv::Revision compacted_revision;  // when the request came
    kv::Revision history_from;
    std::uint64_t dictionaries = 0;
    std::uint64_t sessions = 0;
    // Those whose last answer has a value that neither a key nor the history has.
    std::vector<std::uint64_t> sessions_with_values{};
    std::vector<std::string> other_files{};  // in the data directory, and beside it
  };
  using Answer = std::expected<Rest, ApiError>;
  using Answered = std::function<void(const Answer&)>;

  // `node` must outlive all calls.
  PurgeRequests(uv_loop_t* loop, Node& node) : node_(node), lane_(loop) {}

  // Purges at least up to the entry that is applied now; a leader first trims the history
  // (TrimAsked). Calls `answered` once.
  void take(Answered answered);
  // Call about ten times a second.
  void tick();
  // Refuses all waiting and future requests.
  void end();
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  struct Arrived {
    kv::Revision compaction;
    Answered answered;
  };
  struct Waiting {
    raft::Index index;
    Instant due;
    Rest rest;
    Answered answered;
    // The state at `index`, until its sessions are searched.
    std::shared_ptr<const kv::Store> unsearched;
  };

  void begin(Arrived request);
  void search_sessions(Waiting& request);
  void wait_for_followers();
  void list_files(raft::Index purged);
  void refuse_all(const ApiError& error);

  Node& node_;
  std::vector<Arrived> trimming_;
  std::vector<Waiting> waiting_;  // ascending
  raft::Index rewritten_;         // the log's files have no entry up to here
  std::optional<Instant> held_since_;
  bool ended_ = false;
  io::WorkLane lane_;
};

}  // namespace anchor::server
