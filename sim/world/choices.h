#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"

namespace anchor::sim {

// Independent sequences of choices. Each choice depends on its stream, the node or client that it
// is made for, and the number of choices made there before. So a choice that is left out does not
// change those of other streams.
enum class Stream : std::uint8_t {
  kMix,
  kSetup,
  kLoss,
  kDelay,
  kDuplicate,
  kCorrupt,
  kTurn,
  kDiskLatency,
  kDiskAtCrash,
  kFaultTime,
  kFault,
  kClient,
  kHeal,
  kOperator,
  kSnapshotWork,
  kWatcher,
  kAccess,
  kEtcd,
  kLongLog,
  kSlices,
  kFailedSaves,
  kRepair,
  kEtcdClients,
  kCompression,
  kAim,
  kConditions,
  kStarts,
  kWallClocks,
  kBlockages,
  kStops,
  kLastMoments,
  kRefusals,
  kQuotas,
  kCount,
};

// Makes all random choices of a simulation, from one seed.
class Choices {
 public:
  explicit Choices(std::uint64_t seed) : seed_(mix64(seed)) {}

  std::uint64_t draw(Stream stream, std::size_t of = 0) {
    auto& ordinals = ordinals_[static_cast<std::size_t>(stream)];
    if (ordinals.size() <= of) ordinals.resize(of + 1);
    const std::uint64_t name = static_cast<std::uint64_t>(stream) << 32 | of;
    return mix64(seed_ ^ mix64(name ^ mix64(++ordinals[of])));
  }

  // Returns a number in [0, bound), uniform but for a negligible bias. Requires: bound > 0.
  std::uint64_t below(std::uint64_t bound, Stream stream, std::size_t of = 0) {
    return draw(stream, of) % bound;
  }
  // Returns a duration in [low, high], uniformly.
  Duration between(Duration low, Duration high, Stream stream, std::size_t of = 0) {
    const auto span = static_cast<std::uint64_t>((high - low).count()) + 1;
    return low + Duration(static_cast<Duration::rep>(below(span, stream, of)));
  }
  // Returns a number in [low, high]. Each doubling is equally likely, so that small numbers are as
  // common as large ones. Requires: 0 < low <= high < 2^63.
  std::uint64_t scaled(std::uint64_t low, std::uint64_t high, Stream stream) {
    const std::uint64_t from = low << below(std::bit_width(high / low), stream);
    return std::min(high, from + below(from, stream));
  }
  Duration scaled(Duration low, Duration high, Stream stream) {
    const auto ticks = [](Duration time) { return static_cast<std::uint64_t>(time.count()); };
    return Duration(static_cast<Duration::rep>(scaled(ticks(low), ticks(high), stream)));
  }
  // Returns true with probability parts_per_million / 1,000,000.
  bool chance(std::uint32_t parts_per_million, Stream stream, std::size_t of = 0) {
    return parts_per_million != 0 && below(1'000'000, stream, of) < parts_per_million;
  }

 private:
  std::uint64_t seed_;
  std::array<std::vector<std::uint64_t>, static_cast<std::size_t>(Stream::kCount)> ordinals_;
};

}  // namespace anchor::sim
