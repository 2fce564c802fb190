// Reads the input as steps of a client, a handler, a socket and a clock. The client sends frames
// that are well-formed or arbitrary. The output must be well-formed. A call that is not admitted
// must be the next one offered. Messages must keep their limits, and none may follow the end of its
// call. The data that waits must be bounded, and be zero when all has ended.

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "fuzz/decisions.h"
#include "io/grpc/grpc_connection.h"
#include "tests/io/http2_peer.h"

namespace anchor::io {
namespace {

constexpr HttpLimits kLimits{.header_bytes = 256,
                             .header_count = 8,
                             .body_bytes = 100'000,
                             .grpc_calls = 6,
                             .waiting_bytes = 40'000,
                             .output_bytes = 20'000};
constexpr std::array<std::size_t, 8> kSizes{0, 1, 9, 300, 20'000, 65'531, 100'000, 100'001};

class Scenario : public HttpHandler {
 public:
  explicit Scenario(ByteView input) : decisions_(input) {}

  void run() {
    if (decisions_.coin()) client_.open_windows();
    // The number of steps bounds the time, since a step may move a large message.
    for (int step = 0; step < 400 && decisions_.any_left(); ++step) {
      decisions_.coin() ? client_step() : server_step();
      if (decisions_.below(4) != 3) read();
      if (decisions_.below(4) != 3) write();
      ANCHOR_ASSERT(grpc_.held_bytes() < 2 << 20, "unbounded memory");
    }
    end();
  }

 private:
  struct Call {
    bool streams = false;
    bool answered = false;
    bool abandoned = false;
    bool messages_ended = false;
    std::vector<std::size_t> untaken{};
  };

  std::size_t size() { return kSizes[decisions_.below(kSizes.size())]; }
  // Returns one of the newest streams, or rarely zero.
  std::uint32_t stream() {
    const auto back = static_cast<std::uint32_t>(2 * decisions_.below(6));
    return back < newest_ ? newest_ - back : 0;
  }
  std::string bytes() {
    std::string text(decisions_.below(24), '\0');
    for (char& byte : text) byte = static_cast<char>(decisions_.below(256));
    return text;
  }

  void open() {
    http2::Fields fields = http2::call_fields(decisions_.coin() ? "/stream" : "/unary");
    if (decisions_.below(8) == 7) fields[decisions_.below(fields.size())].second = bytes();
    while (decisions_.below(8) == 7) fields.emplace_back(bytes(), bytes());
    // The token shows which call is offered.
    fields.emplace_back("token", std::to_string(newest_));
    newest_ = client_.open(fields);
  }

  void send_arbitrary_frame() {
    const auto type = static_cast<std::uint8_t>(decisions_.below(18));
    const auto flags = static_cast<std::uint8_t>(decisions_.below(64));
    const std::uint32_t id = decisions_.coin() ? stream() : newest_ + 2;
    client_.output += http2::frame(type, flags, decisions_.coin() ? id : 0, bytes());
  }

  void client_step() {
    const std::uint64_t kind = decisions_.below(12);
    if (kind < 2 || newest_ == 0) return open();
    const std::uint32_t id = stream();
    if (kind < 7 && (id == 0 || client_.streams[id].unsent.size() > kLimits.body_bytes)) return;
    if (kind < 4) {
      const std::string message = http2::framed(std::string(size(), 'm'));
      client_.send(id, message, decisions_.coin());
    } else if (kind == 4) {
      client_.send(id, std::string(5 * decisions_.below(256), '\0'));  // empty messages
    } else if (kind == 5) {
      client_.send(id, bytes());
    } else if (kind == 6) {
      client_.output += http2::reset(id);
    } else if (kind == 7) {
      client_.output += http2::window_update(id, static_cast<std::uint32_t>(size()) + 1);
    } else if (kind == 8) {
      client_.output += http2::initial_window(static_cast<std::uint32_t>(size()));
    } else if (kind == 9) {
      if (!client_.pings.empty()) client_.answer_ping();
    } else if (kind == 10) {
      send_arbitrary_frame();
    } else {
      client_.output += bytes();
    }
  }

  void server_step() {
    const std::uint64_t kind = decisions_.below(16);
    if (kind < 8) {
      handler_step();
    } else if (kind < 12) {
      if (grpc_.part_due()) grpc_.make_part();
    } else if (kind < 14) {
      grpc_.proceed(now_);
    } else if (kind == 14) {
      now_ += std::chrono::seconds(decisions_.below(64));
      if (grpc_.expire(now_)) grpc_.abandon();
    } else {
      decisions_.coin() ? grpc_.drain(now_) : grpc_.set_surplus(decisions_.coin());
    }
    grpc_.take_waiting(now_);
  }

  // Does what a handler may do at any time, also within a call from the connection.
  void handler_step() {
    const std::uint64_t kind = decisions_.below(16);
    const std::uint32_t id = stream();
    const auto found = calls_.find(id);
    if (kind < 2 || found == calls_.end()) return grpc_.resume(id);
    Call& call = found->second;
    if (kind < 8) {
      answer(id);
    } else if (kind < 13) {
      const std::size_t count = std::min<std::size_t>(decisions_.below(256), call.untaken.size());
      call.untaken.erase(call.untaken.begin(), std::next(call.untaken.begin(), count));
      grpc_.messages_taken(id, count);
    } else if (kind == 13) {
      grpc_.set_status(id, {10, bytes()});
    } else if (kind == 14) {
      grpc_.take_waiting(now_);
    } else if (decisions_.below(8) == 7) {
      grpc_.abandon();
    }
  }

  void answer(std::uint64_t id) {
    if (std::exchange(calls_.at(id).answered, true)) return;
    HttpResponse response{.grpc_status = {static_cast<int>(decisions_.below(2)), "text"}};
    if (decisions_.coin()) {
      response.body = std::string(size(), 'a');
    } else {
      response.body = [this, alive = parts_]() -> std::optional<std::string> {
        handler_step();
        if (decisions_.below(8) == 7) return std::nullopt;
        return std::string(size(), 'p');
      };
    }
    ANCHOR_ASSERT(grpc_.respond(id, std::move(response)), "an unanswered call is unknown");
  }

  bool streams_input(const HttpRequest& request) override { return request.target == "/stream"; }
  bool admit(const HttpRequest& request, std::uint64_t /*connection*/) override {
    const std::string token(request.header("token").value_or(""));
    ANCHOR_ASSERT(!not_admitted_ || *not_admitted_ == token, "another call is offered");
    not_admitted_ = decisions_.below(4) == 3 ? std::optional(token) : std::nullopt;
    return !not_admitted_;
  }
  void handle(const HttpRequest& request, HttpTicket ticket) override {
    ANCHOR_ASSERT(request.grpc && request.target.starts_with('/'));
    ANCHOR_ASSERT(request.body.size() <= kLimits.body_bytes);
    for (const HttpHeader& header : request.headers) ANCHOR_ASSERT(!header.value.contains('\n'));
    const bool is_new = calls_.emplace(ticket.sequence, Call{streams_input(request)}).second;
    ANCHOR_ASSERT(is_new, "a call is handled twice");
    std::size_t unanswered = 0;
    for (const auto& each : calls_) unanswered += each.second.answered ? 0 : 1;
    // A cancelled call does not count while it waits for its admission.
    ANCHOR_ASSERT(unanswered <= kLimits.grpc_calls + 1, "too many calls");
    if (decisions_.coin()) answer(ticket.sequence);
  }
  void message(HttpTicket ticket, std::size_t /*kind*/, Bytes message) override {
    Call& call = calls_.at(ticket.sequence);
    ANCHOR_ASSERT(call.streams && !call.messages_ended && !call.abandoned);
    std::size_t untaken_bytes = 0;
    for (const std::size_t each : call.untaken) untaken_bytes += each;
    ANCHOR_ASSERT(call.untaken.size() < 256 && untaken_bytes < 64 << 10);
    ANCHOR_ASSERT(message.size() <= kLimits.body_bytes);
    call.untaken.push_back(message.size());
    if (!message.empty()) handler_step();
  }
  void messages_ended(HttpTicket ticket) override {
    Call& call = calls_.at(ticket.sequence);
    ANCHOR_ASSERT(call.streams && !call.abandoned && !std::exchange(call.messages_ended, true));
    handler_step();
  }
  void abandoned(HttpTicket ticket) override {
    Call& call = calls_.at(ticket.sequence);
    ANCHOR_ASSERT(!call.answered && !std::exchange(call.abandoned, true));
    handler_step();
  }
  HttpResponse refuse(const HttpRefusal&, const HttpRequest*) override { return {}; }

  void read() {
    if (!grpc_.reads()) return;
    const std::size_t count = decisions_.below(4) == 3 ? decisions_.below(256) : 64 << 10;
    const std::string bytes = client_.output.substr(0, count);
    client_.output.erase(0, count);
    grpc_.receive(now_, bytes);
  }

  // Ends the write that is in flight, or begins one.
  void write() {
    if (writing_.empty()) {
      if (grpc_.has_output()) grpc_.take_output(now_, writing_);
      return;
    }
    std::vector<ByteView> pieces;
    writing_.collect(0, pieces);
    for (const ByteView piece : pieces) client_.receive(as_text(piece));
    writing_.clear();
    grpc_.written(now_);
  }

  void end() {
    grpc_.abandon();
    grpc_.take_waiting(now_);
    for (const auto& [id, call] : calls_) {
      ANCHOR_ASSERT(call.answered || call.abandoned, "the handler was not told");
      answer(id);
    }
    grpc_.take_waiting(now_);
    while (grpc_.has_output() || !writing_.empty()) write();
    ANCHOR_ASSERT(grpc_.finished() && !grpc_.part_due() && parts_.use_count() == 1);
    ANCHOR_ASSERT(grpc_.held_bytes() == 0);
  }

  fuzz::Decisions decisions_;
  Instant now_{};
  http2::Peer client_;
  std::uint32_t newest_ = 0;
  std::map<std::uint64_t, Call> calls_;
  std::optional<std::string> not_admitted_;
  const std::shared_ptr<int> parts_ = std::make_shared<int>();  // shared by all parts functions
  HttpOutput writing_;
  GrpcConnection grpc_{1, kLimits, *this, now_};
};

}  // namespace
}  // namespace anchor::io

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::io::Scenario(anchor::ByteView(reinterpret_cast<const std::byte*>(data), size)).run();
  return 0;
}
