#include "io/grpc/grpc_connection.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

// Limits for the messages of one stream that the handler has and has not taken.
constexpr std::size_t kUntakenMessages = 256;
constexpr std::size_t kUntakenBytes = 64 << 10;
// Approximate memory of a call without its contents, here and in nghttp2.
constexpr std::size_t kCallCost = 1 << 10;
constexpr std::size_t kSpareCalls = 256;

}  // namespace

// --- The connection -----------------------------------------------------------------------------

GrpcConnection::GrpcConnection(std::uint64_t id, const HttpLimits& limits, HttpHandler& handler,
                               Instant now)
    : id_(id),
      limits_(limits),
      handler_(handler),
      now_(now),
      session_(limits, *this, now),
      idle_since_(now) {}

GrpcConnection::~GrpcConnection() = default;

void GrpcConnection::receive(Instant now, std::string_view bytes) {
  if (!session_.open()) return;
  now_ = now;
  const Http2Session::Received received = session_.receive(now, bytes);
  if (received == Http2Session::Received::kMalformed) {
    broken_ = true;
    abandon();
  } else if (received == Http2Session::Received::kWasteful) {
    serialise();
  }
  session_.mark_unserialised();
  take_waiting(now);
}

void GrpcConnection::proceed(Instant now) {
  awaits_admission_ = false;
  take_waiting(now);
}

void GrpcConnection::proceed_messages(Instant now) {
  for (const std::int32_t stream : std::exchange(undelivered_, {})) {
    Call* call = find(static_cast<std::uint64_t>(stream));
    if (call == nullptr) continue;
    call->message_waits = false;
    mark_changed(*call);
  }
  take_waiting(now);
}

void GrpcConnection::reject(const HttpRefusal& refusal) {
  rejection_ = GrpcRefusal{GrpcCode::kFailedPrecondition, refusal};
}

void GrpcConnection::take_waiting(Instant now) {
  if (std::exchange(busy_, true)) return;
  now_ = now;
  if (session_.take_windows_changed()) {
    for (const auto& call : calls_) schedule_part(*call);
  }
  for (;;) {
    reserve_room();
    if (!changed_.empty()) {
      Call& call = *changed_.front();
      changed_.pop_front();
      call.in_changed = false;
      attend(call);
    } else if (may_start_call()) {
      start_call();
    } else if (session_.unserialised()) {
      serialise();
    } else {
      break;
    }
  }
  busy_ = false;
}

void GrpcConnection::serialise() {
  const Http2Session::Serialised serialised = session_.serialise();
  broken_ |= serialised == Http2Session::Serialised::kBroken;
  if (serialised != Http2Session::Serialised::kGoesOn) abandon();
}

void GrpcConnection::take_output(Instant now, HttpOutput& output) {
  ANCHOR_ASSERT(output.empty() && !write_began_);
  std::swap(session_.output(), output);
  write_began_ = now;
}

void GrpcConnection::written(Instant now) {
  write_began_.reset();
  session_.mark_unserialised();
  take_waiting(now);
}

// --- Frames -------------------------------------------------------------------------------------

GrpcCall* GrpcConnection::on_request(std::int32_t stream) {
  if (open_count_ + cancelled_.size() >= limits_.grpc_calls) return nullptr;
  if (spare_calls_.empty()) spare_calls_.push_back(std::make_unique<Call>());
  Call& call = *calls_.emplace_back(std::move(spare_calls_.back()));
  spare_calls_.pop_back();
  call.stream = stream;
  call.index = calls_.size() - 1;
  call.since = now_;
  ++open_count_;
  mark_changed(call);
  return &call;
}

void GrpcConnection::on_header(Call& call, std::string_view name, std::string_view value) {
  call.head.add(name, value, limits_);
  mark_changed(call);
}

void GrpcConnection::on_data(Call& call, std::string_view bytes) {
  if (!call.takes_input) return;
  if (call.streams_input && call.input.size_bytes() == 0) call.since = now_;
  if (counts_ != nullptr) counts_->received_bytes += bytes.size();
  call.input.append(bytes);
  mark_changed(call);
}

