#include "core/replica/locks/locks.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "core/replica/replica.h"
#include "tests/core/replica/lock_node.h"
#include "tests/core/replica/replicas.h"

namespace anchor::locks_test {
namespace {

TEST(Locks, FreeLockIsGrantedImmediately) {
  LockNode node;
  const RequestId lock = node.acquire("a");
  ASSERT_NE(node.token(lock), kv::Revision());
  EXPECT_EQ(node.token(lock), node.store().revision());
  EXPECT_EQ(node.store().leases().find(node.lease(lock))->ttl, 10s);
  EXPECT_EQ(node.kept_alive(), 0U) << "a new lease needs no renewal";
  EXPECT_EQ(node.waiting(), 0U);
}

TEST(Locks, ClientThatDoesNotWaitLeavesQueue) {
  LockNode node;
  node.acquire("a");
  const RequestId late = node.acquire("a");
  EXPECT_NE(node.lock_answer<LockBusy>(late), nullptr);
  EXPECT_EQ(node.store().leases().size(), 1U);
  EXPECT_EQ(node.store().tree().size(), 1U);
}

TEST(Locks, LocksWithDifferentNamesAreIndependent) {
  LockNode node;
  EXPECT_NE(node.token(node.acquire("a")), kv::Revision());
  EXPECT_NE(node.token(node.acquire("b")), kv::Revision());
  EXPECT_NE(node.token(node.acquire("a/b")), kv::Revision());
  EXPECT_NE(node.token(node.acquire(std::string("a\0", 2))), kv::Revision());
}

TEST(Locks, QueueIsServedInOrderWithIncreasingTokens) {
  LockNode node;
  const RequestId first = node.acquire("a");
  const RequestId second = node.acquire("a", 60s);
  const RequestId third = node.acquire("a", 60s);
  node.release("a", node.token(first));
  EXPECT_GT(node.token(second), node.token(first));
  EXPECT_FALSE(node.answered(third));
  node.release("a", node.token(second));
  EXPECT_GT(node.token(third), node.token(second));
}

TEST(Locks, NextWaiterGetsLockAfterLeaseExpires) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId next = node.acquire("a", 60s);
  node.apply(kv::ExpireLeases{.term = 1, .leases = {node.lease(holder)}});
  EXPECT_NE(node.token(next), kv::Revision());
}

TEST(Locks, LeaseOfWaiterIsRenewed) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 60s, 9s);
  node.wait(10s);
  EXPECT_EQ(node.kept_alive(), 3U);
  EXPECT_FALSE(node.answered(waits));
}

TEST(Locks, NextWaiterGetsLockAfterLeaseRenewal) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId next = node.acquire("a", 60s, 9s);
  node.wait(2s);
  EXPECT_EQ(node.kept_alive(), 0U);
  node.hold();
  node.apply(kv::RevokeLease{node.lease(holder)});
  EXPECT_FALSE(node.answered(next));
  node.let_go();
  EXPECT_EQ(node.kept_alive(), 1U);
  EXPECT_NE(node.token(next), kv::Revision());
}

TEST(Locks, RenewalIsRetriedWithoutLeader) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId next = node.acquire("a", 60s, 10s);
  node.wait(2s);
  node.release("a", node.token(holder));
  ASSERT_NE(node.token(next), kv::Revision());
  const RequestId last = node.acquire("a", 60s, 10s);
  node.hold();
  node.wait(5s);
  node.answer(NotApplied{Refusal::kNoLeader});
  EXPECT_FALSE(node.answered(last));
  node.let_go();
  node.wait(2s);
  node.release("a", node.token(next));
  EXPECT_NE(node.token(last), kv::Revision());
}

TEST(Locks, WaiterWhosePlaceIsDeletedIsRefused) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 60s);
  node.apply(kv::DeleteRange{kv::KeyRange::of_prefix("lock/")});
  EXPECT_NE(node.lock_answer<LockBusy>(waits), nullptr);
  EXPECT_EQ(node.waiting(), 0U);
}

TEST(Locks, LaggingServerNoticesDeletedPlaceThroughLeader) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 60s);
  node.lag();
  node.apply(kv::DeleteRange{kv::KeyRange::of_prefix("lock/")});
  EXPECT_FALSE(node.answered(waits));
  node.wait(4s);
  EXPECT_NE(node.lock_answer<LockBusy>(waits), nullptr);
}

