#include "io/grpc/http2_session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <string>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

static_assert(kStreamWindow == NGHTTP2_INITIAL_WINDOW_SIZE);
constexpr std::int32_t kConnectionWindow = 1 << 30;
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

// --- nghttp2's callbacks ------------------------------------------------------------------------

struct Http2Session::Callbacks {
  static Http2Session& of(void* self) { return *static_cast<Http2Session*>(self); }
  static bool is_request(const nghttp2_frame& frame) {
    return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
  }

  static int on_begin_headers(nghttp2_session* session, const nghttp2_frame* frame, void* self) {
    if (!is_request(*frame)) return 0;
    const std::int32_t stream = frame->hd.stream_id;
    GrpcCall* call =
        of(self).waste_ > kWastePerSecond ? nullptr : of(self).events_.on_request(stream);
    if (call != nullptr) {
      nghttp2_session_set_stream_user_data(session, stream, call);
    } else {
      ++of(self).waste_;
      check_submitted(nghttp2_submit_rst_stream(session, 0, stream, NGHTTP2_REFUSED_STREAM));
    }
    return 0;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                       std::uint8_t /*flags*/, void* self) {
    GrpcCall* call = is_request(*frame) ? of(self).find(frame->hd.stream_id) : nullptr;
    if (call == nullptr) return 0;
    of(self).events_.on_header(*call, octets_as_text(name, name_size),
                               octets_as_text(value, value_size));
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t stream,
                     const std::uint8_t* data, std::size_t size, void* self) {
    check_submitted(nghttp2_session_consume_connection(session, size));
    GrpcCall* call = of(self).find(stream);
    if (call != nullptr) of(self).events_.on_data(*call, octets_as_text(data, size));
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    Http2Session& http2 = of(self);
    const bool acknowledges = (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0;
    switch (frame->hd.type) {
      case NGHTTP2_HEADERS:
      case NGHTTP2_DATA:
        on_stream_frame(http2, *frame);
        break;
      case NGHTTP2_SETTINGS:
        http2.greeted_ = http2.windows_changed_ = true;
        http2.waste_ += kSettingsWaste;
        break;
      case NGHTTP2_WINDOW_UPDATE:
        if (GrpcCall* call = http2.find(frame->hd.stream_id)) http2.events_.on_window(*call);
        break;
      case NGHTTP2_PING:
        if (acknowledges && std::ranges::equal(frame->ping.opaque_data, kLeavingPing)) {
          http2.finish_leaving();
        }
        break;
      case NGHTTP2_GOAWAY:
        http2.waste_ += kSettingsWaste;
        break;
      default:
        break;
    }
    return 0;
  }

  static void on_stream_frame(Http2Session& http2, const nghttp2_frame& frame) {
    const bool ends = (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    const bool has_data = frame.hd.type == NGHTTP2_DATA && frame.hd.length > frame.data.padlen;
    if (!ends && !has_data && !is_request(frame)) ++http2.waste_;
    GrpcCall* call = http2.find(frame.hd.stream_id);
    if (call != nullptr) http2.events_.on_frame(*call, is_request(frame), ends);
  }

  static int on_invalid_frame(nghttp2_session*, const nghttp2_frame*, int /*error*/, void* self) {
    ++of(self).waste_;
    return 0;
  }

  static int on_stream_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* self) {
    GrpcCall* call = of(self).find(stream);
    if (call == nullptr) return 0;
    if (call->stage <= GrpcCall::Stage::kHeaded) {
      of(self).waste_ += 1 + call->head.size_bytes() / kHeadBytesPerWaste;
    }
    of(self).events_.on_closed(*call);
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
    if (frame->hd.type == NGHTTP2_GOAWAY && of(self).leaving_ == Leaving::kAnnounced) {
      check_submitted(nghttp2_submit_ping(session, 0, kLeavingPing.data()));
    }
    return 0;
  }

  static ssize_t write(nghttp2_session*, const std::uint8_t* bytes, std::size_t size, int /*flags*/,
                       void* self) {
    of(self).output_.append(octets_as_text(bytes, size));
    return static_cast<ssize_t>(size);
  }

  // Returns the size of the next DATA frame, which write_data() then writes.
  static ssize_t measure_data(nghttp2_session*, std::int32_t /*stream*/, std::uint8_t* /*buffer*/,
                              std::size_t room, std::uint32_t* flags, nghttp2_data_source* source,
                              void* self) {
    const Http2Session& http2 = of(self);
    if (http2.output_.size_bytes() >= http2.limits_.output_bytes) return NGHTTP2_ERR_PAUSE;
    const std::size_t unsent = static_cast<GrpcCall*>(source->ptr)->unsent_bytes();
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (unsent <= room) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(std::min(unsent, room));
  }

  static int write_data(nghttp2_session*, nghttp2_frame*, const std::uint8_t* head,
                        std::size_t size, nghttp2_data_source* source, void* self) {
    GrpcCall& call = *static_cast<GrpcCall*>(source->ptr);
    Http2Session& http2 = of(self);
    // An output that grew frame by frame would copy a large message once more. The margin is
    // for the last frame, the heads and the trailers.
    if (size < call.unsent_bytes())
      http2.output_.reserve(std::min(call.unsent_bytes(), http2.limits_.output_bytes) + 2 * size);
    http2.output_.append(octets_as_text(head, kFrameHeadBytes),
                         std::string_view(call.data).substr(call.data_sent, size));
    call.data_sent += size;
    http2.events_.on_data_sent(call);
    return 0;
  }

  static nghttp2_session* new_session(Http2Session& self) {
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
    check_submitted(nghttp2_session_server_new2(&session, callbacks, &self, options));
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    return session;
  }
};

void Http2Session::Deleter::operator()(nghttp2_session* session) const {
  nghttp2_session_del(session);
}

// --- The session --------------------------------------------------------------------------------

Http2Session::Http2Session(const HttpLimits& limits, Events& events, Instant now)
    : limits_(limits), events_(events), session_(Callbacks::new_session(*this)), waste_since_(now) {
  const auto settings = std::to_array<nghttp2_settings_entry>({
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, static_cast<std::uint32_t>(limits.grpc_calls)},
      // gRPC has no priorities, and a client could make their tree expensive.
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1},
  });
  submitted(nghttp2_submit_settings(session_.get(), 0, settings.data(), settings.size()));
  submitted(nghttp2_session_set_local_window_size(session_.get(), 0, 0, kConnectionWindow));
}

