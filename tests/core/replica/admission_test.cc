#include <gtest/gtest.h>
#include <malloc.h>

#include <string>
#include <vector>

#include "tests/core/replica/replicas.h"

namespace anchor::admission_test {
namespace {

Caller client(std::uint64_t number, std::uint64_t connection = 0) {
  return {.sender = {number, 100 * number + connection}};
}

kv::Put put(std::string key, std::size_t bytes = 0) {
  return {std::move(key), Bytes::copy_of(std::string(bytes, 'v')), kv::Always{}};
}

// n1 leads, and a command on all keys is long.
class Admission : public testing::Test {
 protected:
  Admission() {
    for (int i = 0; i < 100; ++i) leader_.write("k" + std::to_string(i));
    servers_.heartbeat(1);
    servers_.heartbeat(1);
  }

  RequestId ask_long(int server, const Caller& caller) {
    const kv::Transaction scan{{}, {kv::GetOperation{}, kv::PutOperation{"k0", {}}}, {}};
    return servers_[server].ask(kv::Command(scan), 10s, caller);
  }
  std::uint64_t unapplied() const {
    return leader_.replica().raft().log().last().index - leader_.replica().applied_index();
  }
  // Returns how many writes were applied before this one.
  std::uint64_t place_of(int server, RequestId id) {
    const kv::CommandResult& result = std::get<WriteApplied>(servers_[server].outcome(id)).result;
    const auto* done = std::get_if<kv::PutDone>(&result);
    return (done != nullptr ? done->revision : std::get<kv::TransactionDone>(result).revision) -
           kv::Revision(102);
  }

