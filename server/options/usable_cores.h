#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace anchor::server {

// Returns how many cores this process can use, according to its affinity and its CPU quota.
std::size_t usable_cores();

// Returns the lowest CPU quota of this process's control group and its ancestors, in whole cores;
// nullopt if there is none. `root` precedes the paths /proc and /sys.
std::optional<std::size_t> cpu_quota(const std::string& root = "");

// Returns the default of --io-threads.
std::size_t default_io_threads(std::size_t cores = usable_cores());

}  // namespace anchor::server
