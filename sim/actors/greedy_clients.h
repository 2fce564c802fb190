#pragma once

#include <cstdint>
#include <string>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Clients that send bursts of costly requests on keys of their own, and often leave before the
// answers. Others renew leases and read behind these bursts.
class GreedyClients {
 public:
  GreedyClients(const Mix& mix, Driver& driver, Users& users, Choices& choices)
      : every_(mix.bursts_every), driver_(driver), users_(users), choices_(choices) {}

  void start();

 private:
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kSlices, 1); }
  void send_burst();
  void flood_leader();
  void renew_at_last_moment();
  RequestBody choose_request();
  kv::Transaction put_many(bool keeps_values);

  const Duration every_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::uint64_t ordinal_ = 0;
};

}  // namespace anchor::sim
