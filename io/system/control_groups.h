#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace anchor::io {

// In both functions, `root` precedes the paths /proc and /sys.

// Returns the directories of this process's control groups and of their ancestors.
std::vector<std::string> control_groups(const std::string& root = "");

// Returns the machine's memory, or the lowest memory limit of these groups if that is less.
std::uint64_t usable_memory_bytes(const std::string& root = "");
// Returns the same without memory.high, above which the kernel only slows a process down.
std::uint64_t fatal_memory_bytes(const std::string& root = "");

}  // namespace anchor::io
