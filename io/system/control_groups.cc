#include "io/system/control_groups.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace anchor::io {
namespace {

// Returns `bytes`, or the lowest limit in this file of a group if that is less.
std::uint64_t within_limits(std::uint64_t bytes, const std::string& root, const char* file) {
  for (const std::string& group : control_groups(root)) {
    // A group without a limit has "max" (cgroup v2) or a huge number (v1).
    std::uint64_t limit = 0;
    if (std::ifstream(group + file) >> limit) bytes = std::min(bytes, limit);
  }
  return bytes;
}

}  // namespace

std::vector<std::string> control_groups(const std::string& root) {
  std::vector<std::string> directories;
  std::ifstream groups(root + "/proc/self/cgroup");
  // Each line is "number:controllers:/path". Version 2 names no controllers.
  std::string number;
  std::string controllers;
  std::string path;
  while (std::getline(groups, number, ':') && std::getline(groups, controllers, ':') &&
         std::getline(groups, path)) {
    const std::string mount = root + "/sys/fs/cgroup/" + controllers;
    for (path += '/'; path.contains('/');) {
      path.resize(path.rfind('/'));
      directories.push_back(mount + path);
    }
  }
  return directories;
}

std::uint64_t usable_memory_bytes(const std::string& root) {
  return within_limits(fatal_memory_bytes(root), root, "/memory.high");
}

std::uint64_t fatal_memory_bytes(const std::string& root) {
  const auto bytes =
      static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  return within_limits(within_limits(bytes, root, "/memory.max"), root, "/memory.limit_in_bytes");
}

}  // namespace anchor::io
