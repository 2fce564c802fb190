#pragma once

#include <array>
#include <optional>
#include <vector>

#include "sim/world/witness.h"

namespace anchor::sim {

// Checks Raft's timers: when a server campaigns, sends heartbeats and snapshots, and steps down.
// All times are by the server's own clock, and a server is only asked to set its timer right. So
// these checks hold with every fault.
class TimerChecks final : public Witness {
 public:
  void booted(const Node& node, const codec::StableState& stored) override;
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  struct Following {
    Instant heard;
    Instant gives_up;  // at the latest
  };
  struct Answers {
    raft::Boot boot{};
    // The last answer that certainly counts, and the last one that may count.
    std::optional<Instant> counted{};
    Instant seen{};
  };
  struct Leading {
    raft::Term term;
    raft::Round round{};
    Instant round_began{};
    Instant members_changed{};
    // When the parts of snapshots that were sent so far have used up their time.
    Instant snapshots_paid{};
    std::array<Answers, kMostServers + 1> followers{};
  };
  struct Elections {
    // The last term whose leader the server has known, or that of its start.
    raft::Term led{};
    // The number of later terms in which a step has ended, and the last of them.
    std::uint64_t entered = 0;
    raft::Term term{};
    raft::Term checked{};
  };
  struct Timers {
    Elections elections{};
    std::optional<Following> following{};
    std::optional<Leading> leading{};
  };

  void hear_leader(const Node& node, const std::vector<Input>& inputs, const Output& output);
  void check_campaign(const Node& node, const Output& output) const;
  void check_candidate(const Node& node, const std::vector<Input>& inputs, const Output& output);
  static void check_snapshot_rate(const Node& node, const Output& output, Leading& leading);
  static void hear_followers(const Node& node, const std::vector<Input>& inputs, Leading& leading);
  static void check_heartbeats(const Node& node, const Output& output, Leading& leading);
  static void check_quorum_is_heard(const Node& node, const Leading& leading);
  static void check_stepping_down(const Node& node, const Leading& leading);

  std::array<Timers, kMostServers> timers_;
  Duration timeout_before_{};  // of the node that steps
};

}  // namespace anchor::sim
