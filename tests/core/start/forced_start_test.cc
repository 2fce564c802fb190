#include "core/start/forced_start.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "core/raft/types/successor.h"

namespace anchor::start::forced_start_test {
namespace {

// The first start of a copy, with a new id, at the address of the member a.
class FirstStartOfCopy : public testing::Test {
 protected:
  FirstStartOfCopy() { asked_ = start_.begin_round(); }

  const MemberStanding old_{
      raft::ClusterId(7),
      raft::founding_configuration({{.id = raft::ServerId("a"), .address = "a:1"},
                                    {.id = raft::ServerId("b"), .address = "b:1"},
                                    {.id = raft::ServerId("c"), .address = "c:1"}})};
  ForcedStart start_{
      old_, {.self = {raft::ServerId("new"), "a:1", "a:2"}, .peers = {"all:1"}}, Instant(1s)};
  std::set<std::string> asked_;
};

TEST_F(FirstStartOfCopy, IsPermittedByEmptyAndSilentMembers) {
  EXPECT_EQ(asked_, (std::set<std::string>{"b:1", "c:1"}));
  EXPECT_FALSE(start_.take("b:1", OtherStanding::kEmpty));
  EXPECT_TRUE(start_.may_act(Instant()));
}

TEST_F(FirstStartOfCopy, IsRefusedBesideLeaderOrQuorum) {
  MemberStanding led = old_;
  led.leader = raft::ServerId("c");
  EXPECT_TRUE(start_.take("b:1", led).value_or("").contains("'anchorctl member remove a'"));
  EXPECT_TRUE(start_.take("b:1", old_).value_or("").contains("forms a quorum with b"));
}

TEST_F(FirstStartOfCopy, IsRefusedBesideServerThatIsTooOldToSayMore) {
  EXPECT_TRUE(start_.take("b:1", OtherStanding::kTooOld).value_or("").contains("Stop it first"));
}

TEST_F(FirstStartOfCopy, IsRefusedBesideAnotherSuccessor) {
  EXPECT_TRUE(start_.take("b:1", MemberStanding{recovered_id(old_.cluster_id, 1)}));
  EXPECT_TRUE(start_.take("b:1", MemberStanding{successor_id(old_.cluster_id, 1)}));
  EXPECT_TRUE(start_.take("b:1", OtherStanding::kForcing));
}

}  // namespace
}  // namespace anchor::start::forced_start_test
