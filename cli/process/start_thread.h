#pragma once

#include <csignal>
#include <expected>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "cli/process/failure.h"

namespace anchor::cli {

// Runs `work(stop_token)` on `thread`, which leaves signals to the other threads. Fails if the
// process may not have another thread.
template <typename Work>
std::expected<void, Failure> start_thread(std::jthread& thread, Work work) {
  sigset_t blocked;
  sigset_t before;
  sigfillset(&blocked);
  // A fault of the thread itself must reach its handler.
  for (const int fault : {SIGBUS, SIGFPE, SIGILL, SIGSEGV}) sigdelset(&blocked, fault);
  ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
  std::expected<void, Failure> started;
  try {
    thread = std::jthread(std::move(work));
  } catch (const std::system_error& error) {
    started =
        std::unexpected(Failure{.cause = std::string("cannot start a thread: ") + error.what()});
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return started;
}

}  // namespace anchor::cli
