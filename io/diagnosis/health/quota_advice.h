#pragma once

#include <optional>
#include <string>

#include "io/diagnosis/health/known_cluster.h"
#include "io/diagnosis/health/verdict.h"

// What to do about a store that is near its quota. The quota counts plain bytes, so the memory may
// hold much more.
namespace anchor::monitor {

// Returns nullopt unless the store is near its quota.
std::optional<Finding> quota_finding(const Cluster& cluster);

// Returns the recommended action. `status` is that of a node whose quota is too small.
std::string quota_remedy(const Cluster& cluster, const Status& status);

// A server's Status::memory_holds_bytes, and the two sizes of the data from which that follows.
struct HeldData {
  std::string id;
  std::uint64_t memory_holds_bytes = 0;
  std::uint64_t plain_bytes = 0;
  std::uint64_t stored_bytes = 0;

  // Returns the stored size of data that the server can hold.
  std::uint64_t room() const;
};
// Returns the member with the least room. Members that have never answered are left out.
HeldData with_least_room(const Cluster& cluster, const HeldData& own);
// Names the member with the least memory, with the figures, if that is too little for the data
// without compression; else nullopt.
std::optional<std::string> shortage_for_plain_values(const Cluster& cluster, const HeldData& own);

}  // namespace anchor::monitor
