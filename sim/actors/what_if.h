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
  // The longest time from a server's restart until it has applied what was committed before.
  // Nullopt if one had not at the end.
  std::optional<Duration> catch_up{};
  // The bytes of snapshots that were sent, in percent of the largest one.
  std::uint64_t snapshot_percent = 0;
  bool any_fault = false;
  bool early_fault = false;  // a fault came before the first acknowledged write
};

// Measures what clients notice of the faults that another actor performs. The clients begin a write
// in every interval until `end`, at each server in turn, and do not repeat it.
class Prober final : private Witness {
 public:
  static constexpr Duration kTimeout = 5s;

  struct Load {
    Duration interval = 50ms;
    std::uint64_t value_bytes = 8;
    // This much data is written after the first acknowledged write, over links without a limit.
    std::uint64_t data_bytes = 0;
  };

  // Call before the world starts.
  Prober(Driver& driver, Load load, Instant end);
  // Runs the world until the end, and until no client waits.
  Trial finish();

 private:
  struct Write {
    Instant began;
    // A probe only measures the failover.
    bool counts = false;
    bool sent = false;
  };

  struct CatchUp {
    Instant began;
    raft::Index target;
  };

  void performing(const Action& action, RequestId first) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void sending(const Node& node, const raft::Message& message) override;
  bool lacks_power(std::size_t server) const;

  void write_data();
  void write_later();
  void probe();
  void begin(bool counts, std::size_t& next_server);
  // Returns false if the server refuses the connection.
  bool send(std::uint64_t number, std::size_t server);
  void acknowledged(Instant began);
  // Ends the write's wait, if it still waits. `outcome` is null if there is no answer.
  void settle(std::uint64_t number, const Outcome* outcome);

  Driver& driver_;
  Load load_;
  Instant end_;
  Trial trial_;
  std::map<std::uint64_t, Write> waiting_;
  std::set<std::size_t> power_lost_;
  std::vector<Instant> faults_;  // after which no write was acknowledged yet
  bool probing_ = false;
  std::vector<Duration> latencies_;
  std::optional<std::uint64_t> elections_before_;  // the first acknowledged write
  Duration longest_failover_{};
  bool writes_data_ = false;
  std::uint64_t data_writes_ = 0;               // that are not answered yet
  std::map<std::size_t, CatchUp> catching_up_;  // by server
  Duration longest_catch_up_{};
  std::uint64_t snapshot_bytes_sent_ = 0;
  std::uint64_t largest_snapshot_bytes_ = 1;
  std::uint64_t begun_ = 0;
  std::size_t next_for_client_ = 0;
  std::size_t next_for_probe_ = 0;
};

}  // namespace anchor::sim
