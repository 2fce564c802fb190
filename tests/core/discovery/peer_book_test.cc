#include "core/discovery/peer_book.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "core/raft/types/configuration.h"

namespace anchor::peer_book_test {
namespace {

using Addresses = std::map<raft::ServerId, std::string>;

raft::ServerId id(const std::string& name) {
  return raft::ServerId(name);
}
raft::Member member(const std::string& name, std::uint64_t incarnation = 0) {
  return {.id = id(name),
          .incarnation = raft::Incarnation(incarnation),
          .address = name + ":1",
          .http_address = name + ":2"};
}

// n1 is the only voter, with two learners, so it leads and commits alone.
class PeerBookTest : public testing::Test {
 protected:
  PeerBookTest() : raft_({}, 1, recovered()) {
    while (!raft_.is_leader() || raft_.commit_index() < raft_.log().last().index) step();
    follow();
  }

  static raft::Recovered recovered() {
    raft::Configuration members = raft::founding_configuration({member("n1")});
    members = raft::with_learner(std::move(members), member("n2", 1));
    members = raft::with_learner(std::move(members), member("n3", 1));
    raft::Recovered founder{.cluster_id = raft::ClusterId(7),
                            .self = {id("n1"), {}},
                            .boot = raft::Boot(1),
                            .hard_state = {.term = raft::Term(1), .vote = {}},
                            .base = {},
                            .base_configuration = {},
                            .entries = {}};
    founder.entries.push_back({raft::Index(1), raft::Term(1),
                               std::make_shared<const raft::Configuration>(std::move(members))});
    return founder;
  }

  void step() {
    now_ += 10ms;
    raft_.begin_step(now_);
    if (written_) raft_.persisted(*written_);
    raft_.commit();
    raft_.advance();
    const raft::Output output = raft_.finish_step();
    if (output.persist) written_ = output.persist->id;
  }
  // Appends the change; it is committed at the next step.
  void change(const raft::AdminRequest& request) {
    raft_.begin_step(now_);
    ASSERT_TRUE(raft_.change_members(request));
    const raft::Output output = raft_.finish_step();
    written_ = output.persist->id;
  }
  bool follow() { return book_.follow(raft_, now_); }

