#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "io/http/http_message.h"

namespace anchor::io {

// The client's trace, and its span that sent a request (W3C Trace Context).
class TraceParent {
 public:
  // Parses the header `traceparent`. Returns nullopt if it is missing, repeated or invalid.
  static std::optional<TraceParent> find(std::span<const HttpHeader> headers);

  // Return the ids as they were sent: 32 and 16 hexadecimal digits.
  std::string trace_id() const;
  std::string span_id() const;

 private:
  std::uint64_t trace_high_ = 0;
  std::uint64_t trace_low_ = 0;
  std::uint64_t span_ = 0;
};

}  // namespace anchor::io
