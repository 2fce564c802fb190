#pragma once

#include <string>
#include <string_view>

#include "cli/command/context.h"

// Bytes of unknown origin, such as keys and values, in the output. An escape is \xNN for each byte,
// as in the console. Backslashes stay as they are.
namespace anchor::cli {

// Returns the text on one line, with escapes for control characters, direction marks, invisible
// characters, and bytes that are not UTF-8.
std::string printable(std::string_view text);
// Returns whether the text has a character of C0 or C1, or DEL.
bool has_control_character(std::string_view text);

// For a key or value in a list on standard output. In a pipe, only control characters and direction
// marks are escaped.
std::string list_text(std::string_view bytes, const Console& console);
// Also escapes spaces at the end, which a table would hide.
std::string cell_text(std::string_view bytes, const Console& console);

// Like printable(), but keeps line ends and tabs.
std::string for_terminal(std::string_view bytes);
// Returns JSON with the same meaning, in which such characters are escaped.
std::string json_for_terminal(std::string_view json);

// Write to standard output: exactly, unless that is a terminal.
void write_data(std::string_view bytes, const Console& console);
void write_json_text(std::string_view json, const Console& console);

}  // namespace anchor::cli
