#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/assert.h"
#include "core/base/id_table.h"
#include "core/base/shares.h"
#include "core/raft/types/message.h"
#include "core/replica/deadlines.h"
#include "core/replica/locks/locks.h"
#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/write_window.h"

namespace anchor {

// A request for the leader, of this server's client or of another server's.
struct LeaderRequest {
  raft::Proposal proposal;
  Caller caller;
  Lane lane = Lane::kNoCommand;
  kv::Cost cost{};
};

// The requests of this server's clients, each until it is answered. Limits their number, their size
// and the time that they wait, and decides whose write is next.
//
// Requests for locks are served by `Locks`, which is itself a client, with requests of its own.
class ClientRequests {
 public:
  // The stages of a request. A proposal that was certainly not applied, or may be repeated, returns
  // to the first.
  struct AwaitsLeader {};
  // A write waits for its lane, or a read for its share of a step's work.
  struct AwaitsTurn {};
  // This server has proposed it, or a leader that is no longer the present one has got it.
  struct HandedOver {};
  // The present leader has it from this follower, under this number.
  struct Forwarded {
    std::uint64_t sequence = 0;
  };
  using Stage = std::variant<AwaitsLeader, AwaitsTurn, HandedOver, Forwarded>;

  // The latest time in the stage AwaitsTurn, which the answer reports.
  struct Wait {
    Instant began;
    Duration took{};
  };

  struct Request {
    // A proposal for the leader, or a read.
    std::variant<raft::Proposal, Read> body{};
    Instant deadline{};
    Caller caller{};
    // When the request is given up and answered; never after `deadline`.
    Instant expires{};
    Stage stage{};
    // Whether it is a command that may release a lock.
    bool only_frees = false;
    // Whether it is a query that does not renew its lease.
    bool reads_lease = false;
    Lane lane = Lane::kNoCommand;
    // What a command may cost, or what a read has cost so far.
    kv::Cost cost{};
    std::optional<Wait> wait{};
    // It is dropped if its turn comes later.
    Instant wanted_until = Instant::max();
    // As in ClientRequest.
    kv::SharedDictionary dictionary{};
    WriteWindow::Ticket ticket{};

    // Returns whether the proposal may be in a log. If so, a timeout is reported as OutcomeUnknown.
    bool may_be_logged() const {
      return std::holds_alternative<HandedOver>(stage) || std::holds_alternative<Forwarded>(stage);
    }
    bool administers() const {
      const auto* proposal = std::get_if<raft::Proposal>(&body);
      return proposal != nullptr && std::holds_alternative<raft::AdminRequest>(*proposal);
    }
    std::size_t command_bytes() const {
      const auto* proposal = std::get_if<raft::Proposal>(&body);
      return proposal == nullptr ? 0 : raft::command_bytes(*proposal);
    }
    // The limit on waiting bytes counts plain values, since the command may be sent again with
    // them.
    std::size_t counted_bytes() const { return command_bytes() + cost.saved_bytes; }
  };
  struct Unsent : LeaderRequest {
    RequestId id;
  };

  explicit ClientRequests(std::uint64_t seed) : locks_(seed) {}

  // Accepts a request, or refuses it with an answer. Returns whether it was accepted and is not for
  // a lock. `leader_answers`: whether a leader is known that is likely to answer.
  bool add(const ReplicaState& replica, const ClientRequest& input, bool leader_answers);
  // Call when the client of the request has disconnected.
  void client_gone(const ReplicaState& replica, const ClientGone& gone);
  // Returns the request; null if it was answered.
  const Request* find(RequestId id) const;
  // Answers the request, unless it was answered already. After kv::DictionaryDropped, it sends the
  // command again with plain values instead.
  void answer(RequestId id, Outcome&& outcome, Instant now);

