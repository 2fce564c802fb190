#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <queue>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <tuple>
#include <vector>

#include "tests/relay/host.h"
#include "tests/cluster/harness/eventually.h"

namespace anchor::chaos {

using Clock = std::chrono::steady_clock;

// The faults of packets that go from one host to another.
struct Link {
  bool cut = false;
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;
  // Each packet is delayed by a random time up to this, so that packets overtake one another.
  Duration delay_most{};
};

// A link's lasting speed. Packets that would queue for more than 100 ms are dropped.
struct Speed {
  Duration delay{};
  std::uint64_t megabits_per_second = 0;  // zero: neither a limit nor a delay
  // When the link has sent the packets in its queue.
  Clock::time_point free_at{};
};

struct WireCounts {
  std::uint64_t carried = 0;
  std::uint64_t cut = 0;
  std::uint64_t lost = 0;
  std::uint64_t duplicated = 0;
  std::uint64_t delayed = 0;
};

// The network between hosts: a thread that carries IPv4 packets, with the faults that are set for
// each link.
class Wire {
 public:
  Wire(std::size_t hosts, std::uint64_t seed);
  ~Wire();
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;

  std::size_t size() const { return hosts_.size(); }
  const Host& host(std::size_t number) const { return *hosts_[number]; }
  Link link(std::size_t from, std::size_t to) const;
  void set_link(std::size_t from, std::size_t to, const Link& link);
  void set_speed(std::size_t from, std::size_t to, const Speed& speed);
  WireCounts counts() const;

 private:
  struct Late {
    Clock::time_point due;
    std::uint64_t ordinal;
    std::size_t to;
    std::string packet;

    friend bool operator<(const Late& a, const Late& b) {
      return std::tie(a.due, a.ordinal) > std::tie(b.due, b.ordinal);
    }
  };

  void run();
  void take_from(std::size_t host);
  void carry(std::size_t from, std::string_view packet);
  void deliver_due();
  bool chance(std::uint32_t ppm) { return random_() % 1'000'000 < ppm; }

  std::vector<std::unique_ptr<Host>> hosts_;
  std::mt19937_64 random_;
  std::priority_queue<Late> late_;
  std::uint64_t last_ordinal_ = 0;

  mutable std::mutex mutex_;  // protects the members below
  std::vector<std::vector<Link>> links_;
  std::vector<std::vector<Speed>> speeds_;
  WireCounts counts_;

  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace anchor::chaos
