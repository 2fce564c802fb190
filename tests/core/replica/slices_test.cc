#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "core/kv/store/entry_note.h"
#include "tests/core/replica/replicas.h"

namespace anchor::slices_test {
namespace {

constexpr std::size_t kKeys = 100;

// n1 leads, and a step has the work for one key.
class Slices : public testing::Test {
 protected:
  Slices() : servers_(with_leader({.work_per_step = 1})), leader_(servers_[1]) {
    commit(kv::ChangeSettings{{{"history_revisions", 1000}}});
    for (std::size_t i = 0; i < kKeys; ++i)
      commit(kv::Put{"k" + std::to_string(i), {}, kv::Always{}});
    servers_.heartbeat(1);
  }

  RequestId commit(kv::Command command) {
    const RequestId id = leader_.ask(std::move(command), 1000s);
    servers_.settle();
    return id;
  }
  void step_until_answered(RequestId id) {
    while (!leader_.answered(id)) {
      ASSERT_LE(leader_.replica().deadline().value(), leader_.now());
      leader_.step();
    }
  }
  template <typename Result>
  const Result& result(RequestId id) {
    return std::get<Result>(std::get<WriteApplied>(leader_.outcome(id)).result);
  }
  // Asks whether no key has been written twice.
  RequestId scan(Duration patience = 10s) {
    const kv::Compare once{.key = "", .with = std::uint64_t{1}, .range = kv::KeyRange()};
    const auto transaction =
        std::make_shared<const kv::Transaction>(kv::Transaction{{once}, {}, {}});
    return leader_.ask(Read{.of = transaction, .consistency = Consistency::kStale}, patience);
  }

