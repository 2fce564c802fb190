#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/chaos/lease_holder.h"
#include "tests/chaos/lock_holder.h"
#include "tests/relay/host.h"

namespace anchor::chaos {

struct HoldersOptions {
  std::size_t lease_holders = 8;
  std::size_t lock_holders = 10;
  std::uint32_t locks = 2;  // of each API
  std::uint64_t seed = 1;
};

// Clients on a host of their own that take leases and locks, each through any server.
class Holders {
 public:
  Holders(const HoldersOptions& options, const relay::Host& host,
          std::vector<cluster::Endpoint> servers);
  ~Holders() { stop(); }
  Holders(const Holders&) = delete;
  Holders& operator=(const Holders&) = delete;

  void stop();
  // Checks that all leases end, with their keys, when no client keeps them alive, and that each
  // lock can then be acquired. Returns what is wrong. Requires: stopped, and nothing is broken.
  std::vector<std::string> see_all_end();
  // Requires: stopped.
  const std::vector<Holding>& holdings() const { return holdings_; }
  const std::vector<ReportedRevision>& revisions() const { return revisions_; }
  // Violations that the clients noticed themselves. Others are found in the holdings.
  const std::vector<std::string>& violations() const { return violations_; }
  const LeaseCounts& lease_counts(Api api) const { return lease_counts_[api]; }
  const LockCounts& lock_counts(Api api) const { return lock_counts_[api]; }

 private:
  HolderCalls& add_calls(Api api);
  template <typename Holder>
  void start(Holder& holder);

  const HoldersOptions options_;
  const relay::Host& host_;
  const std::vector<cluster::Endpoint> servers_;
  std::atomic<bool> stopping_ = false;
  ByApi<LeaseCounts> lease_counts_;
  ByApi<LockCounts> lock_counts_;
  std::vector<std::unique_ptr<HolderCalls>> calls_;
  std::vector<std::unique_ptr<LeaseHolder>> lease_holders_;
  std::vector<std::unique_ptr<LockHolder>> lock_holders_;
  std::vector<std::thread> threads_;
  std::vector<Holding> holdings_;
  std::vector<ReportedRevision> revisions_;
  std::vector<std::string> violations_;
};

}  // namespace anchor::chaos
