#pragma once

#include <cstddef>
#include <string>

namespace anchor::server {

// Raises this process's limit of open files to the maximum that the system allows. Returns the
// limit.
std::size_t raise_descriptor_limit();

// Advice for the end of a message about too few descriptors.
inline constexpr const char* kMoreDescriptors =
    "raise the limit of open files (ulimit -n, or LimitNOFILE= of a systemd service)";
// Returns the warning that clients use all connections that http_connection_count() allows.
std::string describe_full(std::size_t descriptor_limit, std::size_t io_threads = 0);

// Returns how many of the descriptors HTTP clients may use. The others are reserved for peers,
// the disk and the I/O threads. Requires: at most most_io_threads().
std::size_t http_connection_count(std::size_t descriptor_limit, std::size_t io_threads = 0);

// Returns for how many I/O threads there are enough descriptors.
std::size_t most_io_threads(std::size_t descriptor_limit);

}  // namespace anchor::server
