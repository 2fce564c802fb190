#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/id_table.h"
#include "core/replica/replica_io.h"
#include "server/node/call_costs.h"
#include "server/node/client_accounts.h"
#include "server/node/node_compression.h"
#include "server/node/write_gatherer.h"
#include "server/node/write_trouble.h"

namespace anchor::server {

using OutcomeCallback = std::move_only_function<void(Outcome&&)>;

// The requests that a node has passed to its replica, until they are answered.
class NodeRequests {
 public:
  // Requests are appended to `inputs`. Both references must outlive this object. Each request takes
  // at most `timeout`, beside its wait for a lock. `wait_for_change` adds to those of several
  // steps. The cost of those that take about `slow` is kept.
  NodeRequests(std::vector<Input>& inputs, NodeCompression& compression, Duration timeout,
               Duration slow, std::function<Duration()> wait_for_change)
      : inputs_(inputs),
        compression_(compression),
        timeout_(timeout),
        slow_(slow == Duration() ? timeout : slow / 2),
        wait_for_change_(std::move(wait_for_change)) {}

  // Calls `answered` once, in a later turn. A command is always counted as a write.
  RequestId submit(RequestBody&& body, const Caller& caller, OutcomeCallback&& answered,
                   const PreparedValues& prepared = {}, bool counts_as_write = false);
  // Gives up the wait for a lock. The request is still answered.
  void abandon(RequestId id) { inputs_.emplace_back(ClientGone{id}); }
  // The client of a call has left: see ClientGone. Its requests are still answered.
  void abandon_call(const Sender& sender, bool may_listen) {
    if (pending_.size() > 0) abandoned_[{sender.connection, sender.call}] = may_listen;
  }
  // Counts a write that has a result, but which failed for its client.
  void count_failed_write() { ++failed_writes_; }

  // Commands wait in the gatherer for a moment, and not in `inputs`.
  const WriteGatherer& gatherer() const { return gatherer_; }
  bool needs_release() const {
    return gatherer_.empty() ? !abandoned_.empty() : gatherer_.needs_release();
  }
  void release_gathered(Instant now);
  // Call before each step.
  void begin_step() { deadline_.reset(); }
  void answer(Reply& reply, Instant now);
  void note_log_too_long(Instant now) { write_trouble_.note(WriteTrouble::kLogTooLong, now); }

  // Counts the time for which a call has waited for a worker thread, and has used it.
  void note_job(const Sender& sender, Duration queued, Duration worked);

  ClientAccounts& accounts() { return accounts_; }
  CallCosts& costs() { return costs_; }
  // Returns whether requests have been refused, or have waited long for their turn, for a while.
  bool is_overloaded(Instant now) const { return overload_.lasting(now).has_value(); }
  std::uint64_t pending_writes() const { return pending_writes_; }
  std::uint64_t failed_writes() const { return failed_writes_; }
  // Returns how many writes were refused by a quota of a prefix or user, or by a reserve.
  std::uint64_t refused_shares() const { return refused_shares_; }
  // Returns how many requests of clients have failed for a cause in the cluster.
  std::uint64_t failed_calls() const { return failed_calls_; }
  // Returns the age of the oldest pending request of a client that does not wait by design.
  Duration oldest_age(Instant now);
  const WriteTrouble& write_trouble() const { return write_trouble_; }

 private:
  struct Pending {
    OutcomeCallback answered;
    bool writes = false;
    bool gathered = false;
    bool abandoned = false;
    bool waits_by_design = false;
    std::optional<KeyFolder> folder;
    Sender sender;
    Instant arrived;
  };

  void note_write(const Pending& request, const Outcome& outcome, Instant now);
  void note_cost(const Pending& request, const Reply& reply, Instant now);

  std::vector<Input>& inputs_;
  NodeCompression& compression_;
  const Duration timeout_;
  const Duration slow_;
  const std::function<Duration()> wait_for_change_;
  // Of the requests for the next step, so that the clock is read once for all of them.
  std::optional<Instant> deadline_;
  std::uint64_t last_id_ = 0;
  IdTable<Pending> pending_;
  WriteGatherer gatherer_;
  std::uint64_t pending_writes_ = 0;
  std::uint64_t failed_writes_ = 0;
  std::uint64_t refused_shares_ = 0;
  std::uint64_t failed_calls_ = 0;
  WriteTrouble write_trouble_;
  WriteTrouble overload_;
  // By connection and call: whether the client may still listen.
  std::map<std::pair<std::uint64_t, std::uint64_t>, bool> abandoned_;
  ClientAccounts accounts_;
  CallCosts costs_;
};

}  // namespace anchor::server
