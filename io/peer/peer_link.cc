#include "io/peer/peer_link.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/codec/format_versions.h"
#include "core/raft/types/overtaking.h"
#include "core/wire/flat_message.h"
#include "io/meters/recent_peaks.h"
#include "io/peer/peer_reception.h"
#include "io/peer/peer_wire.h"

namespace anchor::io {
namespace {

// With more bytes than this on their way, a small message takes the second connection.
constexpr std::size_t kBusyBytes = 128 << 10;

std::optional<Instant> older_call(std::optional<Instant> one, std::optional<Instant> other) {
  return !one || (other && *other < *one) ? other : one;
}

// Returns whether the message may travel in the answer to a call of its receiver.
bool is_reply(const raft::MessageBody& body, std::size_t frame_bytes) {
  return frame_bytes <= raft::kOvertakingBytesMost &&
         (std::holds_alternative<raft::AppendAccepted>(body) ||
          std::holds_alternative<raft::AppendRejected>(body) ||
          std::holds_alternative<raft::ReadIndexReply>(body) ||
          std::holds_alternative<raft::ForwardReply>(body));
}

}  // namespace

// A connection, from when TCP has established it until it is given up.
class PeerLink::Connection final : private kj::TaskSet::ErrorHandler {
 public:
  Connection(PeerLink& link, kj::Own<KjStream> stream)
      : link_(link), gate_(kj::mv(stream), link.context_.options), peer_(nullptr), calls_(*this) {
    auto pair = kj::newPromiseAndFulfiller<void>();
    call_failed_ = kj::mv(pair.fulfiller);
    until_broken_ = pair.promise.exclusiveJoin(gate_.when_disconnected());
  }
  ~Connection() noexcept(false) {
    if (link_.connection_ != this) return;
    link_.connection_ = nullptr;
    link_.timed_out_ = gate_.stream().timed_out();
  }

  // Returns whether the expected server has answered and accepts us.
  kj::Promise<bool> handshake() {
    // Without a record, as for a removed member, the host that was dialled counts.
    const std::string address =
        names_no_server(gate_.stream())
            ? recorded_address(link_.context_, gate_.stream(), link_.peer_).value_or("")
            : "";
    if (const std::string wrong = certificate_mismatch(gate_.stream(), link_.peer_, address);
        !wrong.empty()) {
      link_.failed(wrong);
      return false;
    }
    auto request = gate_.gate().handshakeRequest();
    write_hello(*link_.context_.membership, request.initHello());
    request.setReceiver(link_.peer_.name().c_str());
    request.setForHeartbeats(link_.first_ != nullptr);
    return request.send().then([this](capnp::Response<proto::Gate::HandshakeResults>&& response) {
      if (const std::string reason = objection(response); !reason.empty()) {
        refused(response, reason);
        return false;
      }
      welcome_ = read_hello(response.getWelcome());
      peer_ = response.getPeer();
      gate_.handshake_done();
      return true;
    });
  }
  kj::Promise<void> until_broken() { return kj::mv(until_broken_); }

  bool plain() const { return gate_.stream().tls() == nullptr; }
  const Certificate* certificate() const { return gate_.stream().certificate(); }
  void give_up() { call_failed_->fulfill(); }
  // The cluster's level may have risen since the handshake.
  bool knows_level() const { return welcome_.feature_level >= link_.context_.required_level; }

  bool has_room() const {
    const PeerTransportOptions& options = link_.context_.options;
    return call_count_ < options.calls_in_flight && bytes_in_flight_ < options.queue_bytes / 2;
  }
  std::size_t bytes_in_flight() const { return bytes_in_flight_; }
  std::optional<Instant> unanswered_since() const {
    return unanswered_.empty() ? report_asked_ : older_call(report_asked_, unanswered_.front());
  }

  // Returns the incoming connection from the same process; null if none was accepted.
  PeerReception* reception() const {
    for (PeerReception* each : link_.context_.receptions) {
      const auto& sender = each->sender();
      if (sender && !each->for_heartbeats() && sender->is_of_same_process(welcome_)) return each;
    }
    return nullptr;
  }

  // The call may wait for replies if at most `waiting_bytes` are then in flight. Returns whether it
  // may.
  bool deliver(const std::vector<Bytes>& frames, std::size_t frames_bytes,
               std::size_t waiting_bytes) {
    auto request = peer_.deliverRequest(size_with(frames));
    write_frames(request.initFrames(static_cast<unsigned>(frames.size())), frames);
    ++call_count_;
    bytes_in_flight_ += frames_bytes;
    // A call that waits may never return, so such calls take at most half of the room.
    const bool may_wait = call_count_ <= link_.context_.options.calls_in_flight / 2 &&
                          bytes_in_flight_ <= waiting_bytes && reception() != nullptr;
    request.setMayWait(may_wait);
    const Instant sent = steady_instant();
    if (!may_wait) unanswered_.push_back(sent);
    calls_.add(request.send().then([this, frames_bytes, sent, may_wait](auto&& results) {
      --call_count_;
      bytes_in_flight_ -= frames_bytes;
      if (!may_wait) unanswered_.pop_front();
      returned(results, sent);
    }));
    return may_wait;
  }

