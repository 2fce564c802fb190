#include "sim/actors/placement_run.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace anchor::sim {
namespace {

constexpr std::uint64_t kMtuBytes = 1400;
// Longer than a leader takes to hand over to a better voter.
constexpr Duration kTimeForMove = 28s;

class PlacementRun {
 public:
  PlacementRun(Driver& driver, Choices& choices) : driver_(driver), choices_(choices) {}

  void run() {
    const bool blocks = draw(4) != 0;
    if (!blocks) prefer(draw(driver_.size()));
    write();
    // A path counts as blocked only if pings have crossed it for some seconds.
    driver_.run_until(Instant(2s + up_to(2s)));
    const auto leader = driver_.world().leader();
    if (!leader) return;
    leader_ = *leader;
    if (blocks) return draw(6) == 0 ? slow_down_all_disks() : block_paths();
    displace_leader();
    await_successor(kTimeForMove);
    driver_.run_until(driver_.now() + kTimeForMove);
  }

 private:
  std::uint64_t draw(std::uint64_t bound) { return choices_.below(bound, Stream::kFault); }
  Duration up_to(Duration longest) {
    return std::chrono::floor<std::chrono::milliseconds>(
        choices_.between(1ms, longest, Stream::kFaultTime));
  }
  std::size_t follower(std::size_t number) const { return (leader_ + 1 + number) % driver_.size(); }

  // The server gets a priority, and a head start in the first election.
  void prefer(std::size_t preferred) {
    driver_.perform(Configure{.server = {preferred}, .leader_priority = 1});
    for (const Node& node : driver_.world().nodes())
      driver_.perform(
          Crash{.server = {node.number}, .down = node.number == preferred ? 0ms : 250ms});
  }

  // The values need several packets.
  void write() {
    std::string value = std::to_string(++puts_);
    value.resize(2 * kMtuBytes, '.');
    const kv::Put put{"k", Bytes::copy_of(value), {}};
    driver_.perform(Request{.server = {puts_ % driver_.size()}, .body = kv::Command(put)});
    driver_.after(up_to(400ms), [this] { write(); });
  }

  void await_successor(Duration longest) {
    driver_.run_until(driver_.now() + longest,
                      [this] { return driver_.world().leader().value_or(leader_) != leader_; });
  }

  // Mostly blocks just enough paths to keep the leader from a quorum, beside a voter that is down.
  void block_paths() {
    const std::size_t down = draw(2);
    if (down == 1) {
      driver_.perform(Crash{.server = {follower(0)}, .power_lost = draw(2) == 0});
      driver_.run_until(driver_.now() + up_to(2s));
    }
    const std::size_t running = driver_.size() - 1 - down;
    const std::size_t enough = driver_.size() - down - driver_.size() / 2;
    const std::size_t paths = draw(4) != 0 ? enough : 1 + draw(running);
    Cut cut{.first = Servers::of(leader_), .one_way = draw(3) != 0, .above_bytes = kMtuBytes};
    for (std::size_t path = 0; path < paths; ++path) cut.second.add(follower(down + path));
    if (draw(2) == 0) std::swap(cut.first, cut.second);
    driver_.perform(cut);
    await_successor(running < raft::majority(driver_.size()) ? 16s : SteadyChecks::kSettling + 5s);
    driver_.run_until(driver_.now() + 1s);
  }

  // No follower is a better leader then.
  void slow_down_all_disks() {
    driver_.perform(SetSyncs{Servers::all(), up_to(SteadyLimits::kSync)});
    driver_.run_until(driver_.now() + 10s);
  }

  // Afterwards, the leader's priority must not bring it back.
  void displace_leader() {
    const Server leader{leader_};
    switch (draw(3)) {
      case 0:
        driver_.perform(Starve{.server = leader, .lasts = kTimeForMove});
        return driver_.run_until(driver_.now() + kTimeForMove);
      case 1:
        driver_.perform(SlowDisk{leader, 5s, 5s});
        return;
      default:
        driver_.perform(Request{
            .body = raft::AdminRequest(raft::TransferLeadership{driver_.node(follower(0)).id})});
    }
  }

  Driver& driver_;
  Choices& choices_;
  std::size_t leader_ = 0;
  std::uint64_t puts_ = 0;
};

}  // namespace

void run_placement(Driver& driver, Choices& choices) {
  PlacementRun(driver, choices).run();
}

}  // namespace anchor::sim
