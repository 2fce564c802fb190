#pragma once

// Parses those values of etcd's flags that have a syntax of their own.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::server {

struct EtcdTokens {
  bool are_jwt = false;
  std::string jwt_ttl = "5m";
};
// Parses --auth-token: a type, and options such as ",ttl=10m".
Result<EtcdTokens> parse_etcd_tokens(std::string_view text);

// The advice for the flags and gates that make etcd remember the remaining time of leases.
inline constexpr std::string_view kWithoutLeaseCheckpoints =
    "a new leader restarts the full TTL of every lease, so leases can last longer than with etcd's "
    "checkpoints; switch the checkpoints off to accept that";
// Parses --feature-gates, and fails unless its gates only tune etcd.
Result<void> check_etcd_gates(std::string_view text);

// Returns the files among --log-outputs, with commas.
std::string files_in_log_outputs(std::string_view outputs);

struct EtcdLogRotation {
  std::uint64_t megabytes = 100;
  std::uint64_t backups = 0;  // zero: no limit
  bool limits_age_or_compresses = false;
};
// Parses --log-rotation-config-json.
Result<EtcdLogRotation> parse_etcd_log_rotation(const std::string& json);

}  // namespace anchor::server
