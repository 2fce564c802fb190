#pragma once

#include <istream>
#include <string>
#include <string_view>

#include "io/import/key_set.h"

namespace anchor::cli {

// A form of keys as text (docs/reference/import-export.md).
struct TextFormat {
  std::string name{};  // "jsonl", "consul" or "csv"; for reading also "etcd-json"
  // In CSV, cells that a spreadsheet would run are neither guarded nor restored.
  bool exact = false;
};

// Reads all keys. If the format has no name, recognises it from the content. Errors name the line.
Result<void> read_text_keys(std::istream& source, const TextFormat& format, io::KeySet& keys);

struct ExportedKey {
  std::string_view key;
  std::string_view value;
  std::uint64_t lease = 0;
  std::uint64_t ttl_ms = 0;
};

// Appends a file in one of the formats to a string, which the caller may empty between calls.
class TextKeyWriter {
 public:
  TextKeyWriter(const TextFormat& format, std::string& text);

  // Returns an error if the format cannot represent the key or its value.
  Result<void> add(const ExportedKey& item);
  void finish();
  // Returns the number of cells that have got an apostrophe.
  std::uint64_t guarded_cells() const { return guarded_cells_; }

 private:
  const std::string format_;
  const bool exact_;
  std::string& text_;
  std::uint64_t guarded_cells_ = 0;
  bool first_ = true;
};

}  // namespace anchor::cli
