#include "sim/actors/steady_run.h"

#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "core/kv/types/limits.h"

namespace anchor::sim {
namespace {

class SteadyRun {
 public:
  SteadyRun(Driver& driver, Choices& choices) : driver_(driver), choices_(choices) {}

  void run() {
    const bool prefers = draw(8) == 0;
    if (prefers) {
      const Server preferred{draw(driver_.size())};
      driver_.perform(Configure{.server = preferred, .leader_priority = 1});
      driver_.perform(Crash{.server = preferred, .down = up_to(2s)});
    }
    write_small_values();
    const auto has_leader = [&] { return driver_.world().leader().has_value(); };
    driver_.run_until(Instant(SteadyChecks::kSettling + 1s), has_leader);
    wait(5s);
    if (!prefers && choices_.below(5, Stream::kBlockages) == 0) return block_leader();
    if (draw(2) == 0) write_large_values(1 + draw(4));
    if (!prefers || draw(2) == 0) change();
    wait(SteadyChecks::kSettling);
    if (draw(4) == 0) write_large_values(2);
    wait(5s);
  }

 private:
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kFault); }
  Duration up_to(Duration longest) {
    return std::chrono::floor<std::chrono::milliseconds>(
        choices_.between(1ms, longest, Stream::kFaultTime));
  }
  void wait(Duration time) { driver_.run_until(driver_.now() + time); }

  void put(const std::string& key, std::size_t value_bytes) {
    std::string value = std::to_string(++puts_);
    value.resize(value_bytes, '.');
    const kv::Put put{key, Bytes::copy_of(value), {}};
    driver_.perform(Request{.server = {draw(driver_.size())}, .body = kv::Command(put)});
  }

  void write_small_values() {
    put("k", 8);
    driver_.after(up_to(2s), [this] { write_small_values(); });
  }

  void write_large_values(std::uint64_t count) {
    const Duration longest_pause = draw(2) == 0 ? 1ms : 3000ms;
    for (; count > 0; --count) {
      put("large" + std::to_string(puts_), kv::kValueBytes >> draw(2));
      wait(up_to(longest_pause));
    }
    wait(4s);
  }

  // The leader's paths drop large packets in one direction or in both, while clients write values
  // that need several packets.
  void block_leader() {
    constexpr std::uint64_t kPacketBytes = 1400;
    const auto leader = driver_.world().leader();
    if (!leader) return;
    Cut cut{.first = Servers::of(*leader),
            .second = {((1U << driver_.size()) - 1) & ~Servers::of(*leader).bits},
            .one_way = draw(3) != 0,
            .above_bytes = kPacketBytes};
    if (draw(2) == 0) std::swap(cut.first, cut.second);
    driver_.perform(cut);
    for (const Instant end = driver_.now() + SteadyChecks::kSettling + 10s; driver_.now() < end;) {
      put("k", 2 * kPacketBytes);
      wait(up_to(200ms));
    }
  }

  void change() {
    const Server leader{Server::kLeader};
    switch (draw(6)) {
      case 0:
        slow_down_disks();
        wait(10s);
        [[fallthrough]];
      case 1:
        driver_.perform(Crash{.server = leader, .power_lost = draw(2) == 0});
        return;
      case 2:
        driver_.perform(Starve{leader});
        return;
      case 3:
        driver_.perform(SetLink{Servers::of(leader.number), Servers::of(Servers::kOthers),
                                SteadyLimits::kRoundTrip - up_to(100ms)});
        return;
      default:
        return send_snapshot();
    }
  }

  // A single slow disk matters only after the leader has failed.
  void slow_down_disks() {
    const Duration sync = up_to(SteadyLimits::kSync);
    const auto follower = driver_.world().number_of({Server::kFollower});
    const bool is_single = draw(3) == 0 && follower;
    driver_.perform(SetSyncs{is_single ? Servers::of(*follower) : Servers::all(), sync});
  }

  // A follower is down for longer than the leader keeps its log, and pauses while it catches up.
  void send_snapshot() {
    const auto number = driver_.world().number_of({Server::kFollower});
    if (!number) return;
    const Server follower{*number};
    driver_.perform(Crash{follower});
    write_large_values(4);
    write_large_values(3);
    driver_.perform(Restart{follower});
    for (std::uint64_t pauses = draw(3); pauses > 0; --pauses) {
      wait(up_to(3s));
      const Duration length = up_to(std::array{600ms, 5000ms, 30'000ms}.at(draw(3)));
      driver_.perform(Pause{follower, length});
      wait(length);
    }
  }

  Driver& driver_;
  Choices& choices_;
  std::uint64_t puts_ = 0;
};

}  // namespace

void run_steadily(Driver& driver, Choices& choices) {
  SteadyRun(driver, choices).run();
}

}  // namespace anchor::sim
