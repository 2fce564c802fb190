#pragma once

#include <cstdint>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// An operator who switches compression off and on, changes the excluded prefixes and retires
// dictionaries. The operator also keeps the history short, so that dictionaries can be dropped.
class CompressionOperator {
 public:
  CompressionOperator(const Mix& mix, Driver& driver, Users& users, Choices& choices)
      : every_(mix.compression_changes_every), driver_(driver), users_(users), choices_(choices) {}

  void start();
  // Often switches compression off, so that no new dictionary makes the values leave the old ones.
  void finish();

 private:
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kCompression, 1); }
  void put_cold_value();
  kv::CommandBody choose_change();

  const Duration every_;
  Driver& driver_;
  Users& users_;
  Choices& choices_;
  std::uint64_t cold_values_ = 0;
};

}  // namespace anchor::sim
