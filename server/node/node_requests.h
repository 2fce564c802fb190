#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/base/id_table.h"
#include "core/replica/replica_io.h"
#include "server/node/write_gatherer.h"
#include "server/node/write_trouble.h"

namespace anchor::server {

using OutcomeCallback = std::move_only_function<void(Outcome&&)>;

// The requests that a node has passed to its replica, until they are answered.
class NodeRequests {
 public:
  // Requests are appended to `inputs`, which must outlive this object. Each takes at most
  // `timeout`, beside its wait for a lock.
  NodeRequests(std::vector<Input>& inputs, Duration timeout) : inputs_(inputs), timeout_(timeout) {}

  // Calls `answered` once, in a later turn. A command is always counted as a write.
  RequestId submit(RequestBody&& body, const Caller& caller, OutcomeCallback&& answered,
                   bool counts_as_write = false);
  // Gives up the wait for a lock. The request is still answered.
  void abandon(RequestId id) { inputs_.emplace_back(ClientGone{id}); }
  // Counts a write that has a result, but which failed for its client.
  void count_failed_write() { ++failed_writes_; }

  // Commands wait in the gatherer for a moment, and not in `inputs`.
  const WriteGatherer& gatherer() const { return gatherer_; }
  void release_gathered(Instant now) { gatherer_.release(now, inputs_); }
  // Call before each step.
  void begin_step() { deadline_.reset(); }
  void answer(Reply& reply, Instant now);
  void note_log_too_long(Instant now) { write_trouble_.note(WriteTrouble::kLogTooLong, now); }

  std::uint64_t pending_writes() const { return pending_writes_; }
  std::uint64_t failed_writes() const { return failed_writes_; }
  const WriteTrouble& write_trouble() const { return write_trouble_; }

 private:
  struct Pending {
    OutcomeCallback answered;
    bool writes = false;
    bool gathered = false;
  };

  void note_write(const Outcome& outcome, Instant now);

  std::vector<Input>& inputs_;
  const Duration timeout_;
  // Of the requests for the next step, so that the clock is read once for all of them.
  std::optional<Instant> deadline_;
  std::uint64_t last_id_ = 0;
  IdTable<Pending> pending_;
  WriteGatherer gatherer_;
  std::uint64_t pending_writes_ = 0;
  std::uint64_t failed_writes_ = 0;
  WriteTrouble write_trouble_;
};

}  // namespace anchor::server