  raft::Raft raft_;
  Instant now_{};
  std::optional<raft::WriteId> written_;
  PeerBook book_{1s};
};

TEST_F(PeerBookTest, ListsAllOtherMembers) {
  EXPECT_EQ(book_.addresses(), (Addresses{{id("n2"), "n2:1"}, {id("n3"), "n3:1"}}));
  EXPECT_FALSE(follow());
}

TEST_F(PeerBookTest, UsesNewAddressBeforeItIsCommitted) {
  change(raft::MoveServer{member("n2", 1).peer(), "n2:9", "n2:2"});
  EXPECT_TRUE(follow());
  EXPECT_EQ(book_.addresses().at(id("n2")), "n2:9");
}

TEST_F(PeerBookTest, ListsNewMemberBeforeItIsCommitted) {
  change(raft::AddServer{.id = id("n4"), .address = "n4:1", .http_address = "n4:2"});
  EXPECT_TRUE(follow());
  EXPECT_EQ(book_.addresses().size(), 3u);
  EXPECT_EQ(book_.addresses().at(id("n4")), "n4:1");
}

TEST_F(PeerBookTest, KeepsRemovedMemberForSomeTime) {
  change(raft::RemoveServer{id("n2")});
  follow();
  EXPECT_TRUE(book_.addresses().contains(id("n2")));
  step();
  ASSERT_EQ(raft_.commit_index(), raft_.log().configuration_index());
  follow();
  EXPECT_TRUE(book_.addresses().contains(id("n2")));
  now_ += 999ms;
  EXPECT_FALSE(follow());
  now_ += 2ms;
  EXPECT_TRUE(follow());
  EXPECT_EQ(book_.addresses(), (Addresses{{id("n3"), "n3:1"}}));
}

TEST_F(PeerBookTest, KeepsMemberThatIsAddedAgain) {
  change(raft::RemoveServer{id("n2")});
  step();
  follow();
  change(raft::AddServer{.id = id("n2"), .address = "n2:9", .http_address = "n2:2"});
  EXPECT_TRUE(follow());
  now_ += 10s;
  EXPECT_FALSE(follow());
  EXPECT_EQ(book_.addresses().at(id("n2")), "n2:9");
}

TEST_F(PeerBookTest, IgnoresFalseClaimThatThisServerWasRemoved) {
  book_.told_removed(id("n2"));
  EXPECT_FALSE(follow());
  EXPECT_EQ(book_.addresses().size(), 2u);
}

// The unlisted server may even lead: this server may lack the entry that admitted it.
TEST_F(PeerBookTest, ReachesUnlistedServerAtAddressInItsHello) {
  const raft::Peer newcomer{id("n9"), raft::Incarnation(50)};
  const std::string said = "n9:1";
  EXPECT_FALSE(book_.reach(raft_, newcomer, nullptr, now_));
  EXPECT_FALSE(book_.addresses().contains(newcomer.id));
  EXPECT_TRUE(book_.reach(raft_, newcomer, &said, now_));
  EXPECT_EQ(book_.addresses().at(newcomer.id), said);
  // The address stays while n9 is answered, and for 1 s after that.
  for (int times = 0; times < 3; ++times) {
    now_ += 900ms;
    EXPECT_FALSE(follow());
    EXPECT_FALSE(book_.reach(raft_, newcomer, &said, now_));
  }
  now_ += 1s;
  EXPECT_TRUE(follow());
  EXPECT_FALSE(book_.addresses().contains(newcomer.id));
}

TEST_F(PeerBookTest, DoesNotReachRemovedMember) {
  const std::string said = "n2:1";
  change(raft::RemoveServer{id("n2"), false});
  step();
  follow();
  EXPECT_FALSE(book_.reach(raft_, member("n2", 1).peer(), &said, now_));
  now_ += 1s;
  EXPECT_TRUE(follow());
  EXPECT_FALSE(book_.reach(raft_, member("n2", 1).peer(), &said, now_));
  EXPECT_FALSE(book_.addresses().contains(id("n2")));
}

// The member has moved, but this server may lack the entry with the new address.
TEST_F(PeerBookTest, PrefersAddressInHelloToConfiguration) {
  const std::string said = "n2:7";
  EXPECT_TRUE(book_.reach(raft_, member("n2", 1).peer(), &said, now_));
  EXPECT_EQ(book_.addresses().at(id("n2")), said);
  EXPECT_FALSE(book_.reach(raft_, member("n2", 1).peer(), &said, now_));
  // The log catches up to an address that n2 had before this one.
  change(raft::MoveServer{member("n2", 1).peer(), "n2:5", "n2:2"});
  follow();
  EXPECT_EQ(book_.addresses().at(id("n2")), said);
  EXPECT_FALSE(book_.reach(raft_, member("n2", 1).peer(), nullptr, now_));
  EXPECT_TRUE(follow());
  EXPECT_EQ(book_.addresses().at(id("n2")), "n2:5");
}

TEST_F(PeerBookTest, LimitsNumberOfUnlistedServers) {
  const std::string said = "n9:1";
  for (int number = 100; number < 200; ++number) {
    book_.reach(raft_, {id("n" + std::to_string(number)), raft::Incarnation(50)}, &said, now_);
  }
  EXPECT_EQ(book_.addresses().size(), 2U + 16U);
}

TEST(PeerBook, RemovedServerStopsDialingPeersThatConfirmedRemoval) {
  const raft::Configuration members =
      raft::founding_configuration({member("n1"), member("n2"), member("n3")});
  raft::Recovered founder{
      .cluster_id = raft::ClusterId(7),
      .self = {id("n1"), {}},
      .boot = raft::Boot(1),
      .hard_state = {.term = raft::Term(1), .vote = {}},
      .base = {},
      .base_configuration = std::make_shared<const raft::Configuration>(members),
      .entries = {}};
  raft::Raft raft({}, 1, std::move(founder));
  PeerBook book(1s);
  EXPECT_TRUE(book.follow(raft, Instant()));
  raft.begin_step(Instant());
  raft.receive({.from = {id("n2"), {}},
                .from_boot = raft::Boot(1),
                .to = {id("n1"), {}},
                .term = {},
                .body = raft::NotMember{raft::Index(5)}});
  book.told_removed(id("n2"));
  EXPECT_TRUE(book.follow(raft, Instant()));
  EXPECT_EQ(book.addresses(), (Addresses{{id("n3"), "n3:1"}}));
  book.told_removed(id("n3"));
  EXPECT_TRUE(book.follow(raft, Instant()));
  EXPECT_TRUE(book.addresses().empty());
  EXPECT_FALSE(book.follow(raft, Instant() + 10s));
}

TEST_F(PeerBookTest, DialsFoundAddressUntilConfigurationChangesIt) {
  EXPECT_TRUE(book_.found(raft_, id("n2"), "n2:7"));
  EXPECT_EQ(book_.addresses().at(id("n2")), "n2:7");
  EXPECT_FALSE(book_.found(raft_, id("n2"), "n2:7"));
  // A change of another member does not undo this.
  change(raft::MoveServer{member("n3", 1).peer(), "n3:8", "n3:2"});
  step();
  follow();
  EXPECT_EQ(book_.addresses().at(id("n2")), "n2:7");
  change(raft::MoveServer{member("n2", 1).peer(), "n2:9", "n2:2"});
  step();
  follow();
  EXPECT_EQ(book_.addresses().at(id("n2")), "n2:9");
}

TEST_F(PeerBookTest, ForgetsFoundAddressWhenMemberReportsListedOne) {
  const std::string listed = book_.addresses().at(id("n2"));
  EXPECT_TRUE(book_.found(raft_, id("n2"), "n2:7"));
  EXPECT_TRUE(book_.reach(raft_, member("n2", 1).peer(), &listed, now_));
  change(raft::MoveServer{member("n3", 1).peer(), "n3:8", "n3:2"});
  step();
  follow();
  EXPECT_EQ(book_.addresses().at(id("n2")), listed);
}

TEST_F(PeerBookTest, DoesNotDialFoundServerThatIsNotMember) {
  EXPECT_FALSE(book_.found(raft_, id("n9"), "n9:7"));
  EXPECT_FALSE(book_.addresses().contains(id("n9")));
}

}  // namespace
}  // namespace anchor::peer_book_test
