#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "core/base/time.h"
#include "core/raft/raft.h"
#include "core/raft/types/message.h"
#include "core/replica/deadlines.h"
#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/client_requests.h"

// Only the leader appends to the log. Another server forwards its clients' requests to the leader
// in a ForwardRequest, and gets the outcome in a ForwardReply.
namespace anchor {

// --- On the server that forwards ----------------------------------------------------------------

// The requests that this server has sent to the leader, and whether the leader can take more.
class LeaderContact {
 public:
  // Updates `replica.leader`. Returns whether the leader or the term has changed since the last
  // call.
  bool update(ReplicaState& replica, ClientRequests& requests);
  // Call when the connection to the peer was lost.
  void connection_lost(const ReplicaState& replica, const raft::ServerId& peer);

  // Returns whether a leader is known that is likely to answer.
  bool leader_answers(const ReplicaState& replica) const;
  // Returns whether requests may be sent to the leader now, or appended if this server leads.
  bool takes_requests(const ReplicaState& replica) const;

  // Sends the request to the leader. Requires: takes_requests().
  void forward(ReplicaState& replica, ClientRequests& requests, ClientRequests::Unsent request);
  // Asks the leader to hand over to this server, and ignores its answer. Requires:
  // takes_requests().
  void ask_for_leadership(ReplicaState& replica);
  // Asks the leader to drop the requests whose clients have left. It still answers them.
  void withdraw_unwanted(ReplicaState& replica, ClientRequests& requests) const;
  // Processes the leader's reply.
  void receive(const ReplicaState& replica, ClientRequests& requests, const raft::Message& message,
               const raft::ForwardReply& reply);
  // Call at the end of a step.
  void forget_answered(const ClientRequests& requests);

 private:
  struct Forwarded {
    RequestId id;
    raft::KnownLeader leader;
    raft::Term term;
  };
  struct LostLeader {
    raft::KnownLeader leader;
    Instant at;
  };

  bool leader_unreachable(const ReplicaState& replica) const;
  void limit_waits(const ReplicaState& replica, ClientRequests& requests, Instant until) const;
  void take_back_queries(const ReplicaState& replica, ClientRequests& requests);

  // The term at the last update().
  raft::Term term_;
  // The leader to which the connection was lost, and when. No request is sent to this leader until
  // it is heard again.
  std::optional<LostLeader> lost_leader_;
  bool was_unreachable_ = false;
  // The latest term whose leader has answered that it does not accept this server's requests,
  // because it no longer leads or this server is no longer a member.
  raft::Term refused_term_;
  // Requests that were forwarded, by sequence number.
  std::map<std::uint64_t, Forwarded> forwarded_;
  std::uint64_t last_sequence_ = 0;
};

// --- On the leader ------------------------------------------------------------------------------

// The server that has forwarded a request to this leader, and the request's number there.
struct ForwardedFrom {
  raft::Peer peer;
  raft::Boot boot;
  std::uint64_t sequence = 0;

  friend auto operator<=>(const ForwardedFrom&, const ForwardedFrom&) = default;
};

// Sends the outcome of a forwarded request. Nullopt means that the request was certainly not
// applied, so that the next leader may get it.
void reply_to_forward(ReplicaState& replica, const ForwardedFrom& origin,
                      const std::optional<Outcome>& outcome);

// The sequence numbers of the forwarded requests that were accepted from one origin. They begin
// with 1. Any number of later requests may overtake a request (core/raft/types/overtaking.h), so
// this class remembers the gaps: the ranges of numbers below the highest that have not arrived.
class TakenSequences {
 public:
  // More than the requests that can wait in a server with the default ReplicaOptions. A lost
  // message leaves a gap for ever, so the oldest gap beyond this limit is closed. Its numbers then
  // count as accepted, which is safe: their outcome stays unknown to the client.
  static constexpr std::size_t kMostGaps = 32'768;

  // Returns true only on the first call for this sequence number.
  bool take(std::uint64_t sequence);

 private:
  std::uint64_t highest_ = 0;
  // The first number of each gap, by its last.
  std::map<std::uint64_t, std::uint64_t> gaps_;
};

// The forwarded requests that a leader has accepted in its term. Each is accepted only once, even
// if the network duplicates it. The record is kept after the term, to tell whether a request was
// ever accepted. For each origin only the newest boot is remembered; requests from older boots
// count as accepted.
class TakenForwards {
 public:
  raft::Term term() const { return term_; }
  // Starts a new term, with no accepted requests. Requires: `term` is above term().
  void begin(raft::Term term);
  // Returns whether a request from this origin was accepted in the term.
  bool knows(const raft::Peer& origin) const { return origins_.contains(origin); }
  bool take(const raft::Peer& origin, raft::Boot boot, std::uint64_t sequence);

 private:
  struct Origin {
    raft::Boot boot;
    TakenSequences sequences{};
  };

  raft::Term term_;
  std::map<raft::Peer, Origin> origins_;
};

// Accepts the requests that other servers have forwarded to this leader. Holds them while the
// leader transfers leadership or their lane is closed; servers then take turns.
class ReceivedForwards {
 public:
  struct Received : LeaderRequest {
    ForwardedFrom origin;
  };

  // Call when this server becomes the leader.
  void begin(raft::Term term) { taken_.begin(term); }
  // Processes a request. Returns it if it is to be proposed now. Otherwise holds, answers or
  // ignores it.
  std::optional<Received> receive(ReplicaState& replica, const raft::Message& message,
                                  const raft::ForwardRequest& request);
  // Refuses requests that have waited too long. If this server no longer leads, answers all held
  // requests as not applied.
  void expire(ReplicaState& replica);
  bool has_queued() const { return queued_.size() > 0; }
  // Returns the number of servers with a request that may be proposed now. Call expire() first.
  std::size_t servers_due(const ReplicaState& replica, Lane lane) const {
    return has_queued() && replica.admits(lane) ? queued_.clients_in(lane) : 0;
  }
  // Removes and returns the next of these requests. Requires: servers_due() > 0.
  Received take_due(Lane lane) { return release(queued_.pop(lane)); }
  // Answers all held requests as not applied, so that their servers retry with the next leader.
  // Call just before stepping down in a transfer: afterwards, replies would wait for the new term
  // to reach the disk. That disk may be slow, which may be the reason for the transfer.
  void return_all(ReplicaState& replica);

  // Returns when to call expire() or take_due(); nullopt if nothing is held.
  std::optional<Instant> deadline(const ReplicaState& replica) const;
  void check_invariants() const;

 private:
  void hold(ReplicaState& replica, Received request);
  Received release(std::uint64_t id);
  // Answers a held request without proposing it.
  void turn_back(ReplicaState& replica, std::uint64_t id, const std::optional<Outcome>& outcome);

  TakenForwards taken_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Received> held_;
  std::map<ForwardedFrom, std::uint64_t> held_ids_;
  Deadlines<std::uint64_t> expiries_;
  WriteQueue queued_;
  // Of the requests in `held_`.
  Shares counts_;
  Shares bytes_;
};

}  // namespace anchor