void GrpcConnection::on_frame(Call& call, bool ends_head, bool ends_input) {
  if (ends_head) call.stage = Call::Stage::kHeaded;
  call.input_ended |= ends_input;
  mark_changed(call);
}

void GrpcConnection::on_data_sent(Call& call) {
  call.unread_since.reset();
  if (!call.in_parts && !parts_due_.empty()) parts_overtaken_ = true;
  if (call.unsent_bytes() > 0) return;
  std::string().swap(call.data);
  call.data_sent = 0;
  count_held(call);
  if (call.ending && call.is_grpc) send_trailers(call);
  schedule_part(call);
}

// --- The life of a call -------------------------------------------------------------------------

GrpcConnection::Call* GrpcConnection::find(std::uint64_t stream) const {
  if (stream > INT32_MAX) return nullptr;
  if (Call* call = session_.find(static_cast<std::int32_t>(stream))) return call;
  const auto found = cancelled_.find(static_cast<std::int32_t>(stream));
  return found == cancelled_.end() ? nullptr : found->second;
}

void GrpcConnection::mark_changed(Call& call) {
  if (!std::exchange(call.in_changed, true)) changed_.push_back(&call);
}

void GrpcConnection::count_held(Call& call) {
  const std::size_t held = kCallCost + call.head.size_bytes() + call.input.size_bytes() +
                           call.body.size() + call.untaken_bytes + call.unanswered_bytes +
                           call.data.size() + call.parts_hold_bytes;
  held_bytes_ += held - std::exchange(call.held_bytes, held);
  // One answer that is not read must not stop the other calls, however large it is.
  const std::size_t unread =
      std::min(call.in_parts ? call.parts_hold_bytes : call.data.size(), limits_.waiting_bytes);
  unread_bytes_ += unread - std::exchange(call.unread_bytes, unread);
}

// Does what the call's new state requires.
void GrpcConnection::attend(Call& call) {
  if (call.open && call.stage == Call::Stage::kHeaded) examine_head(call);
  if (call.open && call.stage == Call::Stage::kArriving) take_only_message(call);
  if (call.stage == Call::Stage::kHandled) deliver_messages(call);
  if (!call.open) return retire(call);
  give_window(call);
  count_held(call);
}

void GrpcConnection::mark_closed(Call& call) {
  call.open = call.takes_input = false;
  --open_count_;
  if (call.counted) {
    ++counts_->kinds[call.asked.kind]
          .ended[call.ending ? call.status.code : GrpcCounts::kCancelled];
  }
  if (call.unanswered) cancelled_.emplace(call.stream, &call);
  if (std::exchange(call.in_parts_due, false)) std::erase(parts_due_, &call);
  mark_changed(call);
}

void GrpcConnection::tell_abandoned(Call& call) {
  if (!call.unanswered || std::exchange(call.abandoned, true)) return;
  handler_.abandoned({id_, static_cast<std::uint64_t>(call.stream)});
}

// Frees what a closed call holds, and the call itself unless the handler still has to do with it.
void GrpcConnection::retire(Call& call) {
  call.untaken = {};
  call.untaken_bytes = 0;
  stop_input(call);
  std::string().swap(call.data);
  call.data_sent = 0;
  call.parts = nullptr;
  call.parts_hold_bytes = 0;
  tell_abandoned(call);
  count_held(call);
  const bool is_ready = call.stage == Call::Stage::kReady;
  if (call.unanswered || call.in_changed || (is_ready && call.offered && session_.open())) return;
  if (is_ready) std::erase(ready_, &call);
  release_room(call);
  held_bytes_ -= call.held_bytes;
  stream_count_ -= call.streams_input ? 1 : 0;
  idle_since_ = now_;

  const std::size_t index = call.index;
  calls_.back()->index = index;
  std::swap(calls_[index], calls_.back());
  if (spare_calls_.size() < kSpareCalls) {
    call.head.clear();
    call = Call{.head = std::move(call.head), .input = std::move(call.input)};
    spare_calls_.push_back(std::move(calls_.back()));
  }
  calls_.pop_back();
}

