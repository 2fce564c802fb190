#pragma once

#include <expected>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "cli/process/failure.h"

namespace anchor::cli {

// Runs `work(stop_token)` on `thread`. Fails if the process may not have another thread.
template <typename Work>
std::expected<void, Failure> start_thread(std::jthread& thread, Work work) {
  try {
    thread = std::jthread(std::move(work));
  } catch (const std::system_error& error) {
    return std::unexpected(Failure{.cause = std::string("cannot start a thread: ") + error.what()});
  }
  return {};
}

}  // namespace anchor::cli
