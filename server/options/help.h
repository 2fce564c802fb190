#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace anchor::server {

// Returns the text of `anchor --help`, in lines of at most this many columns.
std::string help_text(std::size_t columns);

// Returns the width for a help text on the standard output: that of the terminal, within the limits
// of comfortable reading, or 80 if there is no terminal.
std::size_t help_columns();

// Returns the text as indented lines, broken at spaces. A word is never broken.
std::string paragraph(std::string_view text, std::size_t indentation, std::size_t columns);

}  // namespace anchor::server