// --- Input --------------------------------------------------------------------------------------

HttpRequest GrpcConnection::request_of(const Call& call) {
  HttpRequest request = call.head.request(headers_);
  request.port = port_;
  if (call.stage != Call::Stage::kHeaded) request.kind = call.asked.kind;
  return request;
}

void GrpcConnection::examine_head(Call& call) {
  if (one_request_ || surplus_ || rejection_) session_.announce_leaving(now_);
  HttpRequest request = request_of(call);
  if (!request.grpc) return refuse_other_protocol(call, request);
  if (const auto refusal = call.head.refusal(limits_)) return refuse(call, *refusal);
  if (rejection_) return refuse(call, *rejection_);
  if (surplus_ && !handler_.answers_when_full(request)) {
    return refuse(call, {GrpcCode::kUnavailable,
                         {503, "overloaded", "too many connections; the request was not applied"}});
  }
  request.kind = call.asked.kind = handler_.kind_of(request);
  call.counted = counts_ != nullptr;
  if (call.counted) ++counts_->kinds[call.asked.kind].started;
  call.streams_input = handler_.streams_input(request);
  call.stage = call.streams_input ? Call::Stage::kReady : Call::Stage::kArriving;
  if (!call.streams_input) return;
  ready_.push_back(&call);
  if (++stream_count_ != limits_.grpc_streams) return;
  session_.announce_leaving(now_);
  handler_.streams_exhausted(id_);
}

bool GrpcConnection::check_message(Call& call) {
  if (const auto refusal = call.input.refusal(limits_)) {
    refuse(call, *refusal);
    return false;
  }
  if (call.input.has_message()) return true;
  if (call.input_ended && call.input.size_bytes() > 0) {
    refuse(call, {GrpcCode::kInternal,
                  {400, "bad_request", "the message is incomplete: the client stopped sending"}});
    return false;
  }
  const bool is_large = call.input.first_bytes().value_or(0) > kStreamWindow;
  if (is_large && call.untaken.empty() && call.reserved_bytes == 0 &&
      !std::exchange(call.awaits_room, true)) {
    large_[call.streams_input ? 1 : 0].waiting.push_back(&call);
  }
  return false;
}

// Input that arrives after this has queued the call is ignored: the call may be applied already.
void GrpcConnection::take_only_message(Call& call) {
  const bool complete = check_message(call);
  const bool has_none = !complete && call.takes_input && call.input_ended;
  if (has_none || (complete && call.input.size_bytes() > *call.input.first_bytes())) {
    return refuse(call, {GrpcCode::kUnimplemented,
                         {400, "bad_request", "this method takes exactly one message"}});
  }
  if (!complete) return;
  call.body = call.input.take();
  call.stage = Call::Stage::kReady;
  stop_input(call);
  ready_.push_back(&call);
}

// Returns whether the handler admits the call's first message. If not, the call waits behind
// others.
bool GrpcConnection::may_deliver(Call& call) {
  if (undelivered_.empty() && handler_.admit_message(id_, *call.input.first_bytes())) return true;
  if (!std::exchange(call.message_waits, true)) undelivered_.push_back(call.stream);
  return false;
}

void GrpcConnection::deliver_messages(Call& call) {
  const HttpTicket ticket{id_, static_cast<std::uint64_t>(call.stream)};
  while (call.takes_input && call.untaken.size() < kUntakenMessages &&
         call.untaken_bytes < kUntakenBytes && check_message(call) && may_deliver(call)) {
    Bytes message = call.input.take();
    call.untaken.push_back(message.size());
    call.untaken_bytes += message.size();
    handler_.message(ticket, call.asked.kind, std::move(message));
  }
  if (!call.takes_input || !call.input_ended || call.input.size_bytes() > 0) return;
  call.takes_input = false;
  handler_.messages_ended(ticket);
}

