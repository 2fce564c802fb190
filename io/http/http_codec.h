#pragma once

#include <llhttp.h>

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "io/http/http_message.h"

namespace anchor::io {

// A body while it arrives. Its memory grows with the bytes that arrived, not with the announced
// length, so that a client cannot claim memory with a number.
class HttpBody {
 public:
  // Appends a copy of `part`, which is the only copy if `part` is the whole body. `expected_bytes`
  // is the size of the whole body, or zero if that is unknown.
  void append(std::string_view part, std::size_t expected_bytes);
  std::size_t size() const { return size_; }
  // Returns the bytes that arrived, and leaves the body empty.
  Bytes take();

 private:
  std::optional<Buffer> buffer_;
  std::size_t size_ = 0;
};

// All input was consumed, and the request is not complete.
struct HttpNeedsMore {};
// The client waits for "100 Continue" before it sends the body (RFC 9110, 10.1.1).
struct HttpExpectsContinue {};
using HttpParsed = std::variant<HttpNeedsMore, HttpExpectsContinue, HttpRequest, HttpRefusal>;

// Parses requests of HTTP/1.1 and 1.0 (RFC 9112), and rejects what two servers could interpret
// differently. anchor itself splits the head into lines and parses the request line, which keeps
// out folded headers, other protocols and other versions; llhttp then parses the headers of a
// complete head and frames the body. Does no I/O, so that it behaves the same for a socket, a test
// and a fuzzer. Its many fields are the state of the one request that is being parsed.
class HttpCodec {
 public:
  // `limits` must outlive the codec.
  explicit HttpCodec(const HttpLimits& limits) : limits_(limits) {}
  HttpCodec(const HttpCodec&) = delete;
  HttpCodec& operator=(const HttpCodec&) = delete;

  // Consumes bytes from the front of `input`, at most to the end of one request. A refusal, or a
  // request without keep_alive, is the last: all input after it is consumed and ignored.
  HttpParsed parse(std::string_view& input);
  // Sets HttpRequest::port in all requests.
  void set_port(HttpPort port) { port_ = port; }

  // Returns whether a part of a request has arrived, but not all of it.
  bool in_request() const {
    return state_ == State::kBody || (state_ == State::kHead && !head_.empty());
  }
  bool in_body() const { return state_ == State::kBody; }
  // Returns what is known of a request that was refused or is not complete: at least its request
  // line. Returns null if the request line is unknown.
  const HttpRequest* partial() const { return header_start_ == 0 ? nullptr : &request_; }

 private:
  enum class State : std::uint8_t {
    kHead,    // reads lines up to an empty one
    kBody,    // llhttp reads the body
    kDone,    // the request was handed out; the next call begins another one
    kClosed,  // nothing more is read
  };
  // The callbacks of llhttp.
  struct Callbacks;

  void begin_request();
  // Reads lines up to the end of the head or of the input. Returns whether the head is complete.
  std::expected<bool, HttpRefusal> take_head(std::string_view& input);
  std::optional<HttpRefusal> check_line(std::string_view line);
  void view_target();
  HttpRefusal uri_too_long() const;
  HttpRefusal body_too_large() const;
  HttpParsed finish_head(std::string_view& input);
  std::optional<HttpRefusal> check_headers();
  HttpParsed take_body(std::string_view& input);
  // Returns whether chunk headers and trailers, up to `end` of the current input, are far too long
  // in proportion to the body.
  bool more_framing_than_body(const char* end) const;
  HttpParsed finish_request();
  HttpParsed refuse(const HttpRefusal& refusal);
  bool body_may_grow_by(std::uint64_t bytes) const {
    return bytes <= body_limit_ && body_.size() <= body_limit_ - bytes;
  }

  const HttpLimits& limits_;
  HttpPort port_ = HttpPort::kUsual;
  State state_ = State::kDone;
  llhttp_t parser_{};

  // The request line and the headers as they arrived.
  std::string head_;
  std::size_t line_start_ = 0;
  std::size_t header_start_ = 0;  // zero until the request line is read
  std::size_t target_start_ = 0;
  std::size_t host_start_ = 0;  // if the target is a whole URL
  bool empty_line_ignored_ = false;

  HttpRequest request_;
  std::vector<HttpHeader> headers_;
  bool expects_continue_ = false;
  std::uint64_t announced_bytes_ = 0;  // by Content-Length
  std::size_t body_limit_ = 0;         // for this request's target

  // Set by the callbacks.
  bool in_trailers_or_body_ = false;
  bool message_complete_ = false;
  bool body_too_large_ = false;
  bool framing_too_long_ = false;
  HttpBody body_;
  // The current input of the body, and the number of bytes read before it, both with the framing.
  const char* body_read_ = nullptr;
  std::size_t body_read_bytes_ = 0;
};

}  // namespace anchor::io