void Http2Session::submitted(int result) {
  check_submitted(result);
  unserialised_ = true;
}

GrpcCall* Http2Session::find(std::int32_t stream) const {
  if (!session_ || stream == 0) return nullptr;
  return static_cast<GrpcCall*>(nghttp2_session_get_stream_user_data(session_.get(), stream));
}

Http2Session::Received Http2Session::receive(Instant now, std::string_view bytes) {
  if (now - waste_since_ >= 1s) {
    waste_ = 0;
    waste_since_ = now;
  }
  const auto* octets = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (nghttp2_session_mem_recv(session_.get(), octets, bytes.size()) < 0) {
    return Received::kMalformed;
  }
  if (waste_ <= kWastePerSecond) return Received::kTaken;
  submitted(nghttp2_session_terminate_session(session_.get(), NGHTTP2_ENHANCE_YOUR_CALM));
  return Received::kWasteful;
}

Http2Session::Serialised Http2Session::serialise() {
  nghttp2_session* session = session_.get();
  const bool broken = session != nullptr && nghttp2_session_send(session) != 0;
  unserialised_ = false;
  if (broken) return Serialised::kBroken;
  const bool goes_on = session != nullptr && (nghttp2_session_want_read(session) != 0 ||
                                              nghttp2_session_want_write(session) != 0);
  return goes_on ? Serialised::kGoesOn : Serialised::kOver;
}

// --- Windows ------------------------------------------------------------------------------------

std::size_t Http2Session::input_window(const GrpcCall& call) const {
  return static_cast<std::size_t>(
      std::max(0, nghttp2_session_get_stream_local_window_size(session_.get(), call.stream)));
}

