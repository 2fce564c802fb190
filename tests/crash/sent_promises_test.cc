#include "tests/crash/sent_promises.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace anchor::crash::sent_promises_test {
namespace {

using raft::Index;
using raft::Term;

// The first server follows, and the second leads.
class CrashPromises : public testing::Test {
 protected:
  void send(std::size_t from, std::uint64_t term, raft::MessageBody body) {
    const auto peer = [](std::size_t server) {
      return raft::Peer{raft::ServerId(kServers[server]), {}};
    };
    promises_.add(
        {0, from, raft::Message{peer(from), {}, peer(1 - from), Term(term), std::move(body)}});
  }
  // The leader of `term` sends entries of that term.
  void append(std::uint64_t term, std::uint64_t first, std::uint64_t last) {
    raft::AppendEntries append;
    append.previous = {Index(first - 1), Term(first == 1 ? 0 : 1)};
    for (std::uint64_t index = first; index <= last; ++index)
      append.entries.push_back({Index(index), Term(term), raft::NoOp()});
    send(1, term, append);
  }
  void acknowledge(std::uint64_t term, std::uint64_t index) {
    send(0, term, raft::AppendAccepted{.match_index = Index(index), .round = {}});
  }

  bool accepts_log(std::uint64_t base, const std::vector<std::uint64_t>& terms) const {
    const StoredVote late{.term = 9};
    const RecoveredImage image{
        .is_member = true, .recovered = late, .copy = late, .base = base, .terms = terms};
    return promises_.check(0, image).has_value();
  }
  bool accepts_votes(const StoredVote& recovered, const StoredVote& copy) const {
    return promises_.check(0, {.is_member = true, .recovered = recovered, .copy = copy})
        .has_value();
  }

  Promises promises_;
};

TEST_F(CrashPromises, VoteMustBeInBothCopiesUntilLaterTerm) {
  send(0, 2, raft::VoteReply{.campaign_term = Term(2), .granted = true});
  const StoredVote voted{.term = 2, .vote = "n2"};
  EXPECT_TRUE(accepts_votes(voted, voted));
  EXPECT_TRUE(accepts_votes({.term = 3}, voted));
  EXPECT_FALSE(accepts_votes({.term = 2}, voted));
  EXPECT_FALSE(accepts_votes(voted, {.term = 2, .vote = "n3"}));
  EXPECT_FALSE(accepts_votes({.term = 1}, voted));
  EXPECT_FALSE(promises_.check(0, RecoveredImage()));
}

TEST_F(CrashPromises, AcknowledgedEntryMustBeInLogOrSnapshot) {
  append(1, 1, 3);
  acknowledge(1, 2);
  EXPECT_TRUE(accepts_log(0, {0, 1, 1}));
  EXPECT_TRUE(accepts_log(3, {1}));
  EXPECT_FALSE(accepts_log(0, {0, 1}));
  EXPECT_FALSE(accepts_log(0, {0, 1, 2}));
}

TEST_F(CrashPromises, LaterLeaderReleasesOnlyEntriesThatItReplaces) {
  append(1, 1, 4);
  acknowledge(1, 4);
  append(2, 5, 5);
  EXPECT_FALSE(accepts_log(0, {0, 1, 1, 1}));
  append(3, 3, 3);
  EXPECT_TRUE(accepts_log(0, {0, 1, 1}));
  EXPECT_TRUE(accepts_log(0, {0, 1, 1, 3}));
  EXPECT_FALSE(accepts_log(0, {0, 1}));
}

}  // namespace
}  // namespace anchor::crash::sent_promises_test
