#include "server/process/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

#include "core/base/assert.h"

namespace anchor::server {
namespace {

constexpr std::size_t kMostHttpConnections = 16384;
// For connections of peers in both directions, the data directory, and files of libraries.
constexpr std::size_t kReserved = 256;
// The reserve suffices for this many I/O threads. Each further one needs descriptors for its loop.
constexpr std::size_t kThreadsInReserve = 4;
constexpr std::size_t kDescriptorsPerThread = 8;

}  // namespace

std::size_t raise_descriptor_limit() {
  rlimit limit{};
  ANCHOR_ASSERT(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  const rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
  // If this fails, the limit stays as it was.
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  return limit.rlim_cur;
}

std::size_t http_connection_count(std::size_t descriptor_limit, std::size_t io_threads) {
  const std::size_t further = io_threads - std::min(io_threads, kThreadsInReserve);
  const std::size_t reserved =
      std::min(kReserved, descriptor_limit / 2) + further * kDescriptorsPerThread;
  // A ninth remains for connections that are only told that there are too many.
  return std::min(kMostHttpConnections, (descriptor_limit - reserved) * 8 / 9);
}

// The threads get at most an eighth of the descriptors.
std::size_t most_io_threads(std::size_t descriptor_limit) {
  return descriptor_limit / 8 / kDescriptorsPerThread;
}

std::string describe_full(std::size_t descriptor_limit, std::size_t io_threads) {
  const std::size_t connections = http_connection_count(descriptor_limit, io_threads);
  const std::string problem = "too many client connections: new ones are refused while " +
                              std::to_string(connections) +
                              " are open. Close those that are not needed";
  // More descriptors would not help.
  if (connections == kMostHttpConnections) return problem + ", or ask other servers";
  return problem + ", or, since this process may have only " + std::to_string(descriptor_limit) +
         " file descriptors, " + kMoreDescriptors;
}

}  // namespace anchor::server