void Http2Session::widen_input_window(const GrpcCall& call, std::size_t bytes) {
  submitted(nghttp2_submit_window_update(session_.get(), 0, call.stream,
                                         static_cast<std::int32_t>(bytes)));
}

bool Http2Session::may_send() const {
  return nghttp2_session_get_remote_window_size(session_.get()) > 0;
}

bool Http2Session::may_send(const GrpcCall& call) const {
  return nghttp2_session_get_stream_remote_window_size(session_.get(), call.stream) > 0;
}

// --- Answers ------------------------------------------------------------------------------------

void Http2Session::send_head(const GrpcCall& call) {
  const std::array fields{header_field(":status", "200"),
                          header_field("content-type", "application/grpc")};
  submitted(nghttp2_submit_headers(session_.get(), 0, call.stream, nullptr, fields.data(),
                                   fields.size(), nullptr));
}

void Http2Session::send_text_head(const GrpcCall& call, bool has_body) {
  const std::array fields{header_field(":status", "415"),
                          header_field("content-type", "text/plain; charset=utf-8")};
  submitted(nghttp2_submit_headers(session_.get(), has_body ? 0 : NGHTTP2_FLAG_END_STREAM,
                                   call.stream, nullptr, fields.data(), fields.size(), nullptr));
}

void Http2Session::send_data(GrpcCall& call) {
  if (call.data.size() > kFrameBytes) {
    // Takes turns with the other streams, frame by frame.
    const nghttp2_extpri in_turns{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY, .inc = 1};
    submitted(
        nghttp2_session_change_extpri_stream_priority(session_.get(), call.stream, &in_turns, 1));
  }
  const nghttp2_data_provider provider{.source = {.ptr = &call},
                                       .read_callback = Callbacks::measure_data};
  submitted(nghttp2_submit_data(session_.get(), call.is_grpc ? 0 : NGHTTP2_FLAG_END_STREAM,
                                call.stream, &provider));
}

void Http2Session::send_trailers(const GrpcCall& call) {
  std::array<nghttp2_nv, 5> fields{};
  std::size_t count = 0;
  if (!call.head_sent) {
    fields[count++] = header_field(":status", "200");
    fields[count++] = header_field("content-type", "application/grpc");
  }
  const std::string code = std::to_string(call.status.code);
  const std::string message = grpc_message_value(call.status.message);
  fields[count++] = header_field("grpc-status", code);
  if (!message.empty()) fields[count++] = header_field("grpc-message", message);
  if (call.refused) fields[count++] = header_field("grpc-accept-encoding", "identity");
  submitted(nghttp2_submit_headers(session_.get(), NGHTTP2_FLAG_END_STREAM, call.stream, nullptr,
                                   fields.data(), count, nullptr));
}

void Http2Session::cancel(const GrpcCall& call) {
  submitted(nghttp2_submit_rst_stream(session_.get(), 0, call.stream, NGHTTP2_CANCEL));
}

// --- Leaving ------------------------------------------------------------------------------------

// The first GOAWAY names no last stream, so calls that are on their way are still served. The
// second follows a round trip later (RFC 9113, 6.8).
void Http2Session::announce_leaving(Instant now) {
  if (!session_ || leaving_ != Leaving::kNo) return;
  leaving_ = Leaving::kAnnounced;
  leaving_since_ = now;
  submitted(nghttp2_submit_shutdown_notice(session_.get()));
}

void Http2Session::finish_leaving() {
  if (leaving_ != Leaving::kAnnounced) return;
  leaving_ = Leaving::kFinal;
  const std::int32_t last = nghttp2_session_get_last_proc_stream_id(session_.get());
  submitted(nghttp2_submit_goaway(session_.get(), 0, last, NGHTTP2_NO_ERROR, nullptr, 0));
}

void Http2Session::expire(Instant now) {
  if (now - leaving_since_ >= kLeavingPingTimeout) finish_leaving();
}

}  // namespace anchor::io
