#include "server/options/usable_cores.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <thread>

#include "io/system/control_groups.h"

namespace anchor::server {
namespace {

// A group without a quota has "max" (cgroup v2) or -1 (v1).
std::optional<std::size_t> quota_of_group(const std::string& directory) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(std::ifstream(directory + "/cpu.max") >> quota >> period)) {
    std::ifstream(directory + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(directory + "/cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return std::max<std::size_t>(quota / period, 1);
}

}  // namespace

std::optional<std::size_t> cpu_quota(const std::string& root) {
  std::optional<std::size_t> lowest;
  for (const std::string& group : io::control_groups(root)) {
    const auto quota = quota_of_group(group);
    if (quota && (!lowest || *quota < *lowest)) lowest = quota;
  }
  return lowest;
}

std::size_t usable_cores() {
  cpu_set_t allowed{};
  std::size_t cores = std::thread::hardware_concurrency();
  if (::sched_getaffinity(0, sizeof(allowed), &allowed) == 0) cores = CPU_COUNT(&allowed);
  return std::min(cores, cpu_quota().value_or(cores));
}

// The main loop, the disk and snapshots need cores too.
std::size_t default_io_threads(std::size_t cores) {
  return cores <= 3 ? 0 : std::min<std::size_t>(cores / 2, 8);
}

// A worker that sorts by value may expand 64 MiB.
std::size_t answer_workers(std::size_t cores, std::uint64_t memory_bytes) {
  constexpr std::uint64_t kBytesForEach = 512 << 20;
  return std::clamp<std::size_t>(std::min<std::uint64_t>(cores / 2, memory_bytes / kBytesForEach),
                                 1, 16);
}

}  // namespace anchor::server
