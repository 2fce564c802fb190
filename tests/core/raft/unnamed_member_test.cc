// Members that are added by their address alone, and servers that may not add or move themselves.

#include <gtest/gtest.h>

#include "tests/core/raft/members.h"

namespace anchor::raft::unnamed_member_test {
namespace {

class UnnamedMember : public testing::Test {
 protected:
  UnnamedMember() {
    make_established_leader(leader_);
    joins_.only_if_added = true;
  }
  void commit(const AdminRequest& request) {
    ASSERT_TRUE(leader_.change(request));
    acknowledge_all(leader_, {2});
  }

  Server leader_{Start{}};
  AddServer joins_ = add(4, 77);
  const AddServer unnamed_{ServerId("unstarted"), joins_.address, "", 0, true, 42,
                           {{"https://s4:1"}}};
};

TEST_F(UnnamedMember, KeepsNumberAndUrlsWhenItsServerJoins) {
  commit(unnamed_);
  ASSERT_TRUE(members(leader_).find(unnamed_.id)->is_unnamed());
  commit(joins_);
  EXPECT_EQ(members(leader_).learners, ids_of({4}));
  const Member member = *members(leader_).find(id_of(4));
  EXPECT_TRUE(member.number == 42 && member.urls == unnamed_.urls);
  EXPECT_FALSE(member.is_unnamed() || member.awaits_promotion);
  commit(joins_);
  EXPECT_EQ(*members(leader_).find(id_of(4)), member);
  // The place is taken.
  joins_.id = id_of(5);
  EXPECT_EQ(reason_of(leader_.change(joins_)), AdminRefusal::kNotFound);
}

TEST_F(UnnamedMember, NeedsAddressOfItsOwn) {
  commit(unnamed_);
  AddServer second = unnamed_;
  second.id = ServerId("other");
  EXPECT_EQ(reason_of(leader_.change(second)), AdminRefusal::kIdentityTaken);
}

TEST_F(UnnamedMember, ServerJoinsOnlyWhereItWasAdded) {
  EXPECT_EQ(reason_of(leader_.change(joins_)), AdminRefusal::kNotFound);
  commit(add_learner(4));
  AddServer elsewhere = joins_;
  elsewhere.address = "elsewhere:1";
  EXPECT_EQ(reason_of(leader_.change(elsewhere)), AdminRefusal::kNotFound);
  commit(joins_);
  EXPECT_EQ(members(leader_).find(id_of(4))->join_token, 77U);
}

TEST_F(UnnamedMember, ServerThatKeepsItsAddressChangesOnlyThatForClients) {
  commit(unnamed_);
  commit(joins_);
  MoveServer move{
      peer_in(leader_, 4), "new:1", "new:2", 0, {{"http://new:1"}, {"http://new:2"}}, true};
  commit(move);
  Member member = *members(leader_).find(id_of(4));
  EXPECT_TRUE(member.address == joins_.address && member.http_address == "new:2");
  EXPECT_EQ(member.urls, (MemberUrls{unnamed_.urls.peer, move.urls.client}));
  // A move without URLs leaves none that name the old address.
  commit(MoveServer{move.member, "new:1", "new:2"});
  member = *members(leader_).find(id_of(4));
  EXPECT_EQ(member.urls, (MemberUrls{{}, move.urls.client}));
}

}  // namespace
}  // namespace anchor::raft::unnamed_member_test
