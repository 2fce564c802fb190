#include "core/discovery/split_watch.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/raft/types/successor.h"

namespace anchor::split_watch_test {
namespace {

using Addresses = std::vector<std::string>;
using Cause = SplitWatch::Yield::Cause;

const raft::ClusterId kOld(7);
const raft::ClusterId kUnrelated(8);
const raft::ServerId kA("a");
const raft::ServerId kB("b");
const raft::ServerId kC("c");

// Returns the answer of a member of the cluster of a, b and c.
MemberStanding old_cluster(std::optional<raft::ServerId> leader) {
  return {kOld,
          raft::founding_configuration({{.id = kA, .address = "a:1"},
                                        {.id = kB, .address = "b:1"},
                                        {.id = kC, .address = "c:1"}}),
          std::move(leader)};
}

class SplitWatchTest : public testing::Test {
 protected:
  std::optional<Cause> yields(const std::string& address, const Standing& standing) {
    const SplitWatch::Finding finding = watch_.replied(own_, address, standing);
    const auto* yield = std::get_if<SplitWatch::Yield>(&finding);
    return yield != nullptr ? std::optional(yield->cause) : std::nullopt;
  }
  // Only b is connected.
  Addresses questions_after(Duration time) {
    now_ += time;
    return watch_.take_questions(own_, now_, [](const raft::ServerId& id) { return id == kB; });
  }
  void become_alone(raft::ClusterId id, bool is_founder) {
    own_ = {.cluster_id = id, .id = kA, .address = "a:1", .is_lone_founder = is_founder};
  }

  SplitWatch watch_;
  SplitWatch::Own own_{kOld, kA, "a:1", {{"b:1", kB}, {"c:1", kC}}};
  Instant now_{};
};

TEST_F(SplitWatchTest, MemberYieldsOnlyToRecoveredSuccessorAtCommittedAddress) {
  const MemberStanding recovered{recovered_id(kOld, 1)};
  const MemberStanding restored{successor_id(kOld, 1)};
  EXPECT_EQ(yields("c:1", recovered), Cause::kClusterWasRecovered);
  EXPECT_TRUE(
      std::holds_alternative<SplitWatch::Successor>(watch_.replied(own_, "x:1", recovered)));
  EXPECT_TRUE(std::holds_alternative<SplitWatch::Successor>(watch_.replied(own_, "c:1", restored)));
  for (const Standing& other :
       {Standing(MemberStanding{recovered_id(kUnrelated, 1)}), Standing(OtherStanding::kForcing),
        Standing(MemberStanding{kUnrelated, old_cluster(kC).members, kC})}) {
    EXPECT_TRUE(std::holds_alternative<std::monostate>(watch_.replied(own_, "c:1", other)));
  }
}

TEST_F(SplitWatchTest, RestoredServerYieldsToLeaderThatListsItsAddress) {
  become_alone(successor_id(kOld, 1), false);
  own_.id = raft::ServerId("renamed");
  own_.holds_data = false;
  EXPECT_EQ(yields("b:1", old_cluster(kB)), Cause::kRestoredMember);
  own_.members.emplace("x:1", kB);
  EXPECT_EQ(yields("b:1", old_cluster(kB)), Cause::kRestoredMember) << "it may be a joiner";
  EXPECT_FALSE(yields("b:1", old_cluster(std::nullopt)));
  EXPECT_FALSE(yields("b:1", old_cluster(kA)));
  own_.address = "elsewhere:1";
  EXPECT_FALSE(yields("b:1", old_cluster(kB)));
}

TEST_F(SplitWatchTest, SuccessorWithoutMarkDoesNotYield) {
  // Version 0.5.0 has made this id, and may have recovered that cluster.
  become_alone(raft::ClusterId(17826744911509061637U), false);
  MemberStanding predecessor = old_cluster(kB);
  predecessor.cluster_id = raft::ClusterId(77);
  ASSERT_TRUE(is_successor(own_.cluster_id, predecessor.cluster_id));
  EXPECT_FALSE(yields("b:1", predecessor));
}

TEST_F(SplitWatchTest, RestoredServerAsksOldMembersWhileItIsAlone) {
  become_alone(successor_id(kOld, 1), false);
  watch_.set_old_cluster(old_cluster(std::nullopt));
  questions_after(0s);
  EXPECT_EQ(questions_after(SplitWatch::kInterval), (Addresses{"b:1", "c:1"}));
  watch_.replied(own_, "c:1", std::nullopt);
  own_.members.emplace("x:1", kB);
  EXPECT_EQ(questions_after(SplitWatch::kInterval), Addresses());
}

TEST_F(SplitWatchTest, RecoveredServerAndRehearsalNeitherAskNorYield) {
  for (const raft::ClusterId id : {recovered_id(kOld, 1), kUnrelated}) {
    become_alone(id, false);
    watch_.called_by(own_, kOld, "b:1");
    EXPECT_EQ(questions_after(1ms), Addresses());
    EXPECT_FALSE(yields("b:1", old_cluster(kB)));
  }
}

TEST_F(SplitWatchTest, FounderYieldsOnlyToTheLeaderItself) {
  become_alone(kUnrelated, true);
  watch_.called_by(own_, kOld, "b:1");
  EXPECT_EQ(questions_after(1ms), Addresses{"b:1"});
  EXPECT_FALSE(yields("b:1", old_cluster(kC)));
  EXPECT_EQ(questions_after(1ms), Addresses{"c:1"});
  EXPECT_EQ(yields("c:1", old_cluster(kC)), Cause::kFoundedMember);
}

TEST_F(SplitWatchTest, FounderStaysUnlessItsIdAndAddressAreListed) {
  become_alone(kUnrelated, true);
  own_.address = "elsewhere:1";
  EXPECT_FALSE(yields("b:1", old_cluster(kB)));
  own_.address = "c:1";
  EXPECT_FALSE(yields("b:1", old_cluster(kB)));
}

TEST_F(SplitWatchTest, OnlyFounderWithoutDataYieldsToClusterWithoutLeader) {
  become_alone(kUnrelated, true);
  EXPECT_FALSE(yields("b:1", old_cluster(std::nullopt)));
  own_.holds_data = false;
  EXPECT_EQ(yields("b:1", old_cluster(std::nullopt)), Cause::kFoundedMember);
}

TEST_F(SplitWatchTest, AsksUnconnectedMembersInEachRoundWithOneOpenCall) {
  EXPECT_EQ(questions_after(0s), Addresses());
  EXPECT_FALSE(watch_.is_due(now_));
  EXPECT_EQ(questions_after(SplitWatch::kInterval), Addresses{"c:1"});
  EXPECT_EQ(questions_after(SplitWatch::kInterval), Addresses());
  watch_.replied(own_, "c:1", std::nullopt);
  EXPECT_EQ(questions_after(SplitWatch::kInterval), Addresses{"c:1"});
}

TEST_F(SplitWatchTest, CallersCauseFewQuestionsInEachRound) {
  become_alone(kUnrelated, true);
  std::size_t asked = 0;
  for (int i = 0; i < 100; ++i) {
    watch_.called_by(own_, kOld, "x:" + std::to_string(i / 2));
    for (const std::string& address : questions_after(1ms)) {
      watch_.replied(own_, address, std::nullopt);
      ++asked;
    }
  }
  EXPECT_EQ(asked, 16U);
}

}  // namespace
}  // namespace anchor::split_watch_test
