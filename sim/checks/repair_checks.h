#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/checks/cluster_checker.h"
#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Checks that a repair takes the help that it gets and loses no acknowledged entry, and that no
// leader relies on the vote of a member that is being repaired. Throws Excused if a leader lacks a
// committed entry that no member gave back in time.
class RepairChecks final : public Witness {
 public:
  RepairChecks(const World& world, const ClusterChecker& checker)
      : world_(world), checker_(checker) {}

  void repairing(const Node& node) override;
  void asked_for_repair(const Node& node, const Node* asked, const repair::Question& question,
                        const repair::Answer* answer) override;
  void took_repair_answer(const Node& node) override;
  void repaired(const Node& node, const repair::Outcome& outcome) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void wiping(const Node& node) override { doubts_.erase(node.number); }
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;

 private:
  // The starts with one incomplete last commit.
  struct Doubt {
    Instant began{};        // the latest one, on the node's clock
    bool has_grace = true;  // false for a damaged commit that no operator has given up
    std::vector<raft::LogPosition> lost{};
    // By node: the end of its log, if it was sound when it answered the latest question.
    std::map<std::size_t, raft::LogPosition> answers{};
    // The last of the lost entries whose holder has answered any of these starts in full, and the
    // same for the answer that is on its way.
    raft::Index given{};
    raft::Index arriving{};
  };

  // An entry that a node may have acknowledged, and has started without.
  struct Dropped {
    raft::LogPosition entry;
    raft::ServerId by;
    raft::Term term;  // of the node
    bool was_given = false;
    std::string elected_without{};  // the first leader of a later term that lacks it
  };

  // What a repair has been told.
  struct Help {
    bool by_leader = false;
    bool fetches = false;  // it has asked for a part of a snapshot
    // The nodes that have offered a snapshot for its current hole.
    std::set<std::size_t> offers{};
    raft::LogPosition tail_end{};  // the latest end that it has found for an incomplete commit
    // For such a commit:
    std::optional<Instant> first_asked{};  // on the node's clock
    bool knows_of_loss = false;  // of a damaged commit, an acknowledged entry or a snapshot
    std::set<raft::ServerId> unheard{};
    std::map<std::size_t, int> silences_after_grace{};  // by node
  };

  void follow_help(const Node& node, const Node* asked, const repair::Question& question,
                   const repair::Answer* answer);
  static void check_keeps_fetched(const Node& node, const Doubt& doubt);
  void follow_grace(const Node& node, const Node& asked, const repair::Answer* answer);
  void check_has_waited(const Node& node, const repair::Doubt::Finding& finding) const;
  void check_gives_up_last(const Node& node) const;
  bool grace_is_over(const Node& node, const Doubt& doubt) const;
  void check_no_holder(const Node& node, const Doubt& doubt, raft::LogPosition lost) const;
  void follow_dropped(const Node& node);
  bool has_heard_of_repair(const Node& leader, const Node& member) const;
  void check_change(const Node& leader) const;

  const World& world_;
  const ClusterChecker& checker_;
  std::map<std::size_t, Doubt> doubts_;  // by node
  std::map<std::size_t, Help> help_;     // by node
  std::vector<Dropped> dropped_;
  // Nodes, each with a member whose question is the last that it has heard of that member.
  std::set<std::pair<std::size_t, raft::ServerId>> asked_;
  // Removals with `force` that may still be carried out.
  std::map<RequestId, raft::ServerId> forced_;
};

}  // namespace anchor::sim
