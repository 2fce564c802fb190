#pragma once

#include <array>
#include <map>
#include <optional>
#include <vector>

#include "sim/world/witness.h"

namespace anchor::sim {

// Checks Raft's timers: when a server campaigns, votes, sends heartbeats, commit notices and
// snapshots, and steps down. All times are by the server's own clock, and a server is only asked to
// set its timer right. So these checks hold with every fault.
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
  // What a leader has sent to a follower.
  struct Sent {
    Instant round_at{};
    raft::Round round{};
    raft::Index commit_index{};
    bool awaits_commits = false;  // as the follower has said last
  };
  struct Leading {
    raft::Term term;
    raft::Round round{};
    Instant members_changed{};
    // When the parts of snapshots that were sent so far have used up their time.
    Instant snapshots_paid{};
    std::array<Answers, kMostServers + 1> followers{};
    std::map<raft::Peer, Sent> sent{};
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
    // The processes whose connections are open, and when another one's host has refused one.
    std::map<raft::Peer, raft::ServerStart> connected{};
    std::vector<Instant> refusals{};
  };

  void follow_connections(const Node& node, const std::vector<Input>& inputs);
  // Returns how long the node must keep to the leader that it has heard last. Requires: there is
  // one.
  Duration loyalty_of(const Node& node) const;
  void check_votes(const Node& node, const std::vector<Input>& inputs, const Output& output) const;
  void hear_leader(const Node& node, const std::vector<Input>& inputs, const Output& output);
  void check_campaign(const Node& node, const Output& output) const;
  void check_candidate(const Node& node, const std::vector<Input>& inputs, const Output& output);
  static void check_snapshot_rate(const Node& node, const Output& output, Leading& leading);
  static void hear_followers(const Node& node, const std::vector<Input>& inputs, Leading& leading);
  static void note_appends(const Node& node, const Output& output, Leading& leading);
  static void check_heartbeats(const Node& node, Leading& leading);
  static void check_quorum_is_heard(const Node& node, const Leading& leading);
  static void check_stepping_down(const Node& node, const Leading& leading);

  std::array<Timers, kMostServers> timers_;
  Duration timeout_before_{};  // of the node that steps
};

}  // namespace anchor::sim
