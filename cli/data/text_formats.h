#pragma once

#include <istream>
#include <string>
#include <string_view>

#include "cli/data/key_set.h"

namespace anchor::cli {

// Keys as text, in the formats "jsonl", "consul" and "csv" (docs/operate/moving-data.md).

// Reads all keys. If `format` is empty, recognises it from the content. Errors name the line.
Result<void> read_text_keys(std::istream& source, std::string_view format, KeySet& keys);

struct ExportedKey {
  std::string_view key;
  std::string_view value;
  std::uint64_t lease = 0;
  std::uint64_t ttl_ms = 0;
};

// Appends a file in one of the formats to a string, which the caller may empty between calls.
class TextKeyWriter {
 public:
  TextKeyWriter(std::string format, std::string& text);

  // Returns an error if the format cannot represent the key or its value.
  Result<void> add(const ExportedKey& item);
  void finish();

 private:
  const std::string format_;
  std::string& text_;
  bool first_ = true;
};

}  // namespace anchor::cli
