#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/replica/reads/watches.h"
#include "tests/core/replica/replicas.h"

// The requests of etcd's clients in a cluster.
namespace anchor::replica_etcd_test {
namespace {

constexpr kv::LeaseId kId(1);

const kv::Transaction kPutAndView{{}, {kv::PutOperation{"b", {}}, kv::ViewOperation{}}, {}};

// Three servers at Capability::kExtendedCommands, of which n1 leads.
class EtcdRequests : public testing::Test {
 protected:
  RequestId send(int number, kv::Command command) {
    return servers_[number].ask(std::move(command), 10s);
  }
  void commit(kv::Command command) {
    send(1, std::move(command));
    servers_.settle();
  }
  void put(const std::string& key, std::size_t bytes) {
    commit(kv::Put{key, Bytes::copy_of(std::string(bytes, 'v')), kv::Always{}});
  }
  // Returns the number of keys in the view that ends the answer.
  std::size_t viewed(int number, RequestId id) {
    const auto& applied = std::get<WriteApplied>(servers_[number].outcome(id));
    const auto& done = std::get<kv::TransactionDone>(applied.result);
    return std::get<kv::ViewResult>(done.results.back()).view.count();
  }
  // Like settle(), and returns how many replies to forwarded requests were sent.
  std::size_t count_replies() {
    std::size_t replies = 0;
    for (int round = 0; round < 10; ++round) {
      for (int number = 1; number <= 3; ++number) {
        servers_[number].complete_writes();
        replies += servers_[number].sent<raft::ForwardReply>().size();
        for (raft::Message& message : servers_[number].take_sent()) {
          servers_.carry(std::move(message));
        }
      }
    }
    return replies;
  }
  // Advances the time in steps of a heartbeat interval, so that the leader stays the leader.
  void pass(Duration time) {
    for (const Instant end = servers_[1].now() + time; servers_[1].now() < end;) {
      servers_.heartbeat(1);
    }
  }
  // Proposes the commands, and then the expiry of the lease kId, whose TTL of 1 s has just begun.
  void race_with_expiry(const std::vector<kv::Command>& commands) {
    pass(900ms);
    for (const kv::Command& command : commands) send(1, command);
    const raft::Index last = servers_[1].replica().raft().log().last().index;
    // One longer step would count as a pause, which delays the expiry.
    for (int step = 0; step < 2; ++step) servers_[1].wait(75ms);
    ASSERT_EQ(servers_[1].replica().raft().log().last().index, last.next());
    servers_.settle();
  }
  void expect_new_lease_lasts_its_ttl() {
    pass(1800ms);
    const RequestId query = servers_[1].ask(kv::LeaseQuery{kId, false}, 10s);
    servers_.heartbeat(1);
    const auto* told = servers_[1].answer<LeaseQueryDone>(query);
    EXPECT_TRUE(told != nullptr && told->answer && told->answer->ttl == 2s);
    pass(300ms);
    for (int number = 1; number <= 3; ++number) {
      EXPECT_FALSE(servers_[number].store().leases().find(kId)) << number;
    }
  }

  Servers servers_ = with_leader();
};

TEST_F(EtcdRequests, SmallViewComesInLeadersReply) {
  put("a", 1000);
  const RequestId id = send(2, kPutAndView);
  EXPECT_EQ(count_replies(), 1U);
  EXPECT_EQ(viewed(2, id), 2U);
}

// The requests of both followers have the same id.
TEST_F(EtcdRequests, EachFollowerAnswersLargeViewFromItsOwnEntry) {
  put("a", 100'000);
  const RequestId second = send(2, kPutAndView);
  const RequestId third = send(3, kv::Transaction{{}, {kv::ViewOperation{{"a", "b"}}}, {}});
  ASSERT_EQ(second, third);
  EXPECT_EQ(count_replies(), 0U);
  servers_.heartbeat(1);
  EXPECT_EQ(viewed(2, second), 2U);
  EXPECT_EQ(viewed(3, third), 1U);
}

TEST_F(EtcdRequests, LeaderAnswersLargeViewOnce) {
  put("a", 100'000);
  const RequestId id = send(1, kPutAndView);
  servers_.settle();
  EXPECT_EQ(viewed(1, id), 2U);
}

TEST_F(EtcdRequests, TransactionThatOnlyReadsNeedsReadIndexButNoEntry) {
  servers_.cut_off(2);
  put("a", 100'000);
  const raft::Index last = servers_[1].replica().raft().log().last().index;
  const auto view =
      std::make_shared<const kv::Transaction>(kv::Transaction{{}, {kv::ViewOperation{}}, {}});
  servers_.reconnect(2);
  const RequestId id = servers_[2].ask(Read{view}, 10s);
  EXPECT_FALSE(servers_[2].answered(id));
  pass(200ms);
  EXPECT_EQ(viewed(2, id), 1U);
  EXPECT_EQ(servers_[1].replica().raft().log().last().index, last);
}

TEST_F(EtcdRequests, ExpiryOfRevokedLeaseSparesNewLeaseWithItsId) {
  commit(kv::GrantLease{1s, kId});
  race_with_expiry({kv::RevokeLease{kId}, kv::GrantLease{2s, kId}});
  expect_new_lease_lasts_its_ttl();
}

TEST_F(EtcdRequests, ExpiryOfLeaseThatEndedWithItsKeySparesNewLeaseWithItsId) {
  commit(kv::Put{.key = "a", .value = {}, .condition = {}, .ttl = 1s});
  race_with_expiry({kv::Delete{"a", kv::Always{}}, kv::GrantLease{2s, kId}});
  expect_new_lease_lasts_its_ttl();
}

TEST_F(EtcdRequests, CompactionDoesNotEndWatchThatHasLostNothing) {
  Server& follower = servers_[2];
  Watches watches;
  const WatchId id = watches.open({"quiet"}, kv::Revision(1));
  const auto is_open = [&] {
    watches.notice(follower.store());
    return std::holds_alternative<Watches::Events>(watches.read(id, follower.store(), 1));
  };
  ASSERT_TRUE(is_open());
  for (int i = 0; i < 3; ++i) servers_[1].write("other");
  send(1, kv::Compact{kv::Revision(4)});
  servers_.settle();
  // The follower learns in one message that all four entries are committed.
  ASSERT_EQ(follower.store().revision(), kv::Revision(1));
  servers_[1].wait(10ms);
  for (raft::Message& message : servers_[1].take_sent()) servers_.carry(std::move(message));
  ASSERT_EQ(follower.store().revision(), kv::Revision(4));
  ASSERT_TRUE(is_open());
  follower.wait_for_deadline();
  EXPECT_EQ(follower.store().compaction(), kv::Revision(4));
  EXPECT_TRUE(is_open());
}

}  // namespace
}  // namespace anchor::replica_etcd_test
