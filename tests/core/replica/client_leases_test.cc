#include "core/replica/leases/client_leases.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/commands/lease_query.h"
#include "core/kv/store/store.h"
#include "core/replica/replica.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/replica/replicas.h"

namespace anchor::lease_expiry_test {
namespace {

constexpr std::int64_t kDriftPpm = 10'000;

// Time after which a lease of 1 s expires: its TTL has passed even on the slowest clock.
constexpr Duration kLonger = 1025ms;

Instant at(Duration since) {
  return Instant() + since;
}

kv::Store with_leases(int count, int keys_each = 0) {
  kv::Store store;
  for (int lease = 1; lease <= count; ++lease) {
    store.apply(kv::GrantLease{1s});
    for (int key = 0; key < keys_each; ++key) {
      kv::Put put{
          .key = std::to_string(lease) + "-" + std::to_string(key), .value = {}, .condition = {}};
      put.lease = kv::LeaseId(static_cast<std::uint64_t>(lease));
      store.apply(put);
    }
  }
  return store;
}

// Makes this server the leader, and loads all leases.
void begin(LeaseExpiry& expiry, const kv::Store& store, Duration since) {
  expiry.begin(store.leases(), at(since));
  while (expiry.loading()) expiry.advance(store.leases());
}

Duration remaining(const LeaseExpiry& expiry, const kv::Store& store, std::uint64_t id,
                   Duration since) {
  return expiry.remaining(*store.leases().find(kv::LeaseId(id)), at(since));
}

std::vector<kv::LeaseId> due_at(LeaseExpiry& expiry, const kv::Store& store, Duration since) {
  return expiry.take_expired(store.leases(), at(since), 3).leases;
}

TEST(LeaseExpiry, NewLeaderRestartsFullTtlOfEveryLease) {
  const kv::Store store = with_leases(2);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 5s);
  EXPECT_TRUE(due_at(expiry, store, 6s).empty());
  EXPECT_EQ(due_at(expiry, store, 5s + kLonger).size(), 2U);
}

TEST(LeaseExpiry, KeepAliveExtendsLease) {
  const kv::Store store = with_leases(2);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  expiry.renewed(kv::LeaseId(2), 1s, at(500ms));
  EXPECT_EQ(due_at(expiry, store, kLonger), std::vector{kv::LeaseId(1)});
  EXPECT_EQ(due_at(expiry, store, 500ms + kLonger), std::vector{kv::LeaseId(2)});
}

// This TTL in microseconds, multiplied by a million, does not fit into 64 bits.
TEST(LeaseExpiry, LongestTtlDoesNotOverflow) {
  kv::Store store;
  store.apply(kv::GrantLease{kv::kLeaseTtlMost});
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  EXPECT_TRUE(due_at(expiry, store, kv::kLeaseTtlMost).empty());
  EXPECT_GT(remaining(expiry, store, 1, 0s), kv::kLeaseTtlMost - 1ms);
  EXPECT_EQ(due_at(expiry, store, kv::kLeaseTtlMost * 103 / 100).size(), 1U);
}

TEST(LeaseExpiry, RemainingTimeFallsToZero) {
  const kv::Store store = with_leases(1);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  EXPECT_GT(remaining(expiry, store, 1, 0s), 999ms);
  EXPECT_LE(remaining(expiry, store, 1, 0s), 1s);
  EXPECT_LT(remaining(expiry, store, 1, 500ms), 510ms);
  EXPECT_GT(remaining(expiry, store, 1, 500ms), 490ms);
  EXPECT_EQ(remaining(expiry, store, 1, 2s), 0s);
}

TEST(LeaseExpiry, OnlyLeaderExpiresLeases) {
  const kv::Store store = with_leases(1);
  LeaseExpiry expiry(kDriftPpm);
  expiry.renewed(kv::LeaseId(1), 1s, at(0s));
  EXPECT_FALSE(expiry.next_expiry());
  begin(expiry, store, 0s);
  EXPECT_TRUE(expiry.next_expiry());
  expiry.end();
  EXPECT_FALSE(expiry.next_expiry());
}

TEST(LeaseExpiry, ExpiryCarriesTermAndIsFinal) {
  const kv::Store store = with_leases(1);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  const auto expire = expiry.take_expired(store.leases(), at(kLonger), 3);
  EXPECT_EQ(expire.term, 3U);
  EXPECT_TRUE(expiry.expiring(kv::LeaseId(1)));
  EXPECT_EQ(remaining(expiry, store, 1, kLonger), 0s);
  for (const kv::LeaseId id : expire.leases) expiry.deleted(id);
  EXPECT_FALSE(expiry.any_expiring());
  EXPECT_FALSE(expiry.expiring(kv::LeaseId(1)));
  EXPECT_FALSE(expiry.next_expiry());
}

TEST(LeaseExpiry, ExpiryIsRetriedIfItCouldNotBeProposed) {
  const kv::Store store = with_leases(1);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  expiry.postpone(expiry.take_expired(store.leases(), at(2s), 3), at(5s));
  EXPECT_FALSE(expiry.expiring(kv::LeaseId(1)));
  EXPECT_EQ(expiry.next_expiry(), at(5s));
  EXPECT_EQ(remaining(expiry, store, 1, 2s), 0s);
  EXPECT_EQ(due_at(expiry, store, 5s).size(), 1U);
}

TEST(LeaseExpiry, ManyLeasesExpireInBatches) {
  const kv::Store store = with_leases(2500);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  EXPECT_EQ(due_at(expiry, store, 2s).size(), 1000U);
  EXPECT_EQ(due_at(expiry, store, 2s).size(), 1000U);
  EXPECT_EQ(due_at(expiry, store, 2s).size(), 500U);
}

TEST(LeaseExpiry, LeaseWithManyKeysExpiresAlone) {
  const kv::Store store = with_leases(3, 6000);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  EXPECT_EQ(due_at(expiry, store, 2s).size(), 1U);
  EXPECT_EQ(due_at(expiry, store, 2s).size(), 1U);
}

TEST(LeaseExpiry, RevokedLeasesAreRemovedWhenOthersAreGranted) {
  kv::Store store = with_leases(3000);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  for (std::uint64_t id = 1; id <= 2900; ++id) store.apply(kv::RevokeLease{kv::LeaseId(id)});
  EXPECT_EQ(expiry.size(), 3000U);
  for (int granted = 0; granted < 1500; ++granted) expiry.forget_deleted(store.leases());
  EXPECT_EQ(expiry.size(), 100U);
  EXPECT_EQ(due_at(expiry, store, 2s).size(), 100U);
}

// --- Many leases, which must not delay heartbeats ------------------------------------------------

TEST(LeaseExpiry, NewLeaderLoadsLeasesInBatches) {
  const kv::Store store = with_leases(25);
  LeaseExpiry expiry(kDriftPpm, 10);
  expiry.begin(store.leases(), at(0s));
  for (const std::size_t taken_in : {0U, 10U, 20U, 25U}) {
    EXPECT_EQ(expiry.size(), taken_in);
    EXPECT_EQ(expiry.loading(), taken_in < 25);
    EXPECT_GT(remaining(expiry, store, 25, 0s), 900ms) << "loaded or not";
    expiry.advance(store.leases());
  }
}

TEST(LeaseExpiry, NewLeaderLoadsChosenIdsUpToTheHighest) {
  kv::Store store = kv::at_etcd_level(with_leases(1));
  const std::vector ids{kv::LeaseId(1), kv::LeaseId(1000), kv::LeaseId(UINT64_MAX)};
  for (const kv::LeaseId id : ids) store.apply(kv::GrantLease{1s, id});
  LeaseExpiry expiry(kDriftPpm, 1);
  begin(expiry, store, 0s);
  for (const kv::LeaseId id : ids) EXPECT_EQ(due_at(expiry, store, kLonger), std::vector{id});
}

TEST(LeaseExpiry, LoadingPreservesEarlierKeepAlive) {
  const kv::Store store = with_leases(2);
  LeaseExpiry expiry(kDriftPpm, 1);
  expiry.begin(store.leases(), at(0s));
  expiry.renewed(kv::LeaseId(2), 1s, at(500ms));
  while (expiry.loading()) expiry.advance(store.leases());
  EXPECT_EQ(due_at(expiry, store, kLonger), std::vector{kv::LeaseId(1)});
  EXPECT_TRUE(due_at(expiry, store, 400ms + kLonger).empty());
}

TEST(LeaseExpiry, FormerLeaderRemovesLeasesInBatches) {
  const kv::Store store = with_leases(25);
  LeaseExpiry expiry(kDriftPpm, 10);
  begin(expiry, store, 0s);
  expiry.end();
  for (const std::size_t left : {25U, 15U, 5U, 0U}) {
    EXPECT_EQ(expiry.size(), left);
    expiry.advance(store.leases());
  }
}

TEST(LeaseExpiry, LeaderElectedAgainRestartsFullTtl) {
  const kv::Store store = with_leases(2);
  LeaseExpiry expiry(kDriftPpm);
  begin(expiry, store, 0s);
  expiry.end();
  begin(expiry, store, 900ms);
  EXPECT_TRUE(due_at(expiry, store, 800ms + kLonger).empty());
  EXPECT_EQ(due_at(expiry, store, 900ms + kLonger).size(), 2U);
}

}  // namespace
}  // namespace anchor::lease_expiry_test

