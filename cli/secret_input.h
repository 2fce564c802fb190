#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>

#include "cli/context.h"
#include "cli/output.h"

namespace anchor::cli {

// Overwrites the values of --token in the program's arguments, which the process list shows.
void hide_tokens(std::span<char*> arguments);

// Reads a line from the controlling terminal without echo, so that standard input stays free for
// data. Returns nullopt if there is no terminal. After Ctrl-C it restores the terminal and exits.
std::optional<std::string> read_secret_at_terminal(const std::string& prompt);

// Asks for a password. `alternative` is the hint for a user without a terminal.
std::expected<std::string, Failure> ask_password(const std::string& prompt, const Console& console,
                                                 const char* alternative);

// Returns the only line of a file, or of standard input if `path` is "-".
std::expected<std::string, Failure> read_password_file(const std::string& path, Console& console);

}  // namespace anchor::cli
