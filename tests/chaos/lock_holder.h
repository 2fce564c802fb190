#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/chaos/holder_calls.h"
#include "tests/chaos/lock_history.h"

namespace anchor::chaos {

struct LockCounts {
  std::atomic<std::uint64_t> acquired = 0;
  std::atomic<std::uint64_t> waits_ended = 0;
  std::atomic<std::uint64_t> not_served = 0;
  std::atomic<std::uint64_t> kept_alive = 0;
  std::atomic<std::uint64_t> released = 0;
  std::atomic<std::uint64_t> left = 0;  // never released: its holder vanished
  std::atomic<std::uint64_t> lost = 0;  // the lease ended before its holder renewed it
};

// A client that competes with others for a few locks. The locks of one API do not exclude those of
// the other, so each API has `locks` of its own.
class LockHolder {
 public:
  // `calls` and `counts` must outlive the holder.
  LockHolder(std::uint32_t number, std::uint32_t locks, HolderCalls& calls, LockCounts& counts)
      : number_(number), locks_(locks), calls_(calls), counts_(counts) {}

  // Requests a lock, holds it for a while, and lets it go.
  void live(const std::atomic<bool>& stopping);

  const std::vector<Holding>& holdings() const { return holdings_; }
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  LockRequest choose();
  void hold(Holding& holding, const LockAnswer& answer, Duration ttl,
            const std::atomic<bool>& stopping);
  bool keep_alive(Holding& holding, std::uint64_t lease, Duration ttl);
  void release(Holding& holding, const std::string& handle);
  void report(const std::string& what, const Told& told, const Holding& holding);

  std::uint32_t number_;
  std::uint32_t locks_;
  HolderCalls& calls_;
  LockCounts& counts_;
  std::vector<Holding> holdings_;
  std::vector<std::string> violations_;
};

}  // namespace anchor::chaos
