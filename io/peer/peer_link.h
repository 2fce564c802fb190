#pragma once

#include <kj/async.h>

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/raft/types/raft_types.h"
#include "io/meters/duration_histogram.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/peer_context.h"

namespace anchor::io {

// The outgoing connection to one peer, which is made again whenever it breaks, and the messages
// that wait for it. It owns a second link for heartbeats and other small messages
// (core/raft/types/overtaking.h).
class PeerLink final : private Flushable {
 public:
  // `context` must outlive the link. Destroy the link only where no promise runs, as in a flush().
  // Only a link for heartbeats has a `first`.
  PeerLink(PeerContext& context, raft::ServerId peer, std::string address,
           const PeerLink* first = nullptr);
  ~PeerLink() noexcept override;

  const std::string& address() const { return address_; }
  bool connected() const { return connection_ != nullptr; }
  bool connected_without_tls() const;
  // Gives the connection up if this context revokes the peer's certificate.
  void end_if_revoked(const TlsContext& tls);
  // How long messages took until the peer acknowledged them.
  const DurationHistogram& round_trips() const { return round_trips_; }
  // Returns when the oldest call was sent that the peer should have answered immediately, by the
  // steady clock; nullopt if there is none.
  std::optional<Instant> unanswered_since() const;
  // Queues the frame of a message with this body.
  void send(Bytes frame, const raft::MessageBody& body);
  // Ends the back-off if the peer has started again, which would otherwise wait for this link.
  void peer_has_connected(raft::Boot boot);
  // Requires: connected().
  void ask_for_report(const PeerQuestion& question);
  // Requires: connected().
  void ask_for_record(const RecordQuestion& question);

 private:
  class Connection;

  kj::Promise<void> keep_connected();
  kj::Promise<void> connect_once();
  void established(Connection& connection);
  void end_backoff();
  // Returns whether to tell the handler about failures. The first link reports them for both.
  bool reports() const { return first_ == nullptr && !context_.closing; }
  void failed(const std::string& reason);
  void disconnected();
  void taken_in();
  Duration next_backoff();
  bool return_reply(const Bytes& frame);
  std::size_t may_wait_below(const raft::MessageBody& body) const;
  bool should_overtake(const raft::MessageBody& body, std::size_t frame_bytes) const;
  void flush() override;
  std::vector<Bytes> next_batch(std::size_t& batch_bytes);

  PeerContext& context_;
  const raft::ServerId peer_;
  const std::string address_;
  const PeerLink* const first_;
  std::unique_ptr<PeerLink> for_heartbeats_;  // null until the first connection
  PeerTraffic& traffic_ = context_.traffic[peer_];

  std::deque<Bytes> queue_;
  std::size_t queued_bytes_ = 0;
  bool needs_call_ = false;  // the queue may have a message that is no reply
  bool last_call_waits_ = false;
  std::size_t waiting_bytes_ = 0;     // the highest may_wait_below() since the last call
  std::uint64_t called_at_ms_ = 0;    // of the last call that could not wait, by the loop's clock
  Connection* connection_ = nullptr;  // null while there is no connection
  bool was_connected_ = false;        // in the current attempt
  bool sent_something_ = false;       // over the current connection
  bool timed_out_ = false;            // the connection that has just ended
  DurationHistogram round_trips_;
  Duration backoff_;
  kj::Own<kj::PromiseFulfiller<void>> end_backoff_;  // null before the first
  raft::Boot peer_boot_;

  kj::Promise<void> task_;
};

}  // namespace anchor::io
