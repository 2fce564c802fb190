#pragma once

#include <bit>
#include <cstdint>
#include <istream>
#include <optional>
#include <streambuf>
#include <string>

#include "core/base/result.h"

namespace anchor::cli {

// UTF-8, UTF-16 or UTF-32.
struct TextEncoding {
  std::size_t unit_bytes = 1;
  std::endian order = std::endian::big;
};

// Reads a text file in pieces, as UTF-8 without a byte-order mark. Converts UTF-16 and UTF-32.
// After an error the text seems to end, so check error() when done.
class TextInput final : public std::streambuf {
 public:
  // `source` must outlive this object.
  explicit TextInput(std::istream& source) : source_(source) {}
  ~TextInput() override = default;
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;

  // Call after each record. A record of more than 10 MiB is an error, which limits a parser's
  // memory.
  void end_record() { record_bytes_ = 0; }
  // Returns the unread part of the current piece; empty only at the end of the text.
  std::string_view peek();
  // Skips bytes that peek() has returned.
  void skip(std::size_t bytes) { gbump(static_cast<int>(bytes)); }
  // Returns the number of the line that is being read.
  std::uint64_t line();
  const std::optional<Error>& error() const { return error_; }

 private:
  int_type underflow() override;
  Result<void> read_piece();
  Result<void> convert();

  std::istream& source_;
  TextEncoding encoding_;
  bool begun_ = false;
  std::string raw_;  // read, but not converted yet
  std::string piece_;
  std::uint64_t record_bytes_ = 0;
  std::uint64_t line_ = 1;
  char* counted_ = nullptr;  // line_ includes the line ends before this place
  std::optional<Error> error_;
};

// Returns a small file of settings or secrets as such a text.
Result<std::string> read_small_text(const std::string& path);

}  // namespace anchor::cli
