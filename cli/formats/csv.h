#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/files/text_input.h"
#include "io/import/key_set.h"

namespace anchor::cli {

// Reads keys from CSV (RFC 4180) with commas, semicolons, tabs or bars, and any line ends. A header
// names the columns "key" and "value"; without one there must be exactly these two.
// Unless `exact`, removes the apostrophes that guard_formula() has added.
Result<void> read_csv(TextInput& text, bool exact, io::KeySet& keys);

// Returns the cell with an apostrophe in front if a spreadsheet would run it, or if it has
// apostrophes before such a text. So the change can be undone. Nullopt if it needs none.
std::optional<std::string> guard_formula(std::string_view cell);

void append_csv_row(std::string& text, std::string_view key, std::string_view value);

}  // namespace anchor::cli