namespace anchor::replica_leases_test {
namespace {

// Grants a lease to a client of this server. Requires: the cluster has a leader.
kv::LeaseId grant(Servers& servers, int server, Duration ttl) {
  const RequestId id = servers[server].ask(kv::Command(kv::GrantLease{ttl}), 10s);
  servers.settle();
  const auto* applied = servers[server].answer<WriteApplied>(id);
  return std::get<kv::LeaseGranted>(applied->result).id;
}

void put_with(Servers& servers, std::string key, kv::LeaseId lease) {
  kv::Put put{.key = std::move(key), .value = {}, .condition = {}};
  put.lease = lease;
  servers[1].ask(kv::Command(std::move(put)), 10s);
  servers.settle();
}

RequestId keep_alive(Servers& servers, int server, kv::LeaseId lease) {
  return servers[server].ask(kv::LeaseQuery{.id = lease, .keep_alive = true}, 10s);
}

// Advances the time in steps of a heartbeat interval, so that the leader stays the leader.
void pass(Servers& servers, Duration time, int leader = 1) {
  const Duration step = Replica::Options().raft.heartbeat_interval;
  for (Duration passed{}; passed < time; passed += step) {
    for (int server = 1; server <= 3; ++server) {
      if (server != leader) servers[server].wait(step);
    }
    servers.heartbeat(leader);
  }
}

bool has_lease(Servers& servers, int server, kv::LeaseId lease) {
  return servers[server].store().leases().find(lease).has_value();
}

TEST(ReplicaLeases, ExpiredLeaseIsDeletedWithItsKeysOnEveryServer) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 2, 1s);
  put_with(servers, "a", lease);
  pass(servers, 900ms);
  EXPECT_TRUE(has_lease(servers, 1, lease));
  pass(servers, 300ms);
  for (int server = 1; server <= 3; ++server) {
    EXPECT_FALSE(has_lease(servers, server, lease)) << server;
    EXPECT_EQ(version_of(servers[server], "a"), 0U) << server;
  }
}

