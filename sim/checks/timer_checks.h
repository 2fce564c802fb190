#pragma once

#include <array>
#include <optional>
#include <vector>

#include "sim/world/witness.h"

namespace anchor::sim {

// Checks Raft's timers: when a server campaigns, sends heartbeats and steps down. All times are by
// the server's own clock, and a server is only asked to set its timer right. So these checks hold
// with every fault.
class TimerChecks final : public Witness {
 public:
  void booted(const Node& node, const codec::StableState& /*stored*/) override {
    if (!node.is_copy) timers_[node.number] = {};
  }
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
    std::array<Answers, kMostServers + 1> followers{};
  };
  struct Timers {
    std::optional<Following> following{};
    std::optional<Leading> leading{};
  };

  void hear_leader(const Node& node, const std::vector<Input>& inputs, const Output& output);
  void check_campaign(const Node& node, const Output& output) const;
  static void hear_followers(const Node& node, const std::vector<Input>& inputs, Leading& leading);
  static void check_heartbeats(const Node& node, const Output& output, Leading& leading);
  static void check_quorum_is_heard(const Node& node, const Leading& leading);
  static void check_stepping_down(const Node& node, const Leading& leading);

  std::array<Timers, kMostServers> timers_;
  Duration timeout_before_{};  // of the node that steps
};

}  // namespace anchor::sim
