#pragma once

#include <uv.h>

#include <atomic>
#include <functional>
#include <future>
#include <optional>

#include "core/replica/replica.h"
#include "io/loop/work_lane.h"
#include "io/storage/log_store.h"
#include "io/storage/rests.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Replaces raft.db by a smaller copy when most of it stays free, or for a purge. Commits go on
// while the copy is written.
class LogShrinker {
 public:
  // All references must outlive this object.
  LogShrinker(uv_loop_t* loop, io::LogStore& store, const Replica& replica, const io::Rests& rests,
              Log& log, std::function<void(Input)> input)
      : store_(store),
        replica_(replica),
        rests_(rests),
        log_(log),
        input_(std::move(input)),
        lane_(loop) {}

  // Call about ten times a second.
  void tick(Instant now);
  // Shrinks without waiting, and for a smaller gain, for a minute. That minute begins again when
  // the first save within it ends.
  void hurry(Instant now);
  // Begins a copy that also replaces raft.wal, unless another is in progress. `done` gets the last
  // entry that both files now lack; zero if the copy must be repeated.
  using Done = std::function<void(const Result<raft::Index>&)>;
  void try_to_purge(Done done);

  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  struct Offer {
    std::future<io::LogStore::ShrinkResult> result;
    raft::Index cut;
    std::optional<Instant> asked{};
  };

  bool is_busy() const { return offer_ || !lane_.idle(); }
  void begin(bool purges, Done done);
  // Runs on a thread.
  Result<Offer> prepare(bool purges, std::uint64_t room);
  void follow_offer(Instant now);

  io::LogStore& store_;
  const Replica& replica_;
  const io::Rests& rests_;
  Log& log_;
  const std::function<void(Input)> input_;
  std::optional<Instant> mostly_free_since_;
  Instant hurried_until_{};
  raft::Index snapshot_at_hurry_;
  Instant next_attempt_{};
  std::optional<Offer> offer_;
  Done done_;
  std::atomic<bool> stop_ = false;
  io::WorkLane lane_;
};

}  // namespace anchor::server
