#include "core/raft/inspect/no_leader.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "tests/core/raft/members.h"

namespace anchor::raft::no_leader_test {
namespace {

// Gives s1 the address db1:9001, and so on.
Configuration with_addresses(Configuration configuration) {
  for (Member& member : configuration.members) {
    member.address = "db" + member.id.name().substr(1) + ":9001";
  }
  return configuration;
}

Configuration voters(int count) {
  return with_addresses(configuration_of(count));
}

// Returns the explanation of s1 after two campaigns in which some voters grant their pre-votes,
// some refuse them, and the others do not answer.
NoLeader explain(const Configuration& configuration, std::initializer_list<int> granting,
                 std::initializer_list<int> refusing = {}) {
  Server server(Start{.configuration = configuration});
  for (int campaign = 0; campaign < 2; ++campaign) {
    server.wait_for_deadline();
    const Term term = server.term().next();
    for (const auto& [voters, granted] : {std::pair(granting, true), std::pair(refusing, false)}) {
      for (const int voter : voters) {
        server.hear(voter, server.term(),
                    VoteReply{.campaign_term = term, .pre_vote = true, .granted = granted});
      }
    }
  }
  return explain_no_leader(server.raft());
}

TEST(NoLeader, NamesVotersThatDoNotAnswer) {
  const NoLeader why = explain(voters(3), {});
  EXPECT_EQ(why.reason,
            "1 of 3 voters answers; no answer from s2 (db2:9001), s3 (db3:9001); 1 more is needed");
  EXPECT_EQ(why.missing, ids_of({2, 3}));
  EXPECT_EQ(explain(voters(5), {4}).reason,
            "2 of 5 voters answer; no answer from s2 (db2:9001), s3 (db3:9001), s5 (db5:9001); 1 "
            "more is needed");
}

TEST(NoLeader, DistinguishesRefusingFromSilentVoters) {
  const NoLeader why = explain(voters(3), {}, {2});
  EXPECT_EQ(why.reason,
            "2 of 3 voters answer; no answer from s3 (db3:9001); no vote from s2 (db2:9001), whose "
            "log is newer or who still hears a leader; 1 more is needed");
  EXPECT_EQ(why.missing, ids_of({2, 3}));
}

TEST(NoLeader, ForgetsAnswersOfVotersThatHaveGoneSilent) {
  Server server(Start{.configuration = voters(3)});
  server.wait_for_deadline();
  const VoteReply refusal{.campaign_term = server.term().next(), .pre_vote = true};
  server.hear(2, server.term(), refusal);
  EXPECT_TRUE(explain_no_leader(server.raft()).reason.starts_with("2 of 3 voters answer;"));
  for (int campaign = 0; campaign < 5; ++campaign) server.wait_for_deadline();
  EXPECT_TRUE(explain_no_leader(server.raft()).reason.starts_with("1 of 3 voters answers;"));
}

TEST(NoLeader, SaysWhichMajorityOfJointConfigurationIsMissing) {
  // The voters change from s1, s2, s3 to s1, s4, s5.
  const Configuration configuration = with_addresses(members_of({1, 4, 5}, {1, 2, 3}));
  const std::string both =
      "while members change, a majority of the new and one of the old voters are needed: ";
  const std::string new_ones =
      "1 of 3 new voters answers; no answer from s4 (db4:9001), s5 (db5:9001); 1 more is needed";
  const std::string old_ones =
      "1 of 3 old voters answers; no answer from s2 (db2:9001), s3 (db3:9001); 1 more is needed";
  EXPECT_EQ(explain(configuration, {2}).reason, both + new_ones);
  EXPECT_EQ(explain(configuration, {4}).reason, both + old_ones);
  EXPECT_EQ(explain(configuration, {}).reason, both + new_ones + "; " + old_ones);
  EXPECT_EQ(explain(configuration, {}).missing, ids_of({2, 3, 4, 5}));
}

TEST(NoLeader, NamesVotersOnLearner) {
  EXPECT_EQ(explain(with_addresses(members_of({2, 3}, {}, {1})), {}).reason,
            "this server is not a voter and hears no leader; the voters are s2 (db2:9001), s3 "
            "(db3:9001)");
}

TEST(NoLeader, SaysThatServerWasRemoved) {
  Server server(Start{.configuration = voters(3)});
  server.hear(2, server.term(), NotMember{Index(7)});
  EXPECT_EQ(explain_no_leader(server.raft()).reason, "this server was removed from the cluster");
}

// The only vote that is missing is the server's own, which is not durable yet.
TEST(NoLeader, NamesDiskOfSoleVoter) {
  Server server(Start{.configuration = voters(1)});
  ASSERT_FALSE(server.writes().empty());
  EXPECT_EQ(explain_no_leader(server.raft()).reason,
            "this server cannot vote until its disk has finished a write");
}

}  // namespace
}  // namespace anchor::raft::no_leader_test