  void ask_for_report(const PeerQuestion& question) {
    if (report_asked_) return;
    report_asked_ = steady_instant();
    auto request = peer_.reportRequest();
    request.setFromEvent(question.from_event);
    request.setPasswordsDigest(question.passwords_digest);
    calls_.add(request.send().then([this](auto&& results) {
      reported(PeerReport{
          results.getStatus(), results.getMembers(), results.getReadiness(), results.getEvents(),
          std::string(results.getPasswords().asChars().begin(), results.getPasswords().size()),
          results.getClients(), results.getBackups()});
    }));
  }

  void ask_for_record(const RecordQuestion& question) {
    if (std::exchange(awaits_record_, true)) return;
    auto request = peer_.recordRequest();
    request.setFromMs(question.from_ms);
    request.setUntilMs(question.until_ms);
    request.setOffset(question.offset);
    calls_.add(request.send().then([this, question](auto&& results) {
      awaits_record_ = false;
      const auto bytes = results.getBytes().asChars();
      const RecordPart part{RecordPart::State{results.getState()}, {bytes.begin(), bytes.end()}};
      const PeerContext& context = link_.context_;
      if (!context.closing) context.records->on_part(link_.peer_.name(), question, part);
    }));
  }

 private:
  void reported(const PeerReport& report) {
    // All members ask each other for reports, so idle links are measured too.
    const Instant now = steady_instant();
    link_.traffic_.round_trips.add(now, now - *std::exchange(report_asked_, std::nullopt));
    if (!link_.context_.closing) link_.context_.reporter->on_report(link_.peer_, report);
  }

  void returned(const proto::Peer::DeliverResults::Reader& results, Instant sent) {
    const Instant now = steady_instant();
    // After a long wait, the difference between the two clocks would look like a round trip.
    constexpr std::uint64_t kLongestWaitUs = 500'000;
    if (results.getWaitedUs() <= kLongestWaitUs) {
      const Duration took = std::max(now - sent - Duration(results.getWaitedUs()), Duration());
      link_.traffic_.round_trips.add(now, took);
      link_.round_trips_.add(took);
    }
    link_.taken_in();
    // Replies count only from a process that may send messages over its own connection.
    if (PeerReception* from = reception()) from->take_in(results.getReplies());
  }

  std::string objection(const proto::Gate::HandshakeResults::Reader& response) const {
    if (response.getRefusal().size() > 0) {
      return std::string(wire::as_text(response.getRefusal()));
    }
    const PeerHello hello = read_hello(response.getWelcome());
    if (const PeerLink* first = link_.first_;
        first != nullptr &&
        (!first->connected() || !first->connection_->welcome_.is_of_same_process(hello))) {
      return "it is not the process of the first connection";
    }
    const std::string wrong = impostor(hello);
    return wrong.empty() ? level_mismatch(link_.context_, link_.peer_, hello.feature_level) : wrong;
  }

  // Returns why the other side is not the expected server; an empty text if it is.
  std::string impostor(const PeerHello& hello) const {
    if (hello.protocol_version != codec::kPeerProtocol) {
      return "it uses version " + std::to_string(hello.protocol_version) +
             " of the protocol, which this server does not support";
    }
    if (hello.peer.id != link_.peer_) return "it has the id \"" + hello.peer.id.name() + "\"";
    if (hello.cluster_id != link_.context_.membership->cluster_id) {
      return "it belongs to another cluster";
    }
    return {};
  }

  void refused(const proto::Gate::HandshakeResults::Reader& response, const std::string& reason) {
    if (!link_.reports()) return;
    const raft::Index removed_at(response.getRemovedAt());
    const PeerHello peer = read_hello(response.getWelcome());
    const auto start = read_start_refusal(response.getStart());
    if (response.getReplaced()) {
      link_.context_.handler.on_cluster_replaced(link_.address_);
    } else if (removed_at != raft::Index() && impostor(peer).empty()) {
      link_.context_.handler.on_removed(peer, removed_at);
    } else if (start && impostor(peer).empty()) {
      link_.context_.handler.on_start_refused(peer,
                                              {*start, reason, response.getLacksOnlyEntries()});
    } else {
      link_.context_.handler.on_refused(link_.peer_, reason);
    }
  }

  void taskFailed(kj::Exception&& exception) override { call_failed_->reject(kj::mv(exception)); }