TEST(Locks, WaitTimesOut) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 5s);
  node.wait(4999ms);
  EXPECT_FALSE(node.answered(waits));
  node.wait(1ms);
  EXPECT_NE(node.lock_answer<LockBusy>(waits), nullptr);
  EXPECT_EQ(node.store().tree().size(), 1U);
}

TEST(Locks, OutcomeIsUnknownIfPlaceCannotBeDeleted) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 5s);
  node.hold();
  node.wait(5s);
  node.answer(OutcomeUnknown{});
  node.wait(3s);
  EXPECT_FALSE(node.answered(waits)) << "the deletion is retried";
  node.wait(1s);
  EXPECT_NE(node.answer<OutcomeUnknown>(waits), nullptr);
}

// Otherwise the next client would wait for this place although the lock is free.
TEST(Locks, AbandonedPlaceIsDeletedBeforeItsLeaseExpires) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId waits = node.acquire("a", 2s, 60s);
  node.hold();
  node.wait(2s);
  node.answer(OutcomeUnknown{});
  node.let_go();
  node.wait(100ms);
  EXPECT_NE(node.lock_answer<LockBusy>(waits), nullptr);
  node.release("a", node.token(holder));
  EXPECT_NE(node.token(node.acquire("a")), kv::Revision());
}

TEST(Locks, AbandonedPlaceIsDeletedEvenAfterClientWasAnswered) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 2s, 60s);
  node.hold();
  for (int second = 0; second < 10; ++second) {
    node.wait(1s);
    node.answer(NotApplied{Refusal::kNoLeader});
  }
  EXPECT_NE(node.answer<OutcomeUnknown>(waits), nullptr);
  EXPECT_EQ(node.store().tree().size(), 2U);
  node.let_go();
  node.wait(1s);
  EXPECT_EQ(node.store().tree().size(), 1U);
  EXPECT_EQ(node.waiting(), 0U);
}

TEST(Locks, PlaceOfRequestWithUnknownOutcomeIsDeleted) {
  LockNode node;
  node.hold();
  const RequestId lock = node.acquire("a", 0s, 60s);
  node.apply_held();
  node.answer(OutcomeUnknown{});
  EXPECT_NE(node.answer<OutcomeUnknown>(lock), nullptr);
  EXPECT_EQ(node.store().tree().size(), 1U);
  node.let_go();
  EXPECT_EQ(node.store().tree().size(), 0U);
}

TEST(Locks, DisconnectedWaiterIsSkipped) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId gone = node.acquire("a", 60s);
  const RequestId next = node.acquire("a", 60s);
  node.abandon(gone);
  EXPECT_NE(node.lock_answer<LockBusy>(gone), nullptr);
  node.release("a", node.token(holder));
  EXPECT_NE(node.token(next), kv::Revision());
}

TEST(Locks, ClientThatDisconnectsBeforeItIsQueuedGetsNoLock) {
  LockNode node;
  node.hold();
  const RequestId gone = node.acquire("a", 60s);
  node.abandon(gone);
  node.let_go();
  EXPECT_NE(node.lock_answer<LockBusy>(gone), nullptr);
  EXPECT_EQ(node.store().tree().size(), 0U);
}

TEST(Locks, LaggingServerGrantsNoLock) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  node.lag();
  const RequestId waits = node.acquire("a", 60s);
  node.release("a", node.token(holder));
  EXPECT_FALSE(node.answered(waits));
  node.catch_up();
  EXPECT_NE(node.token(waits), kv::Revision());
}

TEST(Locks, QueueAdvancesEvenIfChangesWereCompacted) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId waits = node.acquire("a", 60s);
  node.lag();
  node.release("a", node.token(holder));
  node.apply(kv::ChangeSettings{{{"history_revisions", 0}}});
  EXPECT_FALSE(node.answered(waits));
  node.catch_up();
  EXPECT_NE(node.token(waits), kv::Revision());
}

TEST(Locks, AreReleasedOnlyWithTheirToken) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const kv::Revision token = node.token(holder);
  EXPECT_NE(node.lock_answer<LockNotHeld>(node.release("a", token.next())), nullptr);
  EXPECT_NE(node.lock_answer<LockNotHeld>(node.release("b", token)), nullptr);
  EXPECT_NE(node.lock_answer<LockReleased>(node.release("a", token)), nullptr);
  EXPECT_NE(node.lock_answer<LockNotHeld>(node.release("a", token)), nullptr);
  EXPECT_EQ(node.store().leases().size(), 0U);
}

