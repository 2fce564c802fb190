#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "server/options/etcd_limits.h"

namespace anchor::server {

// When the logins (kv::Logins) from etcd's Authenticate end, and when they are renewed. All times
// are seconds since 1970.
class LoginTimes {
 public:
  explicit LoginTimes(const EtcdLimits& limits) : renews_(limits.renews_tokens) {
    if (limits.token_lifetime <= Duration()) return;
    const auto lifetime = static_cast<std::uint64_t>(
        std::chrono::ceil<std::chrono::seconds>(limits.token_lifetime).count());
    // Uses within an interval do not renew a login, and the clock is rounded down. The whole
    // lifetime must remain after each use nevertheless.
    interval_s_ = renews_ ? std::clamp<std::uint64_t>(lifetime / 10, 1, interval_s_) : 1;
    span_s_ = lifetime + interval_s_;
    renews_idle_ = false;
  }

  // Returns the end of a login that is created or renewed now.
  std::uint64_t end(std::uint64_t now_s) const { return now_s + span_s_; }
  // Returns whether a use renews a login with this end. That happens once in each interval.
  bool is_due(std::uint64_t end_s, std::uint64_t now_s) const {
    return renews_ && end_s + interval_s_ <= end(now_s);
  }
  // Returns whether a connection keeps its last login in use for as long as it is open.
  bool renews_idle() const { return renews_idle_; }

 private:
  bool renews_;
  bool renews_idle_ = true;
  std::uint64_t span_s_ = 86'400;
  std::uint64_t interval_s_ = 3'600;
};

}  // namespace anchor::server