void GrpcConnection::stop_input(Call& call) {
  call.takes_input = false;
  call.input.clear();
  if (std::exchange(call.awaits_room, false)) {
    std::erase(large_[call.streams_input ? 1 : 0].waiting, &call);
  }
  if (call.body.empty() && call.untaken.empty()) release_room(call);
}

// Lets the client send until the call holds a window's worth, or the message that has room.
void GrpcConnection::give_window(Call& call) {
  if (!call.takes_input || call.input_ended) return;
  const std::size_t holds =
      call.input.size_bytes() + call.untaken_bytes + call.untaken.size() * kGrpcPrefixBytes;
  const std::size_t may_hold = std::max(kStreamWindow, call.reserved_bytes);
  const std::size_t window = session_.input_window(call);
  const bool is_worth_a_frame = window < kStreamWindow / 2 || call.reserved_bytes > 0;
  if (holds + window >= may_hold || !is_worth_a_frame) return;
  session_.widen_input_window(call, may_hold - holds - window);
}

// A message gets room for all of its bytes, so half-sent messages never wait for each other.
void GrpcConnection::reserve_room() {
  for (LargeMessages& large : large_) {
    while (!large.waiting.empty() && large.reserved_bytes < 2 * limits_.waiting_bytes) {
      Call& call = *large.waiting.front();
      large.waiting.pop_front();
      call.awaits_room = false;
      call.reserved_bytes = call.input.first_bytes().value_or(0);
      large.reserved_bytes += call.reserved_bytes;
      call.since = now_;
      mark_changed(call);
    }
  }
}

void GrpcConnection::release_room(Call& call) {
  large_[call.streams_input ? 1 : 0].reserved_bytes -= std::exchange(call.reserved_bytes, 0);
}

bool GrpcConnection::may_start_call() const {
  return !ready_.empty() && session_.open() && !awaits_admission_ &&
         unanswered_count_ < limits_.grpc_unanswered && unanswered_bytes_ < limits_.waiting_bytes &&
         unread_bytes_ < 4 * limits_.waiting_bytes;
}

void GrpcConnection::start_call() {
  Call& call = *ready_.front();
  HttpRequest request = request_of(call);
  request.body = std::exchange(call.body, {});
  if (!std::exchange(call.offered, true)) call.asked.arrived = now_;
  awaits_admission_ = !handler_.admit(request, id_);
  if (awaits_admission_) {
    call.body = std::move(request.body);
    return;
  }
  ready_.pop_front();
  release_room(call);
  call.stage = Call::Stage::kHandled;
  call.since = now_;
  call.asked.connection = id_;
  call.asked.trace = TraceParent::find(request.headers);
  call.unanswered = true;
  ++unanswered_count_;
  call.unanswered_bytes = request.body.size();
  unanswered_bytes_ += call.unanswered_bytes;
  if (!call.open) cancelled_.emplace(call.stream, &call);
  handler_.handle(request, {id_, static_cast<std::uint64_t>(call.stream)});
  call.head.clear();
  count_held(call);
  if (call.streams_input || !call.open) mark_changed(call);
}

void GrpcConnection::messages_taken(std::uint64_t stream, std::size_t count) {
  Call* call = find(stream);
  if (call == nullptr || !call->open || count == 0 || call->untaken.empty()) return;
  for (; count > 0 && !call->untaken.empty(); --count) {
    call->untaken_bytes -= call->untaken.front();
    call->untaken.pop_front();
  }
  // A large message gets room only when it is the oldest.
  release_room(*call);
  mark_changed(*call);
}

// --- Output -------------------------------------------------------------------------------------