  // Returns the next proposal for the leader in the stage HandedOver; nullopt if none may be
  // sent now. Lease queries and administrators' requests go before writes: they are not throttled,
  // and a membership change may end the throttling.
  std::optional<Unsent> take_unsent(const ReplicaState& replica);
  // Writes that take_unsent() could not return wait for their lane. Returns whether one of them may
  // be sent now.
  bool has_due(const ReplicaState& replica, Lane lane) const {
    return queued_.clients_in(lane) > 0 && is_open(replica, lane);
  }
  bool has_queued() const { return queued_.size() > 0; }
  // Returns that write; nullopt if it is no longer wanted, or would time out. Requires: has_due().
  std::optional<Unsent> take_due(Lane lane, Instant now);
  // Call when a taken request is forwarded, under this sequence number.
  void forwarded(RequestId id, std::uint64_t sequence);
  // Returns the number of the next forwarded request that is no longer wanted; nullopt if none is.
  std::optional<std::uint64_t> take_unwanted(Instant now);
  // Call when the proposal was certainly not applied: it waits for the next leader.
  void await_leader(const ReplicaState& replica, RequestId id);
  // Call when the leader or the term has changed. The new leader has none of the sent requests.
  void leader_changed();
  // Makes the request time out at `expires`, unless it already times out earlier.
  void expire_by(RequestId id, Instant expires);
  // Lets the request wait until its deadline, because the leader was asked.
  void expire_at_deadline(RequestId id);
  // The same for a read that waits only for its turn. Its timeout is reported as overload.
  void await_work(RequestId id, Instant now);
  // Call when the turn has come. Returns the request; null if it is no longer wanted.
  const Request* take_turn(RequestId id, Instant now);
  // Adds work that was done for a read.
  void charge(RequestId id, std::uint64_t work) { requests_.find(id.value())->cost.work += work; }

  bool has_lock_waiters() const { return locks_.size() > 0; }
  // Requests that `Locks` makes. They are to be processed like other clients' requests.
  bool has_lock_requests() const { return locks_.has_requests(); }
  std::vector<ClientRequest> take_lock_requests() { return locks_.take_requests(); }
  // Lets lock requests continue. Call when the store or the time has advanced.
  void advance_locks(const ReplicaState& replica) {
    locks_.advance(replica.store, replica.now, kv::Work(replica.options.work_per_step));
  }
  void rights_changed(const ReplicaState& replica) {
    locks_.check_rights(replica.store, replica.now);
  }

  // Answers the requests that have waited too long. Call at the end of a step.
  void expire(const ReplicaState& replica);
  // Refuses waiting requests, because this replica's state may be wrong. Keeps administrators'
  // requests, and those that were sent to a leader, since that leader's state may be right.
  void refuse_waiting(Instant now);
  // Returns the answers since the last call.
  std::vector<Reply> take_replies();

  // Returns the number of clients' requests that are not answered.
  std::size_t waiting() const { return counts_.total() + locks_.waiting(); }
  // Returns the next time at which a request times out or can proceed, even if no input arrives.
  std::optional<Instant> deadline(const ReplicaState& replica) const;
  // Removes answered requests from `list` once it is over twice as long as the number of unanswered
  // requests. This bounds its size at an amortized constant cost per request. `erase` is called
  // with a predicate that tells whether the request with an id is answered.
  template <typename List, typename Erase>
  void forget_answered(const List& list, Erase erase) const {
    constexpr std::size_t kFew = 64;
    const std::size_t most = 2 * requests_.size() + kFew;
    if (list.size() > most) erase([this](RequestId id) { return find(id) == nullptr; });
    ANCHOR_ASSERT(list.size() <= most);
  }
  void check_invariants() const;

 private:
  using Expiry = std::pair<Instant, RequestId>;

  bool has_room_for(const ReplicaOptions& options, const ClientRequest& input) const;
  bool add_for_lock(const ReplicaState& replica, const ClientRequest& input);
  bool is_open(const ReplicaState& replica, Lane lane) const;
  Unsent hand_over(RequestId id, Request& request, Instant now);
  void end_forwarding(RequestId id, Request& request);
  bool send_plain(RequestId id, Request& request, Instant now);
  void add_expiry(const Expiry& expiry);
  void erase_expiry(const Expiry& expiry);
  void set_expiry(RequestId id, Request& request, Instant expires);
  void reply(RequestId id, Outcome&& outcome, Instant now);

  // All unanswered requests.
  IdTable<Request> requests_;
  // When each request expires, ascending. Requests mostly enter at the back and leave at the front.
  std::deque<Expiry> expiries_;
  // The number of clients' requests in `requests_`, and the size of all commands there.
  Shares counts_;
  Shares bytes_;
  // Requests that wait for a leader, and writes that wait for their lane.
  std::deque<RequestId> unsent_writes_;
  std::deque<RequestId> unsent_others_;
  WriteQueue queued_;
  WriteWindow window_;
  // Of forwarded requests: their work, and when those whose clients have left are withdrawn.
  ByLane<std::uint64_t> sent_work_;
  Deadlines<RequestId> withdrawals_;
  Locks locks_;
  // The unanswered requests for locks.
  std::map<RequestId, Sender> lock_senders_;
  Shares lock_counts_;
  std::vector<Reply> replies_;
};

}  // namespace anchor
