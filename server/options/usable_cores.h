#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "io/system/control_groups.h"

namespace anchor::server {

// Returns how many cores this process can use, according to its affinity and its CPU quota.
std::size_t usable_cores();

// Returns the lowest CPU quota of this process's control group and its ancestors, in whole cores;
// nullopt if there is none. `root` precedes the paths /proc and /sys.
std::optional<std::size_t> cpu_quota(const std::string& root = "");

// Returns the default of --io-threads.
std::size_t default_io_threads(std::size_t cores = usable_cores());
// Returns how many large answers are prepared at the same time.
std::size_t answer_workers(std::size_t cores = usable_cores(),
                           std::uint64_t memory_bytes = io::usable_memory_bytes());

}  // namespace anchor::server
