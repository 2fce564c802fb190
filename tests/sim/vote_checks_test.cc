#include "sim/checks/vote_checks.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/sim/stage.h"

namespace anchor::sim::vote_checks_test {
namespace {

raft::LogPosition at(std::uint64_t index, std::uint64_t term) {
  return {raft::Index(index), raft::Term(term)};
}

// Returns the violation found when a server in term 2 refuses this request for a vote, `later_`
// after it last heard its leader.
class RefusalTest : public testing::Test {
 protected:
  std::string refuses(raft::RequestVote request, std::uint64_t answered_term = 3) {
    Node node(0, DriftingClock(0s, 0));
    node.replica.emplace(follower(2, with(founded(), 2)));
    node.replica->step(later_, {});
    const raft::Peer self{id_of(0), raft::Incarnation(0)};
    const raft::Peer candidate{candidate_, raft::Incarnation(0)};
    const Input input = PeerMessage{{.from = candidate,
                                     .from_boot = raft::Boot(1),
                                     .to = self,
                                     .term = request.campaign_term,
                                     .body = request}};
    Output output;
    output.messages.push_back({.from = self,
                               .from_boot = raft::Boot(1),
                               .to = candidate,
                               .term = raft::Term(2),
                               .body = raft::VoteReply{.campaign_term = raft::Term(answered_term),
                                                       .pre_vote = request.pre_vote,
                                                       .granted = false}});
    Excuses excuses;
    return violated_by([&] { check_refusals(node, {&input, 1}, output, excuses); });
  }

  // The server's promise to its leader has just ended, but its election timeout has not.
  Instant later_ = Instant(300ms);
  raft::ServerId candidate_ = id_of(1);  // the leader of term 2
};

const raft::RequestVote kPreVote{
    .campaign_term = raft::Term(3), .pre_vote = true, .transfer = false, .last = at(2, 2)};

TEST_F(RefusalTest, IsUnjustifiedForEligibleCandidate) {
  EXPECT_EQ(refuses(kPreVote), "refuses-vote-for-a-reason");
}

TEST_F(RefusalTest, IsJustifiedByOlderLog) {
  raft::RequestVote request = kPreVote;
  request.last = at(1, 1);
  EXPECT_EQ(refuses(request), "none");
}

TEST_F(RefusalTest, IsJustifiedByLiveLeader) {
  later_ = Instant(299ms);
  candidate_ = id_of(2);
  EXPECT_EQ(refuses(kPreVote), "none");
}

// A leader that asks for votes no longer leads.
TEST_F(RefusalTest, IsUnjustifiedIfCandidateWasThatLeader) {
  later_ = Instant(299ms);
  EXPECT_EQ(refuses(kPreVote), "refuses-vote-for-a-reason");
}

TEST_F(RefusalTest, IsJustifiedByOldTerm) {
  raft::RequestVote request = kPreVote;
  request.campaign_term = raft::Term(2);
  EXPECT_EQ(refuses(request, 2), "none");
}

TEST_F(RefusalTest, IsUnjustifiedWithoutMatchingRequest) {
  EXPECT_EQ(refuses(kPreVote, 4), "refuses-vote-for-a-reason");
}

}  // namespace
}  // namespace anchor::sim::vote_checks_test