  Servers servers_;
  Server& leader_;
};

TEST_F(Slices, HalfOfCommandIsNeverVisible) {
  const std::uint64_t digest = leader_.store().digest();
  const RequestId erase = commit(kv::DeleteRange{});
  const RequestId later = commit(kv::Put{"later", {}, kv::Always{}});
  std::size_t steps = 0;
  for (; !leader_.answered(erase); ++steps) {
    ASSERT_EQ(leader_.store().recomputed_digest(), digest);
    ASSERT_FALSE(leader_.answered(later));
    leader_.step({SnapshotAsked{}});
  }
  EXPECT_GT(steps, kKeys / 2);
  EXPECT_EQ(leader_.take_snapshot_save()->store.digest(), digest);
  EXPECT_EQ(result<kv::RangeDeleted>(erase).deleted, kKeys);
  // Watches see the large revision before another write can compact it.
  EXPECT_FALSE(leader_.answered(later));
  step_until_answered(later);
  EXPECT_EQ(result<kv::PutDone>(later).revision, result<kv::RangeDeleted>(erase).revision.next());
}

TEST_F(Slices, EntryIsNotedUntilItsLastSlice) {
  EXPECT_FALSE(kv::noted_entry());
  const RequestId erase = commit(kv::DeleteRange{});
  leader_.step();
  const auto noted = kv::noted_entry();
  ASSERT_TRUE(noted);
  EXPECT_STREQ(noted->kind, "delete_range");
  EXPECT_TRUE(noted->between_slices);
  step_until_answered(erase);
  EXPECT_FALSE(kv::noted_entry());
}

TEST_F(Slices, HeartbeatsGoOnDuringCommand) {
  const RequestId erase = commit(kv::DeleteRange{});
  leader_.wait(raft::Options().heartbeat_interval);
  EXPECT_EQ(leader_.sent<raft::AppendEntries>().size(), 2U);
  EXPECT_FALSE(leader_.answered(erase));
}

TEST_F(Slices, LeaseDoesNotExpireWhileItsRenewalWaitsForCommand) {
  const kv::LeaseId lease = result<kv::LeaseGranted>(commit(kv::GrantLease{1s})).id;
  const RequestId erase = commit(kv::DeleteRange{});
  const RequestId renewal = leader_.ask(kv::LeaseQuery{lease, true}, 1000s);
  for (const Instant end = leader_.now() + 1100ms; leader_.now() < end;) {
    leader_.wait(100ms);
    servers_.settle();
  }
  ASSERT_FALSE(leader_.answered(erase));
  step_until_answered(erase);
  servers_.heartbeat(1);
  ASSERT_TRUE(leader_.answer<LeaseQueryDone>(renewal));
  EXPECT_TRUE(leader_.answer<LeaseQueryDone>(renewal)->answer);
}

TEST_F(Slices, OnlyRenewedLeaseOutlastsBacklogOfCommands) {
  const kv::LeaseId renewed = result<kv::LeaseGranted>(commit(kv::GrantLease{1s})).id;
  const kv::LeaseId queried = result<kv::LeaseGranted>(commit(kv::GrantLease{1s})).id;
  const kv::Compare once{.key = "", .with = std::uint64_t{1}, .range = kv::KeyRange()};
  commit(kv::Transaction{{once}, {kv::PutOperation{"new", {}}}, {}});
  const RequestId last = commit(kv::DeleteRange{});
  const RequestId renewal = leader_.ask(kv::LeaseQuery{renewed, true}, 1000s);
  leader_.ask(kv::LeaseQuery{queried, false}, 1000s);
  for (const Instant end = leader_.now() + 1100ms; leader_.now() < end;) {
    leader_.wait(100ms);
    servers_.settle();
  }
  step_until_answered(last);
  servers_.heartbeat(1);
  EXPECT_TRUE(std::get<LeaseQueryDone>(leader_.outcome(renewal)).answer);
  EXPECT_TRUE(leader_.store().leases().find(renewed));
  EXPECT_FALSE(leader_.store().leases().find(queried));
}

TEST(LeaseHolds, OverdueLeaseExpiresIfItsRenewalsFail) {
  kv::Store store;
  const kv::LeaseId id = std::get<kv::LeaseGranted>(store.apply(kv::GrantLease{1s})).id;
  LeaseExpiry expiry(0);
  expiry.begin(store.leases(), Instant(1s));
  expiry.advance(store.leases());
  const Instant late(5s);
  for (int i = 0; i < 2; ++i) expiry.hold(id);
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(expiry.take_expired(store.leases(), late, 1).leases.empty());
    EXPECT_FALSE(expiry.next_expiry());
    expiry.release(id);
  }
  EXPECT_EQ(expiry.take_expired(store.leases(), late, 1).leases.size(), 1U);
}

TEST_F(Slices, SnapshotCancelsCommand) {
  const RequestId erase = commit(kv::DeleteRange{});
  servers_.heartbeat(1);
  servers_.cut_off(3);
  step_until_answered(erase);
  commit(kv::Put{"later", {}, kv::Always{}});
  leader_.step({SnapshotAsked{}});
  const SnapshotSave save = *leader_.take_snapshot_save();
  ASSERT_EQ(servers_[3].store().tree().size(), kKeys);
  servers_[3].step({SnapshotReceived{{save.position, 1, 1}, save.configuration, save.store}});
  servers_.reconnect(3);
  commit(kv::Put{"last", {}, kv::Always{}});
  for (int i = 0; i < 5; ++i) servers_.heartbeat(1);
  EXPECT_EQ(servers_[3].store().tree().size(), 2U);
  EXPECT_EQ(servers_[3].store().digest(), leader_.store().digest());
}

TEST_F(Slices, ReadSeesOneStateWhileWritesGoOn) {
  const kv::Revision revision = leader_.store().revision();
  const RequestId first = scan();
  const RequestId second = scan();
  EXPECT_TRUE(leader_.answered(commit(kv::Put{"k99", {}, kv::Always{}})));
  EXPECT_FALSE(leader_.answered(first));
  step_until_answered(second);
  EXPECT_TRUE(result<kv::TransactionDone>(first).succeeded);
  EXPECT_EQ(result<kv::TransactionDone>(first).revision, revision);
  EXPECT_FALSE(result<kv::TransactionDone>(second).succeeded);
}

TEST_F(Slices, ReadEndsAtItsDeadline) {
  const RequestId impatient = scan(1ms);
  leader_.wait(1ms);
  EXPECT_EQ(std::get<NotApplied>(leader_.outcome(impatient)).reason, Refusal::kOverloaded);
  for (int i = 0; i < 3; ++i) leader_.step();
  EXPECT_GT(leader_.replica().deadline(), leader_.now());
}

TEST_F(Slices, ReadDoesNotContinueWorkOfOneThatHasTimedOut) {
  scan(1ms);
  commit(kv::Put{"k99", {}, kv::Always{}});
  const RequestId second = scan();
  leader_.wait(1ms);
  step_until_answered(second);
  EXPECT_FALSE(result<kv::TransactionDone>(second).succeeded);
}

}  // namespace
}  // namespace anchor::slices_test
