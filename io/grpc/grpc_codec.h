#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "io/http/http_message.h"

namespace anchor::io {

// Each gRPC message begins with a flag for compression and its length in four bytes.
inline constexpr std::size_t kGrpcPrefixBytes = 5;

// The status codes of gRPC that anchor sends.
enum class GrpcCode : std::uint8_t {
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

// Why the transport ends a call. The handler is told `http`; the client gets its message.
struct GrpcRefusal {
  GrpcCode code = GrpcCode::kInternal;
  HttpRefusal http{};
};

// Returns the value of the trailer grpc-message: percent-encoded, and cut to a size that clients
// accept.
std::string grpc_message_value(std::string_view message);

// Collects and checks the request headers of an HTTP/2 stream. nghttp2's own check is not used,
// because it rejects authorities that are not host names, and gRPC clients send the name of their
// target there.
class GrpcHead {
 public:
  // Stores an untrusted header. Beyond the limits it stores nothing and takes constant time.
  void add(std::string_view name, std::string_view value, const HttpLimits& limits);
  // Returns the request without a body. It views this object and `headers`, which is overwritten.
  // Its target and host are empty unless they are well-formed.
  HttpRequest request(std::vector<HttpHeader>& headers) const;
  // Returns why the headers are not acceptable; nullopt if they are.
  std::optional<GrpcRefusal> refusal(const HttpLimits& limits) const;

  std::size_t size_bytes() const { return text_.size() + fields_.size() * sizeof(Field); }
  // Empties this object. Keeps its buffers unless they are unusually large.
  void clear();

 private:
  struct Field {
    std::size_t name_bytes = 0;
    std::size_t value_bytes = 0;
  };

  std::string text_;  // all names and values, without separators
  std::vector<Field> fields_;
  bool too_large_ = false;
  bool malformed_ = false;
  bool has_path_ = false;
};

// The bytes that a client has sent on a stream, until they are taken as messages. Memory grows with
// the bytes that arrived, not with an announced length.
class GrpcInput {
 public:
  void append(std::string_view bytes);
  std::size_t size_bytes() const { return bytes_.size() - taken_; }

  // Returns the size of the first message with its prefix; nullopt until the prefix is complete.
  std::optional<std::size_t> first_bytes() const;
  bool has_message() const { return first_bytes().value_or(SIZE_MAX) <= size_bytes(); }
  // Returns why the prefix of the first message is not acceptable; nullopt if it is, or may be.
  std::optional<GrpcRefusal> refusal(const HttpLimits& limits) const;
  // Removes the first message, and returns it without its prefix. Requires: has_message().
  Bytes take();
  // Empties this object. Keeps its buffer unless that is unusually large.
  void clear();

 private:
  std::string bytes_;
  std::size_t taken_ = 0;  // from the front of bytes_
};

}  // namespace anchor::io
