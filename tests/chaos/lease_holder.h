#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/chaos/holder_calls.h"

namespace anchor::chaos {

struct LeaseCounts {
  std::atomic<std::uint64_t> granted = 0;
  std::atomic<std::uint64_t> granted_with_key = 0;  // leases granted by a put with ?ttl=
  std::atomic<std::uint64_t> kept_alive = 0;
  std::atomic<std::uint64_t> reads = 0;  // while the lease was certainly alive
  std::atomic<std::uint64_t> revoked = 0;
  std::atomic<std::uint64_t> left = 0;   // to end by themselves
  std::atomic<std::uint64_t> ended = 0;  // of these, as far as was checked
  std::atomic<std::uint64_t> not_served = 0;
};

// A client that takes a lease, attaches a key to it, and checks that the key exists as long as it
// should, and no longer.
class LeaseHolder {
 public:
  // All keys begin with this.
  static constexpr std::string_view kPrefix = "held/";

  // `calls` and `counts` must outlive the holder.
  LeaseHolder(std::uint32_t number, HolderCalls& calls, LeaseCounts& counts)
      : number_(number), calls_(calls), counts_(counts) {}

  // Takes one lease and uses it until the client revokes it or leaves it to end.
  void live(const std::atomic<bool>& stopping);

  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct Lease {
    std::string key{};
    std::string value{};
    Duration ttl{};
    std::uint64_t id = 0;
    TimePoint sure_until{};
    // Whether the key was certainly put with the lease.
    bool put = false;
    // Whether the lease is known to have ended.
    bool gone = false;
  };

  Duration any_patience();
  bool grant(Lease& lease);
  void put(Lease& lease);
  void look_at(Lease& lease);
  void keep_alive(Lease& lease);
  void revoke(Lease& lease);
  void wait_for_end(Lease& lease, const std::atomic<bool>& stopping);
  void report(const std::string& what, const Told& told, const Lease& lease);

  std::uint32_t number_;
  HolderCalls& calls_;
  LeaseCounts& counts_;
  std::uint64_t last_key_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace anchor::chaos