TEST(ReplicaLeases, KeepAliveWorksThroughEveryServer) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 1s);
  for (int server = 1; server <= 3; ++server) {
    pass(servers, 800ms);
    const RequestId kept = keep_alive(servers, server, lease);
    servers.settle();
    servers.heartbeat(1);
    const auto* told = servers[server].answer<LeaseQueryDone>(kept);
    ASSERT_TRUE(told && told->answer) << server;
    EXPECT_EQ(told->answer->ttl, 1s);
  }
  EXPECT_TRUE(has_lease(servers, 1, lease));
}

// Otherwise a deposed leader could confirm a keep-alive that its successor does not know of.
TEST(ReplicaLeases, KeepAliveIsAnsweredOnlyByConfirmedLeader) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 10s);
  servers.cut_off(1);
  const RequestId kept = keep_alive(servers, 1, lease);
  servers.settle();
  EXPECT_FALSE(servers[1].answered(kept));
  servers.elect(2);
  servers.reconnect(1);
  servers.heartbeat(2);
  servers.settle();
  servers.heartbeat(2);
  servers.settle();
  ASSERT_TRUE(servers[1].answer<LeaseQueryDone>(kept)) << "the next leader has answered it";
  EXPECT_EQ(servers[1].store().revision(), servers[2].store().revision());
}

TEST(ReplicaLeases, DelayedForwardedKeepAliveConfirmsOnlyItself) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 10s);
  keep_alive(servers, 3, lease);
  const std::vector<raft::Message> delayed = servers[3].take_sent();
  servers.cut_off(1);
  servers.elect(2);
  ASSERT_TRUE(servers[1].leads());
  const RequestId later = keep_alive(servers, 1, lease);
  servers[1].take_sent();
  servers[1].hear(delayed.at(0));
  EXPECT_EQ(servers[1].sent<raft::ForwardReply>().size(), 1U);
  EXPECT_FALSE(servers[1].answered(later));
}

