#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <memory>
#include <optional>
#include <streambuf>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::cli {

// Returns whether a file with this beginning is compressed with gzip or zstd.
bool is_packed(std::string_view start);

// Returns what a file with this beginning is, and what to do with it, if it is an archive, is
// encrypted, or is compressed: "a tar archive; extract it first".
std::optional<std::string> describe_wrapping(std::string_view start);

// Reads a stream, and decompresses it if it is_packed(). After an error the data seems to end, so
// check error() when done.
class UnpackedInput final : public std::streambuf {
 public:
  // A small file may not unpack to an endless one: the result has at most kFreeBytes, plus
  // kMostRatio times the bytes that were read. gzip never reaches that ratio.
  static constexpr std::uint64_t kFreeBytes = std::uint64_t{1} << 30;
  static constexpr std::uint64_t kMostRatio = 1100;

  // `source` must outlive this object.
  explicit UnpackedInput(std::istream& source);
  ~UnpackedInput() override;
  UnpackedInput(const UnpackedInput&) = delete;
  UnpackedInput& operator=(const UnpackedInput&) = delete;

  // Returns the unread part of the current piece; empty only at the end. All pieces but the last
  // have 256 KiB.
  std::string_view peek();
  // Returns the same, and counts it as read.
  std::string_view take();
  std::uint64_t source_bytes() const { return source_bytes_; }
  const std::optional<Error>& error() const { return error_; }

  // One of the compression formats. Used only by the implementation.
  class Decoder;

 private:
  int_type underflow() override;
  Result<void> read_source();
  Result<void> read_piece();

  std::istream& source_;
  std::unique_ptr<Decoder> decoder_;  // null if the source is not compressed
  std::string raw_;
  std::string_view undecoded_;  // the rest of raw_
  std::string piece_;
  std::uint64_t source_bytes_ = 0;
  std::uint64_t unpacked_bytes_ = 0;
  std::optional<Error> error_;
};

}  // namespace anchor::cli
