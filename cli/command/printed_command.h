#pragma once

#include <string>
#include <string_view>

#include "cli/command/context.h"

// Commands that the user can paste into a shell.
namespace anchor::cli {

// Quotes any bytes, so that the result has only printable characters.
std::string printed_word(std::string_view text);

// Returns a command for one key or prefix. It names the servers of `options`, wherever they came
// from, and has no token. `flags` are quoted already.
std::string printed_command(const GlobalOptions& options, const char* verb, const std::string& key,
                            const std::string& flags = "");

}  // namespace anchor::cli