std::optional<HttpAnswered> GrpcConnection::respond(std::uint64_t stream, HttpResponse&& response) {
  Call* call = find(stream);
  if (call == nullptr) return std::nullopt;
  ANCHOR_ASSERT(call->unanswered, "a call is answered once");
  call->unanswered = false;
  --unanswered_count_;
  unanswered_bytes_ -= std::exchange(call->unanswered_bytes, 0);
  call->asked.status = response.status;
  if (!call->open) {
    cancelled_.erase(call->stream);
    mark_changed(*call);
  }
  if (!call->open || call->refused) return call->asked;

  if (response.grpc_status.code != 0) call->status = std::move(response.grpc_status);
  if (auto* parts = std::get_if<HttpParts>(&response.body)) {
    call->parts = std::move(*parts);
    call->parts_hold_bytes = response.parts_hold_bytes;
    call->in_parts = call->wants_part = true;
    send_head(*call);
    schedule_part(*call);
  } else {
    const auto* item = std::get_if<kv::ItemRef>(&response.body);
    if (item != nullptr) response.body = *item ? (*item)->copy_of_value() : std::string();
    send_data(*call, std::get<std::string>(std::move(response.body)));
    end_answer(*call);
  }
  count_held(*call);
  return call->asked;
}

void GrpcConnection::resume(std::uint64_t stream) {
  Call* call = find(stream);
  if (call == nullptr || !call->in_parts) return;
  call->wants_part = true;
  schedule_part(*call);
}

void GrpcConnection::set_status(std::uint64_t stream, GrpcStatus&& status) {
  Call* call = find(stream);
  if (call != nullptr && !call->refused) call->status = std::move(status);
}

void GrpcConnection::refuse(Call& call, const GrpcRefusal& refusal) {
  const HttpRequest request = request_of(call);
  call.refused = true;
  call.status = {static_cast<int>(refusal.code), refusal.http.message};
  end_answer(call);
  if (call.stage == Call::Stage::kHandled) return tell_abandoned(call);
  call.stage = Call::Stage::kRefused;
  handler_.refuse(refusal.http, &request);
}

void GrpcConnection::refuse_other_protocol(Call& call, const HttpRequest& request) {
  const HttpRefusal refusal{415, "bad_request",
                            "this server uses HTTP/2 only for gRPC; use HTTP/1.1"};
  call.stage = Call::Stage::kRefused;
  call.is_grpc = false;
  call.head_sent = call.ending = true;
  stop_input(call);
  const bool has_body = request.method != HttpMethod::kHead;
  session_.send_text_head(call, has_body);
  if (has_body) send_data(call, refusal.message + "\n");
  handler_.refuse(refusal, &request);
}

void GrpcConnection::send_head(Call& call) {
  if (!std::exchange(call.head_sent, true)) session_.send_head(call);
}

// Requires: the call's earlier data is serialised.
void GrpcConnection::send_data(Call& call, std::string&& data) {
  if (data.empty()) return;
  send_head(call);
  if (counts_ != nullptr) counts_->sent_bytes += data.size();
  call.data = std::move(data);
  session_.send_data(call);
}

void GrpcConnection::end_answer(Call& call) {
  call.ending = true;
  stop_input(call);
  if (call.unsent_bytes() > 0) return;
  if (call.status.code == 0) send_head(call);
  send_trailers(call);
}

void GrpcConnection::send_trailers(Call& call) {
  session_.send_trailers(call);
  call.head_sent = true;
}

void GrpcConnection::schedule_part(Call& call) {
  if (!call.open || !call.wants_part || call.ending || call.unsent_bytes() > 0) return;
  if (!std::exchange(call.in_parts_due, true)) parts_due_.push_back(&call);
}

bool GrpcConnection::part_due() const {
  if (parts_due_.empty()) return false;
  // Otherwise a steady flow of whole answers could keep all the room to itself.
  if (parts_overtaken_) return true;
  return !write_began_ && session_.output().size_bytes() <= limits_.output_bytes / 4 &&
         session_.may_send();
}

