#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/actors/driver.h"

namespace anchor::sim {

// What clients have noticed in one run. Everything counts from the first acknowledged write.
struct Trial {
  static constexpr Duration kSlow = 250ms;

  // The longest time from a fault to the first acknowledgement of a write that began after it.
  // Nullopt if there was none before the end.
  std::optional<Duration> failover{};
  std::optional<Duration> usual_latency{};  // the median of the acknowledged writes
  std::optional<Duration> longest_wait{};   // for any answer, or until the client gave up
  std::uint64_t writes = 0;
  std::uint64_t slow = 0;  // writes that waited longer than kSlow
  std::uint64_t refused = 0;
  std::uint64_t unknown = 0;
  std::uint64_t elections = 0;
  bool early_fault = false;  // a fault came before the first acknowledged write
};

// Measures what clients notice of the faults that another actor performs. The clients begin a write
// every `interval` until `end`, at each server in turn, and do not repeat it.
class Prober final : private Witness {
 public:
  static constexpr Duration kTimeout = 5s;

  // Call before the world starts.
  Prober(Driver& driver, Duration interval, Instant end);
  // Runs the world until the end, and until no client waits.
  Trial finish();

 private:
  struct Write {
    Instant began;
    // A probe only measures the failover.
    bool counts = false;
    bool sent = false;
  };

  void performing(const Action& action, RequestId first) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  bool lacks_power(std::size_t server) const;

  void write_later();
  void probe();
  void begin(bool counts, std::size_t& next_server);
  // Returns false if the server refuses the connection.
  bool send(std::uint64_t number, std::size_t server);
  void acknowledged(Instant began);
  // Ends the write's wait, if it still waits. `outcome` is null if there is no answer.
  void settle(std::uint64_t number, const Outcome* outcome);

  Driver& driver_;
  Duration interval_;
  Instant end_;
  Trial trial_;
  std::map<std::uint64_t, Write> waiting_;
  std::set<std::size_t> power_lost_;
  std::vector<Instant> faults_;  // after which no write was acknowledged yet
  bool probing_ = false;
  std::vector<Duration> latencies_;
  std::optional<std::uint64_t> elections_before_;  // the first acknowledged write
  Duration longest_failover_{};
  std::uint64_t begun_ = 0;
  std::size_t next_for_client_ = 0;
  std::size_t next_for_probe_ = 0;
};

}  // namespace anchor::sim
