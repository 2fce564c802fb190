#pragma once

#include <cstdint>
#include <string>

// Whether the data of an etcd fits a server.
namespace anchor {

struct DataSize {
  std::uint64_t plain_bytes = 0;  // as the quota counts it
  std::uint64_t stored_bytes = 0;

  friend bool operator==(const DataSize&, const DataSize&) = default;
};

// What a server has for the data.
struct DataRoom {
  std::uint64_t memory_bytes = UINT64_MAX;
  std::uint64_t free_disk_bytes = UINT64_MAX;
  // The part of the free disk space that the reserve needs.
  std::uint64_t reserve_bytes = 0;
  std::uint64_t quota_bytes = UINT64_MAX;

  friend bool operator==(const DataRoom&, const DataRoom&) = default;
};

enum class DataNeed : std::uint8_t {
  kToStart,  // and to take deletes
  kToTakeWrites,
};

// Returns the resources that are too small, with their figures; empty if the data fits. `server` is
// the name for the text.
std::string shortage_of(const DataSize& size, const DataRoom& room, DataNeed need,
                        const std::string& server = "this server");

// Follows the shortage in a refusal.
inline constexpr const char* kGiveMoreRoom =
    ". Nothing was changed. Give the server more, or start etcd and delete keys. To go on at the "
    "risk that writes are refused or the server ends, give it --skip-size-check";

}  // namespace anchor