void GrpcConnection::make_part() {
  if (busy_ || !part_due()) return;
  parts_overtaken_ = false;
  Call& call = *parts_due_.front();
  parts_due_.pop_front();
  call.in_parts_due = false;
  // A stream without window is scheduled again when it gets some.
  if (!session_.may_send(call) || call.ending || call.unsent_bytes() > 0) return;

  call.wants_part = false;
  busy_ = true;
  std::optional<std::string> part = call.parts();
  if (call.open && !part) {
    end_answer(call);
  } else if (call.open && !part->empty()) {
    call.wants_part = true;
    send_data(call, *std::move(part));
  }
  count_held(call);
  if (session_.unserialised()) serialise();
  busy_ = false;
}

// --- The end of the connection ------------------------------------------------------------------

void GrpcConnection::drain(Instant now) {
  now_ = now;
  if (!draining_since_) draining_since_ = now;
  session_.announce_leaving(now_);
}

void GrpcConnection::abandon() {
  if (!session_.open()) return;
  session_.end();
  for (const auto& call : calls_) {
    call->open ? mark_closed(*call) : mark_changed(*call);
  }
  // No call is freed while the handler runs.
  const bool was_busy = std::exchange(busy_, true);
  for (const auto& call : calls_) tell_abandoned(*call);
  busy_ = was_busy;
}

bool GrpcConnection::expire(Instant now) {
  now_ = now;
  spare_calls_.clear();
  if (write_began_ && now - *write_began_ >= limits_.write_timeout) {
    // A slow watcher keeps its place, even if it does not read the socket.
    const auto streams = [](const auto& call) { return call->open && call->is_endless(); };
    if (draining_since_ || std::ranges::none_of(calls_, streams)) return true;
  }
  if (finished()) {
    if (!finished_since_) finished_since_ = now;
    return now - *finished_since_ >= limits_.linger_timeout;
  }
  if (!session_.open()) return false;
  if (!session_.greeted() && now - idle_since_ >= limits_.head_timeout) return true;
  session_.expire(now);
  const Duration idle_timeout = surplus_ ? limits_.head_timeout : limits_.idle_timeout;
  if (calls_.empty() && now - idle_since_ >= idle_timeout) session_.announce_leaving(now_);
  if (expire_calls()) return true;
  take_waiting(now);
  return false;
}

// Returns whether headers take too long to arrive, which blocks the whole connection.
bool GrpcConnection::expire_calls() {
  bool blocked = false;
  busy_ = true;
  for (const auto& call : calls_) {
    if (!call->open) continue;
    const bool in_head = call->stage == Call::Stage::kHeaders;
    if (!reads() || (!in_head && !call->awaits_client())) call->since = now_;
    blocked |= in_head && now_ - call->since >= limits_.head_timeout;
    expire_call(*call);
  }
  busy_ = false;
  return blocked;
}

void GrpcConnection::expire_call(Call& call) {
  const bool drained = draining_since_ && now_ - *draining_since_ >= limits_.drain_timeout;
  const bool ends = call.head_sent && call.is_grpc && !call.is_endless();
  if (ends && !call.unread_since) call.unread_since = now_;
  if (ends && now_ - *call.unread_since >= limits_.write_timeout) {
    session_.cancel(call);
  } else if (call.awaits_client() && now_ - call.since >= limits_.request_timeout) {
    refuse(call, {GrpcCode::kDeadlineExceeded,
                  {408, "bad_request", "the message took too long to arrive"}});
  } else if (drained && call.stage == Call::Stage::kArriving) {
    refuse(call, {GrpcCode::kUnavailable,
                  {503, "not_ready", "this node is shutting down; the request was not applied"}});
  } else if (drained && call.head_sent && call.is_grpc && !session_.may_send(call)) {
    // An answer that is not read must not delay the shutdown. Trailers need no window.
    call.refused = true;
    call.status = {static_cast<int>(GrpcCode::kUnavailable), "this node is shutting down"};
    call.ending = true;
    stop_input(call);
    send_trailers(call);
  }
}

}  // namespace anchor::io
