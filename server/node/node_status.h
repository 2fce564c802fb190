#pragma once

// How a node reports on itself and its cluster.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/diagnosis/health/quota_advice.h"
#include "io/diagnosis/health/status.h"
#include "io/diagnosis/health/verdict.h"

namespace anchor::server {

class Node;

// The leader, as far as this node knows.
struct LeaderInfo {
  std::string id;
  std::string http_address;  // host:port

  friend bool operator==(const LeaderInfo&, const LeaderInfo&) = default;
};

inline constexpr const char* kLogBeingReplaced =
    "catching up with a leader, to replace its damaged log";

// One condition of a server's readiness.
struct HealthCheck {
  std::string name{};
  std::optional<std::string> failure{};  // why the check fails; nullopt if it passes
  // The failure is reported, but the server can still serve requests.
  bool bearable = false;
};

// Leaves out what only the whole server knows: requests, repairs, backups, TLS and the uptime.
monitor::Status status_of(const Node& node);
// Returns the same for a server that is in no cluster yet.
monitor::Status status_without_node(std::string id);
// Returns the quota that suits this server's memory if values compress as they do now.
std::uint64_t memory_holds_bytes(const Node& node);
monitor::HeldData held_data(const Node& node);
monitor::Members members_of(const Node& node);
std::vector<HealthCheck> health_of(const Node& node);

}  // namespace anchor::server
