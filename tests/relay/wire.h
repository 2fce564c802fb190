#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <queue>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <tuple>
#include <vector>

#include "core/base/time.h"
#include "tests/relay/host.h"

namespace anchor::relay {

using Clock = std::chrono::steady_clock;

// The faults of packets that go from one host to another.
struct Link {
  bool cut = false;
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;
  // Each packet is delayed by a random time up to this, so that packets overtake one another.
  Duration delay_most{};
  // Larger packets are dropped without notice. Zero: no limit.
  std::size_t mtu = 0;
};

// A link's lasting speed.
struct Speed {
  Duration delay{};
  std::uint64_t megabits_per_second = 0;  // zero: no limit
  // Packets that would wait longer for the link are dropped.
  Duration queue = 100ms;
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
  // Includes the headers of IP and TCP.
  std::uint64_t bytes_delivered_to(std::size_t host) const { return delivered_.at(host); }

 private:
  // One direction between two hosts.
  struct Path {
    Link link;
    Speed speed;
    // When the link has sent the packets in its queue.
    Clock::time_point free_at;

    // Returns when the packet arrives; nullopt if the queue is full.
    std::optional<Clock::time_point> enqueue(std::size_t bytes, Clock::time_point now);
  };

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
  void deliver(std::size_t to, std::string_view packet);
  void deliver_due();
  bool chance(std::uint32_t ppm) { return random_() % 1'000'000 < ppm; }

  std::vector<std::unique_ptr<Host>> hosts_;
  std::mt19937_64 random_;
  std::priority_queue<Late> late_;
  std::uint64_t last_ordinal_ = 0;
  std::vector<std::atomic<std::uint64_t>> delivered_;

  mutable std::mutex mutex_;  // protects the members below
  std::vector<std::vector<Path>> paths_;
  WireCounts counts_;

  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace anchor::relay
