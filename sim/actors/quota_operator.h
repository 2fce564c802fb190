#pragma once

#include <cstdint>
#include <optional>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// An operator who sets quotas close to what prefixes and users have, and the careless teams that
// run into them and into the reserves.
class QuotaOperator {
 public:
  QuotaOperator(const Mix& mix, Driver& driver, Users& users, Choices& choices)
      : mix_(mix), driver_(driver), users_(users), choices_(choices) {}

  void start();

 private:
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kQuotas, 1); }
  void send(kv::CommandBody body, const Caller& caller);
  // Returns a limit close to this use, no limit, or nullopt.
  std::optional<std::uint64_t> limit_near(std::uint64_t used, std::uint64_t step);
  kv::SetPrefixQuota choose_prefix_quota();
  kv::SetUserQuota choose_user_quota();
  // Deletes some keys and puts others, so that only the net effect may fit.
  void swap_keys();
  // Some users take leases or sessions until the cluster has none left.
  void leak();

  const Mix& mix_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::uint64_t values_ = 0;
};

}  // namespace anchor::sim