  PeerLink& link_;
  GateConnection gate_;
  proto::Peer::Client peer_;
  kj::Own<kj::PromiseFulfiller<void>> call_failed_;
  kj::Promise<void> until_broken_ = nullptr;
  PeerHello welcome_;
  std::optional<Instant> report_asked_;  // until the answer
  std::deque<Instant> unanswered_;       // when the calls were sent that may not wait
  bool awaits_record_ = false;
  std::size_t call_count_ = 0;
  std::size_t bytes_in_flight_ = 0;
  kj::TaskSet calls_;
};

PeerLink::PeerLink(PeerContext& context, raft::ServerId peer, std::string address,
                   const PeerLink* first)
    : Flushable(context.port),
      context_(context),
      peer_(std::move(peer)),
      address_(std::move(address)),
      first_(first),
      backoff_(context.options.backoff_min),
      task_(keep_connected().eagerlyEvaluate(nullptr)) {}

PeerLink::~PeerLink() noexcept = default;

kj::Promise<void> PeerLink::keep_connected() {
  return connect_once()
      .catch_([this](kj::Exception&& reason) { failed(describe(reason, context_, address_)); })
      .then([this] {
        disconnected();
        auto ended = kj::newPromiseAndFulfiller<void>();
        end_backoff_ = kj::mv(ended.fulfiller);
        return context_.port.timer()
            .afterDelay(to_kj(next_backoff()))
            .exclusiveJoin(kj::mv(ended.promise))
            .then([this] { return keep_connected(); });
      });
}

void PeerLink::peer_has_connected(raft::Boot boot) {
  if (std::exchange(peer_boot_, boot) != boot) end_backoff();
}

void PeerLink::end_backoff() {
  backoff_ = context_.options.backoff_min;
  if (end_backoff_.get() != nullptr) end_backoff_->fulfill();
}

kj::Promise<void> PeerLink::connect_once() {
  if (first_ != nullptr && !first_->connected()) return kj::READY_NOW;
  if (context_.is_shut) return shut_port_failure();
  kj::Timer& timer = context_.port.timer();
  return timer.timeoutAfter(to_kj(context_.options.connect_timeout), dial_peer(context_, address_))
      .then([this](kj::Own<KjStream>&& stream) {
        auto connection = kj::heap<Connection>(*this, kj::mv(stream));
        Connection& it = *connection;
        return context_.port.timer()
            .timeoutAfter(to_kj(context_.options.handshake_timeout), it.handshake())
            .then([this, &it](bool welcome) -> kj::Promise<void> {
              if (!welcome) return kj::READY_NOW;
              established(it);
              return it.until_broken();
            })
            .attach(kj::mv(connection));
      });
}

void PeerLink::established(Connection& connection) {
  connection_ = &connection;
  was_connected_ = true;
  if (!queue_.empty()) mark_dirty();
  if (first_ != nullptr) return;
  if (for_heartbeats_) return for_heartbeats_->end_backoff();
  for_heartbeats_ = std::make_unique<PeerLink>(context_, peer_, address_, this);
}

// Reports a failed attempt to connect: the address may be wrong, the server down or the network
// cut. The reason why an established connection broke is not reported.
void PeerLink::failed(const std::string& reason) {
  if (was_connected_ || !reports()) return;
  context_.handler.on_connect_failed(peer_, {"no connection to " + peer_.name() + ": " + reason});
}

void PeerLink::disconnected() {
  ANCHOR_ASSERT(connection_ == nullptr);
  if (std::exchange(was_connected_, false) && first_ == nullptr)
    traffic_.lost_at = steady_instant();
  // Messages that waited this long are useless: their senders send them again.
  traffic_.unsent_count += queue_.size();
  queue_.clear();
  queued_bytes_ = 0;
  if (for_heartbeats_ && for_heartbeats_->connected()) for_heartbeats_->connection_->give_up();
  if (std::exchange(timed_out_, false) && reports()) context_.handler.on_timed_out(peer_);
  if (std::exchange(sent_something_, false) && reports())
    context_.handler.on_peer_unreachable(peer_);
}

Duration PeerLink::next_backoff() {
  const Duration longest = backoff_;
  backoff_ = std::min(2 * backoff_, context_.options.backoff_max);
  return context_.random.between(longest / 2, longest + 1us);
}

std::optional<Instant> PeerLink::unanswered_since() const {
  if (connection_ == nullptr) return std::nullopt;
  return older_call(connection_->unanswered_since(),
                    for_heartbeats_ ? for_heartbeats_->unanswered_since() : std::nullopt);
}

bool PeerLink::connected_without_tls() const {
  return connection_ != nullptr && connection_->plain();
}

void PeerLink::end_if_revoked(const TlsContext& tls) {
  const Certificate* certificate = connection_ != nullptr ? connection_->certificate() : nullptr;
  if (certificate != nullptr && tls.revokes(*certificate)) connection_->give_up();
  if (for_heartbeats_) for_heartbeats_->end_if_revoked(tls);
}

// Sends a reply in the answer to one of the peer's calls, if possible. Some replies still get calls
// of their own, which measure the round trip and show when this connection is broken. That is more
// urgent while other messages leave in calls that may wait, since nothing misses their answers.
bool PeerLink::return_reply(const Bytes& frame) {
  const std::uint64_t own_call_ms = last_call_waits_ ? 100 : 1000;
  if (connection_ == nullptr || !sent_something_) return false;
  if (uv_now(context_.port.loop()) - called_at_ms_ >= own_call_ms) return false;
  // Forwarded requests cannot take that way, so replies must not hide that they are held up.
  constexpr Duration kHeldUp = 500ms;
  const auto oldest = connection_->unanswered_since();
  if (oldest && steady_instant() - *oldest > kHeldUp) return false;
  PeerReception* reception = connection_->reception();
  return reception != nullptr && reception->return_reply(frame);
}

// Messages on one connection share their calls, so the second is used only where it helps.
bool PeerLink::should_overtake(const raft::MessageBody& body, std::size_t frame_bytes) const {
  if (!connected() || !for_heartbeats_ || !for_heartbeats_->connected()) return false;
  const bool busy = queued_bytes_ + connection_->bytes_in_flight() > kBusyBytes;
  return raft::is_heartbeat_or_ping(body) || (busy && raft::may_overtake(body, frame_bytes));
}

// Returns up to how many bytes in flight a call with this message may wait for the reply. The next
// heartbeat ends the wait of a leader's call. A follower's last call may never return, and must
// not make the connection look busy.
std::size_t PeerLink::may_wait_below(const raft::MessageBody& body) const {
  const std::size_t most = context_.options.queue_bytes / 4;
  if (std::holds_alternative<raft::AppendEntries>(body)) return most;
  const bool asks = std::holds_alternative<raft::ReadIndexRequest>(body) ||
                    std::holds_alternative<raft::ForwardRequest>(body);
  return asks ? std::min(kBusyBytes / 2, most) : 0;
}

void PeerLink::send(Bytes frame, const raft::MessageBody& body) {
  if (connection_ != nullptr && !connection_->knows_level()) return;
  if (raft::is_heartbeat_or_ping(body) && !connected()) return;
  if (should_overtake(body, frame.size())) return for_heartbeats_->send(std::move(frame), body);
  needs_call_ |= first_ != nullptr || !is_reply(body, frame.size());
  if (first_ == nullptr) waiting_bytes_ = std::max(waiting_bytes_, may_wait_below(body));
  const std::size_t in_flight_bytes = connection_ ? connection_->bytes_in_flight() : 0;
  queued_bytes_ += frame.size();
  queue_.push_back(std::move(frame));
  while (queued_bytes_ + in_flight_bytes > context_.options.queue_bytes && !queue_.empty()) {
    ++traffic_.unsent_count;
    queued_bytes_ -= queue_.front().size();
    queue_.pop_front();
  }
  if (connection_ != nullptr) mark_dirty();
}

void PeerLink::ask_for_report(const PeerQuestion& question) {
  connection_->ask_for_report(question);
}

void PeerLink::ask_for_record(const RecordQuestion& question) {
  connection_->ask_for_record(question);
}

// Replies go with a call if there is one anyway.
void PeerLink::flush() {
  while (!needs_call_ && !queue_.empty() && return_reply(queue_.front())) {
    traffic_.sent_bytes += queue_.front().size();
    queued_bytes_ -= queue_.front().size();
    queue_.pop_front();
  }
  while (connection_ != nullptr && connection_->has_room() && !queue_.empty()) {
    std::size_t batch_bytes = 0;
    const std::vector<Bytes> batch = next_batch(batch_bytes);
    last_call_waits_ = connection_->deliver(batch, batch_bytes, std::exchange(waiting_bytes_, 0));
    if (!last_call_waits_) called_at_ms_ = uv_now(context_.port.loop());
    traffic_.sent_bytes += batch_bytes;
    sent_something_ = true;
  }
  if (queue_.empty()) needs_call_ = false;
}

// Takes the waiting messages that fit into one call.
std::vector<Bytes> PeerLink::next_batch(std::size_t& batch_bytes) {
  std::vector<Bytes> batch;
  const std::size_t most = std::min(context_.options.batch_bytes, context_.options.frame_bytes);
  while (!queue_.empty() && (batch.empty() || batch_bytes + queue_.front().size() <= most)) {
    batch_bytes += queue_.front().size();
    batch.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  queued_bytes_ -= batch_bytes;
  return batch;
}

void PeerLink::taken_in() {
  // The peer takes messages, so the back-off starts from its minimum again.
  backoff_ = context_.options.backoff_min;
  if (!queue_.empty()) mark_dirty();
}

}  // namespace anchor::io
