#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>

#include "core/base/result.h"

namespace anchor::cli {

// The fields 1 to 7 of a Protocol Buffers message, by field number. Absent fields are zero or
// empty.
struct ProtobufFields {
  std::array<std::uint64_t, 8> numbers{};
  std::array<std::string_view, 8> bytes{};  // point into the message
};

// Parses a message. If `repeated` is set, calls it for each length-delimited value of the field
// `repeated_field`.
Result<ProtobufFields> read_protobuf(
    std::string_view message, const std::function<Result<void>(std::string_view)>& repeated = {},
    std::size_t repeated_field = 1);

}  // namespace anchor::cli
