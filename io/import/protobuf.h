#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "core/base/result.h"

namespace anchor::io {

// The fields 1 to 7 of a Protocol Buffers message, by field number. Absent fields are zero or
// empty.
struct ProtobufFields {
  std::array<std::uint64_t, 8> numbers{};
  std::array<std::string_view, 8> bytes{};  // point into the message
};

// One value of a field, which is a number or bytes.
struct ProtobufValue {
  std::size_t field = 0;
  std::uint64_t number = 0;
  std::optional<std::string_view> bytes{};
};
// Visits all varints and length-delimited values of a message, which may be untrusted.
Result<void> visit_protobuf(std::string_view message,
                            const std::function<Result<void>(const ProtobufValue&)>& visit);

// Parses a message. If `repeated` is set, calls it for each length-delimited value of the field
// `repeated_field`.
Result<ProtobufFields> read_protobuf(
    std::string_view message, const std::function<Result<void>(std::string_view)>& repeated = {},
    std::size_t repeated_field = 1);

}  // namespace anchor::io
