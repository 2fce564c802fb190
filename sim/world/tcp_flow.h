#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace anchor::sim {

// What a link carries in each direction. Zero means no limit.
struct Bandwidth {
  // Requires: there is a limit.
  Duration time_for(std::uint64_t bytes) const {
    return Duration(static_cast<Duration::rep>(bytes * 8'000'000 / bits_per_second));
  }
  bool limited() const { return bits_per_second != 0; }
  friend auto operator<=>(const Bandwidth&, const Bandwidth&) = default;

  std::uint64_t bits_per_second = 0;
};

// When the bytes of one TCP connection leave their sender. They leave in flights, one for each
// round trip. The window for a flight starts small, doubles while it is used, and shrinks while it
// is not (RFC 5681 and 2861), as on Linux.
class TcpFlow {
 public:
  struct Path {
    Bandwidth bandwidth;  // limited
    Duration round_trip;
    std::uint32_t loss_ppm = 0;
  };

  // Returns when the last of these bytes leaves.
  Instant send(const Path& path, Instant now, std::uint64_t bytes);
  // Returns how long another connection's packet would wait behind this flow in an unlimited queue.
  Duration backlog(const Path& path, Instant now) const;

  static constexpr std::uint64_t kPacketBytes = 1448;

 private:
  static constexpr std::uint64_t kFirstWindowBytes = 10 * kPacketBytes;

  void begin_flight(const Path& path, Instant at);

  std::uint64_t window_bytes_ = kFirstWindowBytes;
  std::uint64_t used_bytes_ = 0;  // of this flight
  Instant flight_ends_{};
  Instant free_at_{};
  Instant window_checked_{};
};

}  // namespace anchor::sim
