#pragma once

#include <functional>

#include "server/options/options.h"

namespace anchor::server {

// Callbacks during the start of a server: `begun` when it has opened its data directory and is
// about to write to its log, `listening` when others can connect to it.
struct RunHooks {
  std::function<void()> begun{};
  std::function<void()> listening{};
};

// Runs `anchor --tui`: `run_server` in a separate process without the terminal, with its log in a
// file, and `anchorctl top` in the terminal. When one of them ends, this process ends the other and
// restores the terminal. Returns the exit code.
int run_with_tui(const Options& options, const std::function<int(const RunHooks&)>& run_server);

}  // namespace anchor::server
