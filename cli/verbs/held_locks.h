#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "cli/command/context.h"
#include "cli/http/client.h"

namespace anchor::cli {

// A lock that is held, as read from the keys of its waiting line (core/replica/locks/locks.h).
struct HeldLock {
  std::string name{};
  std::string key{};  // the key of the holder
  std::uint64_t token = 0;
  std::uint64_t lease = 0;
  std::uint64_t waiting = 0;
  std::string text{};  // of the holder
};

// Returns all held locks, ordered by name.
std::expected<std::vector<HeldLock>, Failure> held_locks(Client& client);

// Keys that a command is about to write or delete.
struct Written {
  std::string key{};
  bool prefix = false;  // all keys that begin with `key`
};

// Prints a note on standard error for each held lock that the write would break. Returns whether
// there are any.
std::expected<bool, Failure> warn_of_broken_locks(const Written& written, const Context& context);

// Like warn_of_broken_locks(), but also asks for confirmation on a terminal unless `yes` is set.
// Returns an error if the user declines.
std::expected<void, Failure> confirm_broken_locks(const Written& written, bool yes,
                                                  const Context& context);

}  // namespace anchor::cli
