#pragma once

#include <unistd.h>

#include <string_view>

#include "server/process/server_log.h"

namespace anchor::server {

// Exit codes of the process.
inline constexpr int kExitFailed = 1;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitStorage = 10;
inline constexpr int kExitIdentity = 11;
inline constexpr int kExitMemory = 12;
inline constexpr int kExitOutOfMemory = 13;

// Logs the message and exits without draining: nothing that follows could be trusted.
[[noreturn]] inline void exit_with(Log& log, int code, std::string_view message) {
  log.error(message);
  log.flush();
  ::_exit(code);
}

}  // namespace anchor::server
