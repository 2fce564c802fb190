#pragma once

#include <array>
#include <set>
#include <span>
#include <vector>

#include "core/replica/replica.h"
#include "sim/checks/excuses.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Checks that a node that refuses a vote or a pre-vote has one of the valid reasons (dissertation
// 3.4, 3.6.1, 4.2.3 and 9.6). Any other refusal could leave a cluster without a leader.
void check_refusals(const Node& voter, std::span<const Input> inputs, const Output& output,
                    Excuses& excuses);

// Checks who may campaign, win and go on leading. The harm from a mistake in these rules needs
// several more faults, and so would be rare.
class ElectionChecks final : public Witness {
 public:
  void booted(const Node& node, const codec::StableState& stored) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void passed(const Passage& passage) override;

 private:
  // The votes that a node has received in one term.
  struct Ballots {
    raft::Term term{};
    std::set<raft::Peer> voters{};
  };

  void hear(const Node& node, const raft::Message& message);
  void check_winner(const Node& node) const;

  std::array<Ballots, kMostServers> ballots_;
};

}  // namespace anchor::sim
