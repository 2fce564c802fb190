#pragma once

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

// These follow the message of a failed write, of a reached limit, and of a failed read.
inline constexpr const char* kRestartAdvice =
    ". Check the disk and its free space, then start the server again with the same directory";
inline constexpr const char* kLimitAdvice =
    ". Check the limits of this process (ulimit -a), then start the server again with the same "
    "directory";
inline constexpr const char* kUnreadableAdvice =
    ". Start the server again. If the same file stays unreadable, move it out of the directory: "
    "the "
    "server then gets its contents from the other members, or says why it cannot";

// Logs the message and exits without draining: nothing that follows could be trusted.
[[noreturn]] inline void exit_with(Log& log, int code, std::string_view message) {
  log.error(message);
  log.exit(code);
}

}  // namespace anchor::server
