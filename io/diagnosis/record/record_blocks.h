// A record is stored and sent as blocks (docs/reference/data-format.md). Each has a part of one
// run, and can be read without the others.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "io/diagnosis/record/record.h"

namespace anchor::record {

inline constexpr std::string_view kBlockMark = "ANRB";

struct BlockHeader {
  static constexpr std::size_t kBytes = 32;

  std::size_t size = 0;  // of the whole block
  Period period{};       // of all times in it
};

// Returns the blocks of all runs.
std::string encode_record(const Record& record);

// Returns nullopt unless the bytes begin with an intact header.
std::optional<BlockHeader> decode_block_header(std::string_view bytes);
// Returns a record with one run; nullopt if the block is damaged. Requires: its header is intact.
std::optional<Record> decode_block(std::string_view block, bool with_metrics);

// Adds a header and compression to the result of encode_part().
std::string block_of(std::string_view part, Period period);

}  // namespace anchor::record
