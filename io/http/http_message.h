#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/kv/types/item.h"

namespace anchor::io {

enum class HttpMethod : std::uint8_t { kGet, kHead, kPut, kPost, kDelete, kOther };
std::string_view method_name(HttpMethod method);

// Returns whether the texts are equal, ignoring the case of ASCII letters.
bool equals_ignoring_case(std::string_view a, std::string_view b);

// Returns `text` without the spaces and tabs at its end.
std::string_view without_trailing_space(std::string_view text);

struct HttpHeader {
  std::string_view name{};
  std::string_view value{};  // without white space around it
};

// Returns the value of the first header with this name, ignoring case; nullopt if there is none.
std::optional<std::string_view> find_header(std::span<const HttpHeader> headers,
                                            std::string_view name);

// The kinds of ports for clients, which differ in some answers.
enum class HttpPort : std::uint8_t {
  kUsual,
  kBesideUsual,  // a second port for etcd's clients
  kAsEtcd,       // answers probes and /metrics as etcd does
  kMetrics,      // answers only those
};

// A request with a well-formed head. Its views point into the codec's memory and are valid until
// the codec's next call; the body belongs to the request.
struct HttpRequest {
  HttpMethod method = HttpMethod::kOther;
  // Path and query. Begins with '/' (or is "*" for OPTIONS); printable ASCII without '#', '"', '<'
  // and '>'.
  std::string_view target{};
  // The server that the client addressed, as "host" or "host:port": from the target if that was a
  // whole URL, else from the Host header (RFC 9112, 3.2.2). Empty if neither names one.
  std::string_view host{};
  std::span<const HttpHeader> headers{};
  Bytes body{};
  // The request does not mention a body, and so has none (RFC 9112, 6.3). Always false for PUT.
  bool bodiless = false;
  // The request is of HTTP/1.0, whose clients must be told that the connection stays open.
  bool version_1_0 = false;
  // The client may send another request on this connection.
  bool keep_alive = true;
  // The request is a gRPC call: `headers` is its metadata, and `body` is its message without the
  // prefix, or empty if the handler streams its input.
  bool grpc = false;
  // Where the connection was accepted.
  HttpPort port = HttpPort::kUsual;
  // The result of HttpHandler::kind_of(), once the connection has asked for it.
  std::optional<std::size_t> kind{};

  std::optional<std::string_view> header(std::string_view name) const {
    return find_header(headers, name);
  }
};

// Which adjacent requests of one connection may be processed at the same time: reads with reads,
// and writes with writes. Others wait (RFC 9112, 9.3.2): clients rely on the order.
enum class HttpOverlap : std::uint8_t { kReads, kWrites, kNone };

// Why received bytes are not an acceptable request. The connection ends with the answer.
struct HttpRefusal {
  int status = 400;
  std::string_view code{};  // one of the error codes of the API
  std::string message{};
};

// Makes a body while it is sent, as fast as the client reads it. Returns the next part, of about
// kPartBytes; nullopt after the last part; or an empty part if there is no more yet, until
// HttpServer::resume() is called. If the length is unknown, the body is sent in chunks (RFC 9112,
// 7.1). HTTP/1.0 has no chunks: its clients get the whole body, so no part may be empty.
using HttpParts = std::move_only_function<std::optional<std::string>()>;
inline constexpr std::size_t kPartBytes = 64 << 10;
// Minimum cost of a part in the budget of a turn, however few bytes it yields.
inline constexpr std::size_t kPartCost = 4 << 10;

// The outcome of a gRPC call. Code zero means success.
struct GrpcStatus {
  int code = 0;
  std::string message{};
};

// The answer to a gRPC call consists of `body`, in which each message has its prefix of five bytes,
// and `grpc_status`. Its `status` is only reported to HttpHandler::answered().
struct HttpResponse {
  int status = 200;
  // Whole lines, each with its CRLF. Must not include Content-Length, Transfer-Encoding, Connection
  // or Date.
  std::string header_lines{};
  // Text, the value of an item (sent without a copy if it is large), or parts.
  std::variant<std::string, kv::ItemRef, HttpParts> body{};
  // The size of all parts together, if known. If the parts end early, the connection is aborted, so
  // that the client notices.
  std::optional<std::uint64_t> parts_bytes{};
  // A part without meaning, for a body whose parts may be far apart. It is sent when the client has
  // closed its side of the connection, because only a write shows whether the client still reads.
  std::string_view idle_part{};
  // The memory that the parts hold until they end, if it is much. Not for endless answers.
  std::size_t parts_hold_bytes = 0;
  // Each part must be a chunk of its own, so parts are not made ahead of the client.
  bool keeps_parts_apart = false;
  GrpcStatus grpc_status{};

  // Requires: neither argument contains a control character.
  void add_header(std::string_view name, std::string_view value);
  void add_header(std::string_view name, std::uint64_t value);
};

// Limits for one connection.
struct HttpLimits {
  std::size_t target_bytes = 16 << 10;
  std::size_t header_bytes = 16 << 10;
  std::size_t header_count = 128;
  std::size_t body_bytes = 2 << 20;  // also of a gRPC message
  // In HTTP/1.1, targets with this prefix have another limit for their body. Empty: none has.
  std::string_view large_body_prefix{};
  std::size_t large_body_bytes = 0;
  // Maximum number of gRPC calls that are open, or cancelled and not answered yet.
  std::size_t grpc_calls = 4096;
  // With this many open streams of messages, the client is told to start its next calls on another
  // connection. At `grpc_calls` it would wait until a stream ends.
  std::size_t grpc_streams = 3072;
  // Maximum number of gRPC calls that the handler has to answer. Further ones wait.
  std::size_t grpc_unanswered = 1024;

  // Maximum number of requests that wait for an answer or for their answer's turn, and maximum
  // number of bytes that they and their answers hold.
  std::size_t waiting_requests = 256;
  std::size_t waiting_bytes = 4 << 20;
  // No further answer is serialised while this many bytes wait to be sent.
  std::size_t output_bytes = 1 << 20;

  // From the first byte of a request to the end of its head, and to the end of the whole request.
  Duration head_timeout = 10s;
  Duration request_timeout = 30s;
  // Between requests. Clients are told in whole seconds (Keep-Alive). Load balancers and HTTP
  // clients keep connections for 60 to 90 s. If the server closes a connection first, a request
  // that the client sends at that moment is lost.
  Duration idle_timeout = 120s;
  // For the client to receive the output of one write.
  Duration write_timeout = 30s;
  // For the client to close the connection after the last answer. Closing it with unread input
  // would reset the connection, and might destroy the answer on its way (RFC 9112, 9.6).
  Duration linger_timeout = 2s;
  // Maximum wait for a request that was arriving when the server began to drain.
  Duration drain_timeout = 5s;
};

}  // namespace anchor::io
