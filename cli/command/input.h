#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>

#include "cli/command/context.h"
#include "cli/command/output.h"

namespace anchor::cli {

// Returns the contents of a file, or of standard input if `path` is "-". Fails if they are larger
// than any request may be, so that reading an endless input ends.
std::expected<std::string, Failure> read_input(const std::string& path, Console& console);

// Returns whether an open file is /dev/null.
bool is_null_device(int descriptor);

// Returns the failure for a file that cannot be read. `error_number` is the errno.
Failure unreadable(const std::string& name, int error_number);

// Returns whether to ask for confirmation: on a terminal, but not in a script. Also true if
// standard input cannot be read; confirmed() then returns false.
bool asks_first(const Console& console);
// Asks the question and returns whether the user agrees. Requires: asks_first(console).
bool confirmed(const std::string& question, Console& console);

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
