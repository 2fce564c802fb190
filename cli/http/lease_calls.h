#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "cli/http/answer.h"
#include "cli/http/client.h"

namespace anchor::cli {

HttpRequestOut lease_grant(Duration ttl);
HttpRequestOut lease_renewal(std::uint64_t lease);
HttpRequestOut lease_revocation(std::uint64_t lease);

struct LockQuery {
  std::string name{};
  Duration ttl{};
  Duration wait{};
  std::function<void()> waiting{};  // called when the wait begins; may be empty
  std::stop_token stop{};
  std::string text{};  // for those who may read the lock's keys
};

// Waits for a lock. Returns an object with "token" and "lease".
std::expected<Json, Failure> acquire_lock(Client& client, const LockQuery& query);

HttpRequestOut lock_release(std::string_view name, std::uint64_t token);

}  // namespace anchor::cli