TEST(Locks, UnknownOutcomeOfQueueEntryIsReported) {
  LockNode node;
  node.hold();
  const RequestId lock = node.acquire("a");
  node.answer(OutcomeUnknown{});
  EXPECT_NE(node.answer<OutcomeUnknown>(lock), nullptr);
}

// The request that creates the place is delayed on its way to the leader, and overtaken by the one
// that deletes it.
TEST(Locks, PlaceThatIsCreatedLateIsDeleted) {
  LockNode node;
  node.hold();
  node.acquire("a");
  const auto late = std::get<kv::Command>(node.held().front().body);
  node.answer(OutcomeUnknown{});
  node.let_go();
  node.apply(late);
  EXPECT_EQ(node.store().tree().size(), 1U);
  node.wait(2s);
  EXPECT_EQ(node.store().tree().size(), 0U);
}

TEST(Locks, ReportsThatLeaseLimitIsReached) {
  LockNode node;
  node.apply(kv::ChangeSettings{{{"lease_count", 1}}});
  node.acquire("a");
  const RequestId late = node.acquire("b");
  const auto* applied = node.answer<WriteApplied>(late);
  ASSERT_NE(applied, nullptr);
  EXPECT_TRUE(std::holds_alternative<kv::LeasesFull>(applied->result));
}

TEST(Locks, ServerWithUntrustedStateGrantsNone) {
  LockNode node;
  node.acquire("a");
  const RequestId waits = node.acquire("a", 60s);
  node.distrust();
  EXPECT_NE(node.answer<OutcomeUnknown>(waits), nullptr);
  EXPECT_EQ(node.waiting(), 0U);
}

TEST(Locks, IgnoresKeysThatAreNotInQueue) {
  LockNode node;
  node.apply(kv::Put{"lock/a/", Bytes(), kv::Always{}});
  node.apply(kv::Put{"lock/a/short", Bytes(), kv::Always{}});
  node.apply(kv::Put{"lock/a/0123456789abcdef0", Bytes(), kv::Always{}});
  // This key has the form of a place in the queue, but without a lease it would never expire.
  node.apply(kv::Put{"lock/a/0123456789abcdef", Bytes(), kv::Always{}});
  EXPECT_NE(node.token(node.acquire("a")), kv::Revision());
}

TEST(Locks, LockNameIsReadFromKey) {
  EXPECT_EQ(Locks::name_of(Locks::line_of("a") + "0123456789abcdef"), "a");
  EXPECT_EQ(Locks::name_of(Locks::line_of("a/b") + "0123456789abcdef"), "a/b");
  EXPECT_EQ(Locks::name_of("lock//0123456789abcdef"), std::nullopt);
  EXPECT_EQ(Locks::name_of("lock/a"), std::nullopt);
  EXPECT_EQ(Locks::name_of("other/a/0123456789abcdef"), std::nullopt);
}

}  // namespace
}  // namespace anchor::locks_test

