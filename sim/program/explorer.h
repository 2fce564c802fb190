#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <span>
#include <unordered_set>
#include <vector>

#include "sim/search/branch.h"
#include "sim/search/rarity.h"

namespace anchor::sim {

using WallTime = std::chrono::steady_clock;

// What all processes of a search share.
struct SearchBoard {
  Rarity rarity;
  std::atomic<std::uint64_t> branches;
  std::atomic<bool> stopped;
};

// Runs seeds, and counts their situations. It may also fork the process at rare ones, so that a
// child tries another future while its parent waits. The seed's own run goes on unchanged.
class Explorer final : private Witness {
 public:
  // Maximum number of forks that lead to one branch.
  static constexpr std::size_t kMostForks = 6;

  struct Options {
    bool branches = false;
    WallTime::time_point until;
    // Called for a branch that has violated an invariant or has crashed, perhaps in a child
    // process.
    std::function<void(std::span<const Fork>, const Violation&)> found;
  };
  struct Run {
    SimulationResult result;  // of the seed, without its branches
    double yield = 0;
    double seconds_in_branches = 0;
  };

  // `board` and `yield` must be in shared memory, and only this explorer may use `yield`.
  Explorer(SearchBoard& board, double& yield, Options options)
      : board_(board), yield_(yield), options_(std::move(options)) {}

  Run run(const SimulationOptions& options);

 private:
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void etcd_event(const Node& /*node*/, const EtcdEvent& event) override {
    since_step_ |= facts_of(event);
  }
  bool may_fork() const;
  bool is_rare(double surprise) const;
  // Returns true in the child, and false in the parent when the child has ended.
  bool fork_branch(const Node& node);

  SearchBoard& board_;
  double& yield_;
  const Options options_;
  const WallTime::time_point began_ = WallTime::now();
  // The time of the branches that have ended, and the time at which this process's branch began.
  WallTime::duration in_branches_{};
  WallTime::time_point left_seed_;
  std::uint64_t last_seed_ = 0;  // of a fork

  // Of the current run.
  Driver* driver_ = nullptr;
  std::vector<Fork> forks_;
  std::unordered_set<Facts> seen_;
  Facts since_step_;
};

}  // namespace anchor::sim