  Servers servers_ = with_leader({.waiting_requests = 400, .unapplied_work = 200});
  Server& leader_ = servers_[1];
};

TEST_F(Admission, LongCommandIsAdmittedAloneAndShortOnesUpToLimit) {
  for (int i = 0; i < 5; ++i) ask_long(1, client(1));
  EXPECT_EQ(unapplied(), 1U);
  for (int i = 0; i < 100; ++i) leader_.ask(put("a"), 10s, client(2));
  EXPECT_LE(unapplied(), 2 + 200 / kv::Work::kPerElement);
  servers_.settle();
  EXPECT_EQ(version_of(leader_, "k0"), 6U);
  EXPECT_EQ(version_of(leader_, "a"), 100U);
}

TEST_F(Admission, OnlyWritesOfOtherConnectionsOvertake) {
  ask_long(1, client(1));
  const RequestId first = ask_long(2, client(2));
  const RequestId pipelined = servers_[2].ask(put("a"), 10s, client(2));
  const RequestId other = servers_[2].ask(put("b"), 10s, client(2, 1));
  for (raft::Message& message : servers_[2].take_sent()) servers_.carry(std::move(message));
  servers_.settle();
  EXPECT_EQ(place_of(2, other), 1U);
  EXPECT_EQ(place_of(2, first), 2U);
  EXPECT_EQ(place_of(2, pipelined), 3U);
}

TEST_F(Admission, WriteWaitsNeitherForDroppedCommandNorForUnorderedOne) {
  ask_long(1, client(1));
  const RequestId dropped = ask_long(1, client(2));
  leader_.ask(put("a"), 10s, client(2));
  EXPECT_EQ(unapplied(), 1U);
  leader_.step({ClientGone{dropped}});
  EXPECT_EQ(unapplied(), 2U);
  const Caller grpc{.sender = {.client = 3, .connection = 3, .unordered = true}};
  ask_long(1, grpc);
  leader_.ask(put("b"), 10s, grpc);
  EXPECT_EQ(unapplied(), 3U);
}

TEST_F(Admission, ClientsAndServersTakeTurns) {
  for (std::uint64_t i = 0; i < 30; ++i) ask_long(1, client(1, i));
  for (std::uint64_t i = 0; i < 30; ++i) ask_long(2, client(1, i));
  const std::vector quiet{ask_long(1, client(2)), ask_long(2, client(2)), ask_long(3, client(2))};
  servers_.settle();
  for (int server = 1; server <= 3; ++server) EXPECT_LE(place_of(server, quiet[server - 1]), 8U);
}

TEST_F(Admission, OnlyClientThatFillsQueueIsRefused) {
  RequestId last;
  for (int i = 0; i < 500; ++i) last = leader_.ask(put("a"), 10s, client(1));
  EXPECT_TRUE(leader_.refused(last, Refusal::kOverloaded));
  const RequestId quiet = leader_.ask(put("b"), 10s, client(2));
  servers_.settle();
  EXPECT_LT(place_of(1, quiet), 30U);
}

TEST_F(Admission, DropsUnappendedWritesOfClientThatHasLeftButNoRelease) {
  const RequestId appended = ask_long(1, client(1));
  const RequestId waiting = ask_long(1, client(1));
  const RequestId release = leader_.ask(kv::Delete{"k1", kv::Always{}}, 10s, client(1));
  const RequestId read = leader_.read("k0");
  const RequestId half_closed = ask_long(1, client(2));
  leader_.step({ClientGone{appended}, ClientGone{waiting}, ClientGone{release}, ClientGone{read},
                ClientGone{half_closed, true}});
  servers_.settle();
  for (const RequestId id : {waiting, read}) EXPECT_TRUE(leader_.answer<NotApplied>(id));
  for (const RequestId id : {appended, release, half_closed})
    EXPECT_TRUE(leader_.answer<WriteApplied>(id));
  EXPECT_EQ(version_of(leader_, "k0"), 3U);
}

TEST_F(Admission, LeaderDropsForwardedWriteOfClientThatHasLeftUnlessItIsAppended) {
  const std::vector asked{ask_long(2, client(1)), ask_long(3, client(1))};
  for (const int server : {2, 3}) {
    servers_[server].step({ClientGone{asked[server - 2]}});
    for (raft::Message& message : servers_[server].take_sent()) servers_.carry(std::move(message));
  }
  servers_.settle();
  EXPECT_TRUE(servers_[2].answer<WriteApplied>(asked[0]));
  EXPECT_TRUE(servers_[3].refused(asked[1], Refusal::kOverloaded));
  EXPECT_EQ(version_of(leader_, "k0"), 2U);
}

TEST_F(Admission, LeaderThatKnowsNoWithdrawalsAppendsNothingForOne) {
  const RequestId asked = ask_long(2, client(1));
  servers_[2].take_sent();
  servers_[2].step({ClientGone{asked}});
  raft::Message withdrawal = servers_[2].take_sent().back();
  ASSERT_TRUE(std::exchange(std::get<raft::ForwardRequest>(withdrawal.body).withdraws, false));
  servers_.carry(withdrawal);
  EXPECT_EQ(unapplied(), 0U);
  servers_.settle();
  EXPECT_TRUE(servers_[2].answer<OutcomeUnknown>(asked));
}

TEST_F(Admission, QueriesThroughAllServersLeaveRoomForRenewal) {
  const RequestId grant = leader_.ask(kv::GrantLease{60s}, 10s);
  servers_.settle();
  const kv::LeaseId lease =
      std::get<kv::LeaseGranted>(leader_.answer<WriteApplied>(grant)->result).id;
  for (int server = 1; server <= 3; ++server) {
    for (int i = 0; i < 500; ++i) servers_[server].ask(kv::LeaseQuery{lease}, 10s, client(1));
    if (server == 1) continue;
    for (raft::Message& message : servers_[server].take_sent()) servers_.carry(std::move(message));
  }
  const RequestId renewal = leader_.ask(kv::LeaseQuery{lease, true}, 10s, client(2));
  servers_.settle();
  EXPECT_TRUE(leader_.answer<LeaseQueryDone>(renewal));
}

TEST_F(Admission, DropsLeaseQueryOfClientThatHasLeftButNoRenewal) {
  const RequestId grant = leader_.ask(kv::GrantLease{60s}, 10s);
  servers_.settle();
  const kv::LeaseId lease =
      std::get<kv::LeaseGranted>(leader_.answer<WriteApplied>(grant)->result).id;
  for (const int number : {1, 2}) {
    Server& server = servers_[number];
    const RequestId query = server.ask(kv::LeaseQuery{lease}, 10s);
    const RequestId renewal = server.ask(kv::LeaseQuery{lease, true}, 10s);
    const RequestId half_closed = server.ask(kv::LeaseQuery{lease}, 10s);
    server.step({ClientGone{query}, ClientGone{renewal}, ClientGone{half_closed, true}});
    const ClientRequest unsent{server.next_request(), server.now() + 10s, kv::LeaseQuery{lease}};
    server.step({unsent, ClientGone{unsent.id}});
    EXPECT_TRUE(server.refused(unsent.id, Refusal::kOverloaded));
    // A follower's query waits for no round, so only a withdrawal in the same step stops it.
    std::vector<Input> forwarded;
    for (raft::Message& message : servers_[2].take_sent())
      forwarded.emplace_back(PeerMessage{std::move(message)});
    leader_.step(forwarded);
    servers_.settle();
    EXPECT_TRUE(server.refused(query, Refusal::kOverloaded));
    for (const RequestId id : {renewal, half_closed})
      EXPECT_TRUE(server.answer<LeaseQueryDone>(id));
  }
}

TEST_F(Admission, LongCommandWaitsForLateFollowerForLimitedTime) {
  ask_long(1, client(1));
  servers_.settle();
  servers_.cut_off(3);
  const raft::AppendAccepted late{
      .match_index = leader_.replica().applied_index(), .round = {}, .applies_late = true};
  leader_.hear(3, late);
  const RequestId next = ask_long(1, client(1));
  EXPECT_EQ(unapplied(), 0U);
  for (const Instant end = leader_.now() + 1s; leader_.now() < end; servers_.heartbeat(1))
    leader_.hear(3, late);
  EXPECT_TRUE(leader_.answer<WriteApplied>(next));
}

TEST(LongCommands, MakeSnapshotDueThatSparesNextStartTheirWork) {
  Servers servers(1, {.snapshot_bytes = 1 << 20});
  servers.elect(1);
  for (int i = 0; i < 2000; ++i) servers[1].write(std::to_string(i), "");
  servers.settle();
  ASSERT_FALSE(servers[1].take_snapshot_save());
  const kv::Transaction scan{{}, {kv::GetOperation{}, kv::PutOperation{"0", {}}}, {}};
  for (int i = 0; i < 500; ++i) {
    servers[1].ask(kv::Command(scan), 10s);
    servers.settle();
  }
  EXPECT_LT(servers[1].replica().raft().log().bytes(), 1U << 20);
  EXPECT_TRUE(servers[1].take_snapshot_save());
}

TEST(KeptValues, LeaveMemoryWhenTheyAreCompacted) {
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"history_bytes", 8 << 20}}});
  const auto allocated = [] {
    const auto heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
  };
  const std::size_t before = allocated();
  for (int i = 0; i < 200; ++i) store.apply(put("a", 1 << 20));
  EXPECT_LT(allocated() - before, 32U << 20);
}

TEST(KeptValues, AreRefusedUnlessTheyFitBesideUnappliedWrites) {
  Servers servers(1, {.memory_bytes = 12 << 20});
  servers.elect(1);
  Server& leader = servers[1];
  const auto keep = [&](int count) {
    kv::Transaction transaction;
    for (int i = 0; i < count; ++i) {
      transaction.success.emplace_back(
          kv::PutOperation{.key = std::to_string(i), .value = {}, .keeps_value = true});
    }
    const RequestId id = leader.ask(kv::Command(transaction), 10s);
    for (int i = 0; i < 10; ++i) servers.heartbeat(1);
    return leader.outcome(id);
  };
  for (int i = 0; i < 5; ++i) leader.ask(put(std::to_string(i), 1 << 20), 10s);
  EXPECT_TRUE(std::holds_alternative<NotApplied>(keep(5)));
  EXPECT_TRUE(std::holds_alternative<kv::ChangeRefused>(std::get<WriteApplied>(keep(5)).result));
  keep(3);
  EXPECT_EQ(version_of(leader, "0"), 2U);
  EXPECT_EQ(leader.store().find("0")->value_size(), 1U << 20);
}

}  // namespace
}  // namespace anchor::admission_test