TEST(ReplicaLeases, NewLeaderRestartsFullTtl) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 2s);
  pass(servers, 1500ms);
  servers.cut_off(1);
  servers.elect(2);
  pass(servers, 1500ms, 2);
  EXPECT_TRUE(has_lease(servers, 2, lease));
  pass(servers, 1s, 2);
  EXPECT_FALSE(has_lease(servers, 2, lease));
}

TEST(ReplicaLeases, KeepAliveFollowsNewLeader) {
  for (const int successor : {2, 3}) {
    Servers servers = with_leader();
    const kv::LeaseId lease = grant(servers, 1, 60s);
    servers.cut_off(1);
    const RequestId kept = keep_alive(servers, 2, lease);
    const RequestId written = servers[2].write("a");
    servers.settle();
    servers.elect(successor);
    const auto* told = servers[2].answer<LeaseQueryDone>(kept);
    EXPECT_TRUE(told && told->answer) << successor;
    EXPECT_FALSE(servers[2].answer<WriteApplied>(written)) << "a write is never sent twice";
  }
}

TEST(ReplicaLeases, KeepAliveThatWaitedThroughPausesCounts) {
  Servers servers(1);
  servers.elect(1);
  const kv::LeaseId renewed = grant(servers, 1, 5s);
  const kv::LeaseId abandoned = grant(servers, 1, 5s);
  servers[1].ask(kv::Command(kv::OpenSession{}), 10s);
  for (int pause = 0; pause < 2; ++pause) {
    servers.settle();
    servers[1].wait(3600s);
  }
  servers.heartbeat(1);
  EXPECT_EQ(servers[1].store().sessions().size(), 1U);
  keep_alive(servers, 1, renewed);
  for (const Instant end = servers[1].now() + 1300ms; servers[1].now() < end;) servers.heartbeat(1);
  EXPECT_TRUE(has_lease(servers, 1, renewed));
  EXPECT_FALSE(has_lease(servers, 1, abandoned));
}

TEST(ReplicaLeases, EndlessPausesDoNotPreventExpiry) {
  Servers servers(1);
  servers.elect(1);
  const kv::LeaseId lease = grant(servers, 1, 5s);
  for (int pause = 0; pause < 50; ++pause) {
    servers[1].wait(2s);
    servers.settle();
  }
  EXPECT_FALSE(has_lease(servers, 1, lease));
}

// etcd #15247: a deposed leader must not expire leases by its timer.
TEST(ReplicaLeases, DisconnectedLeaderExpiresNone) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 1s);
  servers.cut_off(1);
  servers[1].wait(2s);
  servers.elect(2);
  const RequestId kept = keep_alive(servers, 2, lease);
  servers.settle();
  servers.reconnect(1);
  servers.heartbeat(2);
  servers.settle();
  ASSERT_TRUE(servers[2].answer<LeaseQueryDone>(kept));
  EXPECT_TRUE(servers[2].answer<LeaseQueryDone>(kept)->answer);
  EXPECT_TRUE(has_lease(servers, 1, lease));
  EXPECT_TRUE(has_lease(servers, 2, lease));
}

// If the leader fails, the entry that expires the lease may be lost, and the lease continues.
TEST(ReplicaLeases, LeaseIsReportedAsGoneOnlyAfterExpiryIsCommitted) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 1s);
  pass(servers, 1s);
  servers[1].wait(25ms);
  const RequestId kept = keep_alive(servers, 1, lease);
  // Delivers a round that confirms the leader, but not the entry that expires the lease.
  for (raft::Message& message : servers[1].take_sent()) {
    auto* append = std::get_if<raft::AppendEntries>(&message.body);
    if (append != nullptr) append->entries.clear();
    servers.carry(std::move(message));
  }
  for (int server = 2; server <= 3; ++server) {
    for (raft::Message& message : servers[server].take_sent()) servers.carry(std::move(message));
  }
  EXPECT_TRUE(has_lease(servers, 1, lease));
  EXPECT_FALSE(servers[1].answered(kept));
  servers.heartbeat(1);
  servers.heartbeat(1);
  ASSERT_TRUE(servers[1].answer<LeaseQueryDone>(kept));
  EXPECT_FALSE(servers[1].answer<LeaseQueryDone>(kept)->answer);
  EXPECT_FALSE(has_lease(servers, 1, lease));
}

