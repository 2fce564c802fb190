#pragma once

#include <optional>

namespace anchor::io {

// Returns whether this process has a controlling terminal, whose end is signalled by SIGHUP. The
// process has none after the terminal has closed. Returns nullopt if this cannot be determined, for
// example because too many files are open.
std::optional<bool> has_controlling_terminal();

}  // namespace anchor::io
