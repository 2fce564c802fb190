#pragma once

#include <string>
#include <string_view>

#include "cli/data/key_set.h"
#include "cli/data/text_input.h"

namespace anchor::cli {

// Reads keys from CSV (RFC 4180) with commas, semicolons, tabs or bars, and any line ends. A header
// names the columns "key" and "value"; without one there must be exactly these two.
Result<void> read_csv(TextInput& text, KeySet& keys);

void append_csv_row(std::string& text, std::string_view key, std::string_view value);

}  // namespace anchor::cli