TEST(ReplicaLeases, ExpiryOfAnotherTermIsIgnored) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 60s);
  const std::uint64_t term = servers[1].term().value();
  // The command comes from a client of the leader itself, so the leader proposes it.
  servers[1].ask(kv::Command(kv::ExpireLeases{.term = term - 1, .leases = {lease}}), 10s);
  servers.settle();
  EXPECT_TRUE(has_lease(servers, 1, lease));
}

TEST(ReplicaLeases, ForwardedExpiryIsRejected) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 60s);
  const std::uint64_t term = servers[1].term().value();
  const RequestId forged =
      servers[2].ask(kv::Command(kv::ExpireLeases{.term = term, .leases = {lease}}), 10s);
  servers.settle();
  const auto* applied = servers[2].answer<WriteApplied>(forged);
  ASSERT_NE(applied, nullptr);
  EXPECT_TRUE(std::holds_alternative<kv::InvalidCommand>(applied->result));
  EXPECT_TRUE(has_lease(servers, 1, lease));
}

TEST(ReplicaLeases, QueryReturnsKeysAndRemainingTime) {
  Servers servers = with_leader();
  const kv::LeaseId lease = grant(servers, 1, 60s);
  put_with(servers, "b", lease);
  put_with(servers, "a", lease);
  const RequestId asked = servers[3].ask(kv::LeaseQuery{.id = lease}, 10s);
  servers.settle();
  const auto* told = servers[3].answer<LeaseQueryDone>(asked);
  ASSERT_TRUE(told && told->answer);
  EXPECT_EQ(told->answer->keys, (std::vector<std::string>{"a", "b"}));
  EXPECT_GT(told->answer->remaining, 59s);
  EXPECT_LE(told->answer->remaining, 60s);
  EXPECT_FALSE(told->answer->more_keys);
}

TEST(ReplicaLeases, KeepAliveReportsUnknownLease) {
  Servers servers = with_leader();
  const RequestId asked = keep_alive(servers, 2, kv::LeaseId(77));
  servers.settle();
  const auto* told = servers[2].answer<LeaseQueryDone>(asked);
  ASSERT_TRUE(told);
  EXPECT_FALSE(told->answer);
}

TEST(ReplicaLeases, AreListed) {
  Servers servers = with_leader();
  grant(servers, 1, 60s);
  grant(servers, 2, 70s);
  const RequestId asked = servers[2].ask(Read{.of = AllLeases()}, 10s);
  servers.settle();
  servers.heartbeat(1);
  const auto* read = servers[2].answer<LeasesRead>(asked);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->leases.size(), 2U);
}

// Later writes with this number get the answer to the first one, which does not belong to their
// command.
TEST(ReplicaLeases, ReusedSequenceNumberDoesNotChangeTtl) {
  Servers servers = with_leader();
  const kv::LeaseId shared = grant(servers, 1, 60s);
  servers[1].ask(kv::Command(kv::OpenSession{}), 10s);
  servers.settle();
  const auto write = [&](kv::CommandBody body, std::uint64_t number) {
    const kv::SessionWrite session{kv::SessionId(1), number};
    const RequestId id = servers[1].ask(kv::Command(std::move(body), session), 10s);
    servers.settle();
    return servers[1].answer<WriteApplied>(id);
  };
  kv::Put leased{.key = "a", .value = {}, .condition = {}};
  leased.lease = shared;
  ASSERT_TRUE(write(leased, 1));
  const auto* erased = write(kv::Delete{"a", kv::Always{}}, 1);
  ASSERT_TRUE(erased && std::holds_alternative<kv::PutDone>(erased->result));
  kv::Put brief{.key = "a", .value = {}, .condition = {}};
  brief.ttl = 1s;
  ASSERT_TRUE(write(brief, 1));
  servers.heartbeat(1);
  pass(servers, 2s);
  EXPECT_TRUE(has_lease(servers, 1, shared)) << "the later writes do not change its TTL";
  EXPECT_EQ(version_of(servers[2], "a"), 1U);
}

TEST(ReplicaLeases, RevokedLeasesAreForgotten) {
  Servers servers = with_leader();
  for (int i = 0; i < 10; ++i) {
    const kv::LeaseId lease = grant(servers, 1, std::chrono::hours(1));
    servers[1].ask(kv::Command(kv::RevokeLease{lease}), 10s);
    servers.settle();
  }
  const auto deadline = servers[1].replica().deadline();
  EXPECT_LT(*deadline - servers[1].now(), std::chrono::hours(1));
  pass(servers, 200ms);
  EXPECT_EQ(servers[1].store().leases().size(), 0U);
}

}  // namespace
}  // namespace anchor::replica_leases_test
