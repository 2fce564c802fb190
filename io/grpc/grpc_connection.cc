#include "io/grpc/grpc_connection.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "io/loop/ring_queue.h"

namespace anchor::io {
namespace {

// HTTP/2's default, which a client may use before it knows the server's settings.
constexpr std::size_t kStreamWindow = NGHTTP2_INITIAL_WINDOW_SIZE;
constexpr std::int32_t kConnectionWindow = 1 << 30;
// Limits for the messages of one stream that the handler has and has not taken.
constexpr std::size_t kUntakenMessages = 256;
constexpr std::size_t kUntakenBytes = 64 << 10;
// Approximate memory of a call without its contents, here and in nghttp2.
constexpr std::size_t kCallCost = 1 << 10;
constexpr std::size_t kSpareCalls = 256;
constexpr std::size_t kFrameHeadBytes = 9;
constexpr std::size_t kFrameBytes = 16 << 10;

// Maximum cost per second of frames that achieve nothing. Most cost one; settings cost more,
// because they concern every stream.
constexpr std::size_t kWastePerSecond = 10'000;
constexpr std::size_t kSettingsWaste = 50;
constexpr std::size_t kHeadBytesPerWaste = 256;

// The client answers this ping after it has seen the first GOAWAY.
constexpr std::array<std::uint8_t, 8> kLeavingPing{'l', 'e', 'a', 'v', 'i', 'n', 'g', '.'};
constexpr Duration kLeavingPingTimeout = 1s;

std::string_view octets_as_text(const std::uint8_t* octets, std::size_t size) {
  return {reinterpret_cast<const char*>(octets), size};
}

// nghttp2 copies the texts when the frame is submitted.
nghttp2_nv header_field(std::string_view name, std::string_view value) {
  const auto octets = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {octets(name), octets(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// Other failures to submit a frame mean that its stream is being reset.
void check_submitted(int result) {
  ANCHOR_ASSERT(result != NGHTTP2_ERR_NOMEM, "out of memory");
}

}  // namespace

// Exists until its stream is closed and the handler, if it was given the call, has answered.
struct GrpcConnection::Call {
  enum class Stage : std::uint8_t {
    kHeaders,   // the headers are arriving
    kHeaded,    // the headers are complete, and not examined yet
    kArriving,  // the message of a unary call is arriving
    kReady,     // in ready_
    kHandled,
    kRefused,  // without being handled
  };

  std::size_t unsent_bytes() const { return data.size() - data_sent; }
  // Only an answer without an end may stay unread for any time.
  bool is_endless() const { return in_parts && parts_hold_bytes == 0; }
  // Returns whether the client can send the rest of an incomplete message.
  bool awaits_client() const {
    if (!takes_input || awaits_room) return false;
    if (stage == Stage::kArriving) return true;
    return stage == Stage::kHandled && untaken.empty() && input.size_bytes() > 0;
  }

  std::int32_t stream = 0;
  std::size_t index = 0;  // in calls_
  Stage stage = Stage::kHeaders;
  bool open = true;  // the stream is
  bool in_changed = false;
  Instant since{};  // when the client was last able to continue
  // As counted in the connection's sums.
  std::size_t held_bytes = 0;
  std::size_t unanswered_bytes = 0;
  std::size_t unread_bytes = 0;

  GrpcHead head{};
  GrpcInput input{};
  Bytes body{};  // the message of a unary call, until it is handled
  bool streams_input = false;
  bool takes_input = true;
  bool input_ended = false;
  RingQueue<std::size_t> untaken{};  // the sizes of messages
  std::size_t untaken_bytes = 0;
  bool awaits_room = false;
  std::size_t reserved_bytes = 0;  // for a large message, until it is handled or taken

  HttpAnswered asked{};
  bool offered = false;  // to HttpHandler::admit()
  bool unanswered = false;
  bool abandoned = false;

  bool head_sent = false;
  bool is_grpc = true;
  std::string data{};  // the whole body, or one part
  std::size_t data_sent = 0;
  HttpParts parts{};
  bool in_parts = false;
  std::size_t parts_hold_bytes = 0;
  std::optional<Instant> unread_since{};  // since when no byte of the answer has left
  bool wants_part = false;
  bool in_parts_due = false;
  bool ending = false;  // the trailers follow `data`
  bool refused = false;
  GrpcStatus status{};
};

// --- nghttp2's callbacks ------------------------------------------------------------------------

struct GrpcConnection::Callbacks {
  static GrpcConnection& connection(void* self) { return *static_cast<GrpcConnection*>(self); }
  static bool is_request(const nghttp2_frame& frame) {
    return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
  }

  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    if (is_request(*frame)) connection(self).open_call(frame->hd.stream_id);
    return 0;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* self) {
    Call* call = is_request(*frame) ? connection(self).find_open(frame->hd.stream_id) : nullptr;
    if (call == nullptr) return 0;
    call->head.add(octets_as_text(name, name_size), octets_as_text(value, value_size),
                   connection(self).limits_);
    connection(self).mark_changed(*call);
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t stream,
                     const std::uint8_t* data, std::size_t size, void* self) {
    check_submitted(nghttp2_session_consume_connection(session, size));
    Call* call = connection(self).find_open(stream);
    if (call == nullptr || !call->takes_input) return 0;
    if (call->streams_input && call->input.size_bytes() == 0) call->since = connection(self).now_;
    call->input.append(octets_as_text(data, size));
    connection(self).mark_changed(*call);
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    GrpcConnection& grpc = connection(self);
    const bool acknowledges = (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0;
    switch (frame->hd.type) {
      case NGHTTP2_HEADERS:
      case NGHTTP2_DATA:
        on_stream_frame(grpc, *frame);
        break;
      case NGHTTP2_SETTINGS:
        grpc.greeted_ = grpc.windows_changed_ = true;
        grpc.waste_ += kSettingsWaste;
        break;
      case NGHTTP2_WINDOW_UPDATE:
        if (Call* call = grpc.find_open(frame->hd.stream_id)) grpc.schedule_part(*call);
        break;
      case NGHTTP2_PING:
        if (acknowledges && std::ranges::equal(frame->ping.opaque_data, kLeavingPing)) {
          grpc.finish_leaving();
        }
        break;
      case NGHTTP2_GOAWAY:
        grpc.waste_ += kSettingsWaste;
        break;
      default:
        break;
    }
    return 0;
  }

  static void on_stream_frame(GrpcConnection& grpc, const nghttp2_frame& frame) {
    const bool ends = (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    const bool has_data = frame.hd.type == NGHTTP2_DATA && frame.hd.length > frame.data.padlen;
    if (!ends && !has_data && !is_request(frame)) ++grpc.waste_;
    Call* call = grpc.find_open(frame.hd.stream_id);
    if (call == nullptr) return;
    if (is_request(frame)) call->stage = Call::Stage::kHeaded;
    call->input_ended |= ends;
    grpc.mark_changed(*call);
  }

  static int on_invalid_frame(nghttp2_session*, const nghttp2_frame*, int /*error*/, void* self) {
    ++connection(self).waste_;
    return 0;
  }

  static int on_stream_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* self) {
    GrpcConnection& grpc = connection(self);
    Call* call = grpc.find_open(stream);
    if (call == nullptr) return 0;
    if (call->stage <= Call::Stage::kHeaded) {
      grpc.waste_ += 1 + call->head.size_bytes() / kHeadBytesPerWaste;
    }
    grpc.mark_closed(*call);
    return 0;
  }

  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* self) {
    const std::int32_t stream = frame->hd.stream_id;
    const bool ends = stream != 0 && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (ends && nghttp2_session_get_stream_remote_close(session, stream) == 0) {
      // The rest of the request is not needed (RFC 9113, 8.1).
      check_submitted(nghttp2_submit_rst_stream(session, 0, stream, NGHTTP2_NO_ERROR));
    }
    // A ping that was submitted together with the GOAWAY would overtake it.
    if (frame->hd.type == NGHTTP2_GOAWAY && connection(self).leaving_ == Leaving::kAnnounced) {
      check_submitted(nghttp2_submit_ping(session, 0, kLeavingPing.data()));
    }
    return 0;
  }

  static ssize_t write(nghttp2_session*, const std::uint8_t* bytes, std::size_t size, int /*flags*/,
                       void* self) {
    connection(self).output_.append(octets_as_text(bytes, size));
    return static_cast<ssize_t>(size);
  }

  // Returns the size of the next DATA frame, which write_data() then writes.
  static ssize_t measure_data(nghttp2_session*, std::int32_t /*stream*/, std::uint8_t* /*buffer*/,
                              std::size_t room, std::uint32_t* flags, nghttp2_data_source* source,
                              void* self) {
    const GrpcConnection& grpc = connection(self);
    if (grpc.output_.size_bytes() >= grpc.limits_.output_bytes) return NGHTTP2_ERR_PAUSE;
    const std::size_t unsent = static_cast<Call*>(source->ptr)->unsent_bytes();
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (unsent <= room) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(std::min(unsent, room));
  }

  static int write_data(nghttp2_session*, nghttp2_frame*, const std::uint8_t* head,
                        std::size_t size, nghttp2_data_source* source, void* self) {
    GrpcConnection& grpc = connection(self);
    Call& call = *static_cast<Call*>(source->ptr);
    grpc.output_.append(octets_as_text(head, kFrameHeadBytes),
                        std::string_view(call.data).substr(call.data_sent, size));
    call.data_sent += size;
    call.unread_since.reset();
    if (!call.in_parts && !grpc.parts_due_.empty()) grpc.parts_overtaken_ = true;
    if (call.unsent_bytes() > 0) return 0;
    std::string().swap(call.data);
    call.data_sent = 0;
    grpc.count_held(call);
    if (call.ending && call.is_grpc) grpc.send_trailers(call);
    grpc.schedule_part(call);
    return 0;
  }

  static nghttp2_session* new_session(GrpcConnection& grpc) {
    nghttp2_session_callbacks* callbacks = nullptr;
    check_submitted(nghttp2_session_callbacks_new(&callbacks));
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(callbacks, on_invalid_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_send_callback(callbacks, write);
    nghttp2_session_callbacks_set_send_data_callback(callbacks, write_data);

    nghttp2_option* options = nullptr;
    check_submitted(nghttp2_option_new(&options));
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_http_messaging(options, 1);  // see GrpcHead
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_max_continuations(options, 8);
    // Pings and settings that one read may contain.
    nghttp2_option_set_max_outbound_ack(options, 1000);
    // nghttp2 would allow 33 resets per second, but each cancelled call is a reset. Here a call
    // counts until it is answered, so resets cause no more work than calls do.
    nghttp2_option_set_stream_reset_rate_limit(options, UINT64_MAX, 0);

    nghttp2_session* session = nullptr;
    check_submitted(nghttp2_session_server_new2(&session, callbacks, &grpc, options));
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    return session;
  }
};

void GrpcConnection::SessionDeleter::operator()(nghttp2_session* session) const {
  nghttp2_session_del(session);
}

// --- The connection -----------------------------------------------------------------------------

GrpcConnection::GrpcConnection(std::uint64_t id, const HttpLimits& limits, HttpHandler& handler,
                               Instant now)
    : id_(id),
      limits_(limits),
      handler_(handler),
      now_(now),
      session_(Callbacks::new_session(*this)),
      waste_since_(now),
      idle_since_(now) {
  const auto settings = std::to_array<nghttp2_settings_entry>({
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, static_cast<std::uint32_t>(limits.grpc_calls)},
      // gRPC has no priorities, and a client could make their tree expensive.
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
  });
  check_submitted(nghttp2_submit_settings(session_.get(), 0, settings.data(), settings.size()));
  check_submitted(nghttp2_session_set_local_window_size(session_.get(), 0, 0, kConnectionWindow));
}

GrpcConnection::~GrpcConnection() = default;

void GrpcConnection::receive(Instant now, std::string_view bytes) {
  if (!session_) return;
  now_ = now;
  if (now - waste_since_ >= 1s) {
    waste_ = 0;
    waste_since_ = now;
  }
  const auto* octets = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (nghttp2_session_mem_recv(session_.get(), octets, bytes.size()) < 0) {
    broken_ = true;
    abandon();
  } else if (waste_ > kWastePerSecond) {
    check_submitted(nghttp2_session_terminate_session(session_.get(), NGHTTP2_ENHANCE_YOUR_CALM));
    serialise();
  }
  unserialised_ = true;
  take_waiting(now);
}

void GrpcConnection::proceed(Instant now) {
  awaits_admission_ = false;
  take_waiting(now);
}

void GrpcConnection::reject(const HttpRefusal& refusal) {
  rejection_ = GrpcRefusal{GrpcCode::kFailedPrecondition, refusal};
}

void GrpcConnection::take_waiting(Instant now) {
  if (std::exchange(busy_, true)) return;
  now_ = now;
  if (std::exchange(windows_changed_, false)) {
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
    } else if (unserialised_) {
      serialise();
    } else {
      break;
    }
  }
  busy_ = false;
}

void GrpcConnection::serialise() {
  if (session_) {
    nghttp2_session* session = session_.get();
    broken_ = nghttp2_session_send(session) != 0;
    const bool goes_on =
        nghttp2_session_want_read(session) != 0 || nghttp2_session_want_write(session) != 0;
    if (broken_ || !goes_on) abandon();
  }
  unserialised_ = false;
}

void GrpcConnection::take_output(Instant now, HttpOutput& output) {
  ANCHOR_ASSERT(output.empty() && !write_began_);
  std::swap(output_, output);
  write_began_ = now;
}

void GrpcConnection::written(Instant now) {
  write_began_.reset();
  unserialised_ = true;
  take_waiting(now);
}

// --- The life of a call -------------------------------------------------------------------------

void GrpcConnection::open_call(std::int32_t stream) {
  if (open_count_ + cancelled_.size() >= limits_.grpc_calls || waste_ > kWastePerSecond) {
    ++waste_;
    check_submitted(nghttp2_submit_rst_stream(session_.get(), 0, stream, NGHTTP2_REFUSED_STREAM));
    return;
  }
  if (spare_calls_.empty()) spare_calls_.push_back(std::make_unique<Call>());
  Call& call = *calls_.emplace_back(std::move(spare_calls_.back()));
  spare_calls_.pop_back();
  call.stream = stream;
  call.index = calls_.size() - 1;
  call.since = now_;
  ++open_count_;
  nghttp2_session_set_stream_user_data(session_.get(), stream, &call);
  mark_changed(call);
}

GrpcConnection::Call* GrpcConnection::find_open(std::int32_t stream) const {
  if (!session_ || stream == 0) return nullptr;
  return static_cast<Call*>(nghttp2_session_get_stream_user_data(session_.get(), stream));
}

GrpcConnection::Call* GrpcConnection::find(std::uint64_t stream) const {
  if (stream > INT32_MAX) return nullptr;
  if (Call* call = find_open(static_cast<std::int32_t>(stream))) return call;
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
  if (call.unanswered || call.in_changed || (is_ready && call.offered && session_)) return;
  if (is_ready) std::erase(ready_, &call);
  release_room(call);
  held_bytes_ -= call.held_bytes;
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
  request.etcd_port = etcd_port_;
  if (call.stage != Call::Stage::kHeaded) request.kind = call.asked.kind;
  return request;
}

void GrpcConnection::examine_head(Call& call) {
  if (one_request_ || surplus_ || rejection_) announce_leaving();
  HttpRequest request = request_of(call);
  if (!request.grpc) return refuse_other_protocol(call, request);
  if (const auto refusal = call.head.refusal(limits_)) return refuse(call, *refusal);
  if (rejection_) return refuse(call, *rejection_);
  if (surplus_ && !handler_.answers_when_full(request)) {
    return refuse(call, {GrpcCode::kUnavailable,
                         {503, "overloaded", "too many connections; the request was not applied"}});
  }
  request.kind = call.asked.kind = handler_.kind_of(request);
  call.streams_input = handler_.streams_input(request);
  call.stage = call.streams_input ? Call::Stage::kReady : Call::Stage::kArriving;
  if (call.streams_input) ready_.push_back(&call);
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

void GrpcConnection::deliver_messages(Call& call) {
  const HttpTicket ticket{id_, static_cast<std::uint64_t>(call.stream)};
  while (call.takes_input && call.untaken.size() < kUntakenMessages &&
         call.untaken_bytes < kUntakenBytes && check_message(call)) {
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
  const auto window = static_cast<std::size_t>(
      std::max(0, nghttp2_session_get_stream_local_window_size(session_.get(), call.stream)));
  const bool is_worth_a_frame = window < kStreamWindow / 2 || call.reserved_bytes > 0;
  if (holds + window >= may_hold || !is_worth_a_frame) return;
  check_submitted(nghttp2_submit_window_update(
      session_.get(), 0, call.stream, static_cast<std::int32_t>(may_hold - holds - window)));
  unserialised_ = true;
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
  return !ready_.empty() && session_ && !awaits_admission_ &&
         unanswered_bytes_ < limits_.waiting_bytes && unread_bytes_ < 4 * limits_.waiting_bytes;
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
    if (item != nullptr) response.body = std::string(*item ? as_text((*item)->value()) : "");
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
  const std::array fields{header_field(":status", "415"),
                          header_field("content-type", "text/plain; charset=utf-8")};
  const bool has_body = request.method != HttpMethod::kHead;
  check_submitted(nghttp2_submit_headers(session_.get(), has_body ? 0 : NGHTTP2_FLAG_END_STREAM,
                                         call.stream, nullptr, fields.data(), fields.size(),
                                         nullptr));
  unserialised_ = true;
  if (has_body) send_data(call, refusal.message + "\n");
  handler_.refuse(refusal, &request);
}

void GrpcConnection::send_head(Call& call) {
  if (std::exchange(call.head_sent, true)) return;
  const std::array fields{header_field(":status", "200"),
                          header_field("content-type", "application/grpc")};
  check_submitted(nghttp2_submit_headers(session_.get(), 0, call.stream, nullptr, fields.data(),
                                         fields.size(), nullptr));
  unserialised_ = true;
}

// Requires: the call's earlier data is serialised.
void GrpcConnection::send_data(Call& call, std::string&& data) {
  if (data.empty()) return;
  send_head(call);
  call.data = std::move(data);
  if (call.data.size() > kFrameBytes) {
    // Takes turns with the other streams, frame by frame.
    const nghttp2_extpri in_turns{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY, .inc = 1};
    check_submitted(
        nghttp2_session_change_extpri_stream_priority(session_.get(), call.stream, &in_turns, 1));
  }
  const nghttp2_data_provider provider{.source = {.ptr = &call},
                                       .read_callback = Callbacks::measure_data};
  check_submitted(nghttp2_submit_data(session_.get(), call.is_grpc ? 0 : NGHTTP2_FLAG_END_STREAM,
                                      call.stream, &provider));
  unserialised_ = true;
}

void GrpcConnection::end_answer(Call& call) {
  call.ending = true;
  stop_input(call);
  if (call.unsent_bytes() > 0) return;
  if (call.status.code == 0) send_head(call);
  send_trailers(call);
}

// Without earlier headers, the trailers are the whole answer.
void GrpcConnection::send_trailers(Call& call) {
  std::array<nghttp2_nv, 5> fields{};
  std::size_t count = 0;
  if (!std::exchange(call.head_sent, true)) {
    fields[count++] = header_field(":status", "200");
    fields[count++] = header_field("content-type", "application/grpc");
  }
  const std::string code = std::to_string(call.status.code);
  const std::string message = grpc_message_value(call.status.message);
  fields[count++] = header_field("grpc-status", code);
  if (!message.empty()) fields[count++] = header_field("grpc-message", message);
  if (call.refused) fields[count++] = header_field("grpc-accept-encoding", "identity");
  check_submitted(nghttp2_submit_headers(session_.get(), NGHTTP2_FLAG_END_STREAM, call.stream,
                                         nullptr, fields.data(), count, nullptr));
  unserialised_ = true;
}

void GrpcConnection::schedule_part(Call& call) {
  if (!call.open || !call.wants_part || call.ending || call.unsent_bytes() > 0) return;
  if (!std::exchange(call.in_parts_due, true)) parts_due_.push_back(&call);
}

bool GrpcConnection::part_due() const {
  if (parts_due_.empty()) return false;
  // Otherwise a steady flow of whole answers could keep all the room to itself.
  if (parts_overtaken_) return true;
  return !write_began_ && output_.size_bytes() <= limits_.output_bytes / 4 &&
         nghttp2_session_get_remote_window_size(session_.get()) > 0;
}

void GrpcConnection::make_part() {
  if (busy_ || !part_due()) return;
  parts_overtaken_ = false;
  Call& call = *parts_due_.front();
  parts_due_.pop_front();
  call.in_parts_due = false;
  // A stream without window is scheduled again when it gets some.
  const int window = nghttp2_session_get_stream_remote_window_size(session_.get(), call.stream);
  if (window <= 0 || call.ending || call.unsent_bytes() > 0) return;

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
  if (unserialised_) serialise();
  busy_ = false;
}

// --- The end of the connection ------------------------------------------------------------------

void GrpcConnection::drain(Instant now) {
  now_ = now;
  if (!draining_since_) draining_since_ = now;
  announce_leaving();
}

// The first GOAWAY names no last stream, so calls that are on their way are still served. The
// second follows a round trip later (RFC 9113, 6.8).
void GrpcConnection::announce_leaving() {
  if (!session_ || leaving_ != Leaving::kNo) return;
  leaving_ = Leaving::kAnnounced;
  leaving_since_ = now_;
  check_submitted(nghttp2_submit_shutdown_notice(session_.get()));
  unserialised_ = true;
}

void GrpcConnection::finish_leaving() {
  if (leaving_ != Leaving::kAnnounced) return;
  leaving_ = Leaving::kFinal;
  const std::int32_t last = nghttp2_session_get_last_proc_stream_id(session_.get());
  check_submitted(nghttp2_submit_goaway(session_.get(), 0, last, NGHTTP2_NO_ERROR, nullptr, 0));
  unserialised_ = true;
}

void GrpcConnection::abandon() {
  if (!session_) return;
  session_.reset();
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
  if (!session_) return false;
  if (!greeted_ && now - idle_since_ >= limits_.head_timeout) return true;
  if (now - leaving_since_ >= kLeavingPingTimeout) finish_leaving();
  const Duration idle_timeout = surplus_ ? limits_.head_timeout : limits_.idle_timeout;
  if (calls_.empty() && now - idle_since_ >= idle_timeout) announce_leaving();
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
    check_submitted(nghttp2_submit_rst_stream(session_.get(), 0, call.stream, NGHTTP2_CANCEL));
    unserialised_ = true;
  } else if (call.awaits_client() && now_ - call.since >= limits_.request_timeout) {
    refuse(call, {GrpcCode::kDeadlineExceeded,
                  {408, "bad_request", "the message took too long to arrive"}});
  } else if (drained && call.stage == Call::Stage::kArriving) {
    refuse(call, {GrpcCode::kUnavailable,
                  {503, "not_ready", "this node is shutting down; the request was not applied"}});
  } else if (drained && call.head_sent && call.is_grpc &&
             nghttp2_session_get_stream_remote_window_size(session_.get(), call.stream) <= 0) {
    // An answer that is not read must not delay the shutdown. Trailers need no window.
    call.refused = true;
    call.status = {static_cast<int>(GrpcCode::kUnavailable), "this node is shutting down"};
    call.ending = true;
    stop_input(call);
    send_trailers(call);
  }
}

}  // namespace anchor::io