// Locks of clients of different servers.
namespace anchor::replica_locks_test {
namespace {

RequestId acquire(Servers& servers, int server, Duration wait = {}) {
  return servers[server].ask(AcquireLock{"lock", 10s, wait}, wait + 10s);
}

const LockAcquired* acquired(Servers& servers, int server, RequestId id) {
  const auto* answer = servers[server].answer<LockAnswer>(id);
  return answer == nullptr ? nullptr : std::get_if<LockAcquired>(answer);
}

TEST(ReplicaLocks, PassBetweenClientsOfDifferentServers) {
  Servers servers = with_leader();
  const RequestId first = acquire(servers, 1);
  servers.settle();
  ASSERT_TRUE(acquired(servers, 1, first));
  const RequestId second = acquire(servers, 2, 20s);
  servers.settle();
  const RequestId third = acquire(servers, 3);
  servers.settle();
  servers.heartbeat(1);
  servers.settle();
  ASSERT_TRUE(servers[3].answer<LockAnswer>(third));
  EXPECT_TRUE(std::holds_alternative<LockBusy>(*servers[3].answer<LockAnswer>(third)));
  EXPECT_FALSE(servers[2].answered(second));
  const RequestId released =
      servers[3].ask(ReleaseLock{"lock", acquired(servers, 1, first)->token}, 10s);
  servers.settle();
  servers.heartbeat(1);
  servers.settle();
  EXPECT_TRUE(servers[3].answer<LockAnswer>(released));
  ASSERT_TRUE(acquired(servers, 2, second));
  EXPECT_GT(acquired(servers, 2, second)->token, acquired(servers, 1, first)->token);
}

TEST(ReplicaLocks, WorkWithSingleServer) {
  Servers servers(1);
  servers.elect(1);
  const RequestId first = acquire(servers, 1);
  servers.settle();
  ASSERT_TRUE(acquired(servers, 1, first));
  EXPECT_EQ(servers[1].replica().waiting_requests(), 0U);
}

TEST(ReplicaLocks, DisconnectedClientLeavesQueue) {
  Servers servers = with_leader();
  acquire(servers, 1);
  servers.settle();
  const RequestId gone = acquire(servers, 2, 20s);
  servers.settle();
  servers.heartbeat(1);
  servers[2].step({ClientGone{gone}});
  servers.settle();
  servers.heartbeat(1);
  EXPECT_TRUE(servers[2].answer<LockAnswer>(gone));
  EXPECT_EQ(servers[1].store().leases().size(), 1U);
}

TEST(ReplicaLocks, AreRefusedWithoutLeader) {
  Servers servers(3);
  const RequestId lock = acquire(servers, 1, 20s);
  servers[1].wait(2s);
  EXPECT_TRUE(servers[1].refused(lock, Refusal::kNoLeader));
}

TEST(ReplicaLocks, HaveLimitedNumberOfWaitingClients) {
  Servers servers = with_leader({.waiting_requests = 8});
  for (int i = 0; i < 9; ++i) {
    EXPECT_FALSE(servers[2].answered(acquire(servers, 2, 20s))) << i;
    servers.settle();
  }
  EXPECT_EQ(servers[2].replica().waiting_requests(), 8U);
  EXPECT_TRUE(servers[2].refused(acquire(servers, 2, 20s), Refusal::kOverloaded));
}

// The queue of "a" shares its prefix with many keys, and each call examines a tenth of them.
class CrowdedLock : public testing::Test {
 protected:
  CrowdedLock() {
    for (int i = 0; i < 20'000; ++i)
      node_.apply(kv::Put{"lock/a/z" + std::to_string(i), {}, kv::Always{}});
    node_.set_work(2000);
  }
  void finish_searches() {
    for (int i = 0; i < 50; ++i) node_.wait(1ms);
  }

  LockNode node_;
};

TEST_F(CrowdedLock, IsSearchedInSlicesWhileOtherLocksAreGranted) {
  const RequestId crowded = node_.acquire("a");
  EXPECT_NE(node_.token(node_.acquire("b")), kv::Revision());
  EXPECT_FALSE(node_.answered(crowded));
  finish_searches();
  const RequestId release = node_.release("a", node_.token(crowded));
  EXPECT_FALSE(node_.answered(release));
  finish_searches();
  EXPECT_NE(node_.lock_answer<LockReleased>(release), nullptr);
}

TEST_F(CrowdedLock, NoticesChangesBehindItsSearch) {
  const RequestId first = node_.acquire("a", 60s);
  const RequestId second = node_.acquire("a", 60s);
  const RequestId third = node_.acquire("a", 60s);
  node_.abandon(first);
  finish_searches();
  EXPECT_EQ(node_.token(first), kv::Revision());
  EXPECT_NE(node_.token(second), kv::Revision());
  EXPECT_FALSE(node_.answered(third));
}

TEST_F(CrowdedLock, ReleaseEndsAtDeadlineOrWithWrongState) {
  const RequestId late = node_.release("a", kv::Revision(5));
  node_.wait(5s);
  const RequestId distrusted = node_.release("a", kv::Revision(5));
  node_.distrust();
  finish_searches();
  for (const RequestId id : {late, distrusted}) EXPECT_NE(node_.answer<NotApplied>(id), nullptr);
  EXPECT_EQ(node_.waiting(), 0U);
}

}  // namespace
}  // namespace anchor::replica_locks_test
