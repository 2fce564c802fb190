// The contents of a block: a part of one run, in the wire format of Protocol Buffers. Samples and
// metrics are named columns, which compress well, and of which a reader skips those it does not
// know.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/diagnosis/record/record.h"

namespace anchor::record {

inline constexpr std::size_t kMostItemsInPart = 2000;  // in each list
inline constexpr std::size_t kMostMetricsInPart = 32;
// In the year 2248. The nanoseconds of such a time still fit into 63 bits.
inline constexpr std::uint64_t kLatestMs = std::uint64_t{1} << 43;

// Requires: the record has one run, within these limits.
std::string encode_part(const Record& part);
// Returns nullopt if the bytes are malformed, or exceed the limits.
std::optional<Record> decode_part(std::string_view bytes, bool with_metrics);

}  // namespace anchor::record
