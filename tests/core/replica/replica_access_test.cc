#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/replica/reads/watches.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/replica/replicas.h"

// The feature level and access control in a cluster.
namespace anchor::replica_access_test {
namespace {

using kv::kAdmin;
using kv::kAnna;
using kv::kBert;

kv::Put put(std::string key, kv::LeaseId lease = {}) {
  return {std::move(key), Bytes(), kv::Always{}, false, lease};
}

kv::Command remove_anna() {
  return kv::ChangeAccess{kv::RemoveUser{"anna"}};
}

kv::Command raise_to_8() {
  return kv::ChangeSettings{{{"feature_level", 8}}};
}

// Three servers, of which n1 leads.
class FeatureLevel : public testing::Test {
 protected:
  raft::ServerStart start_of(int number, std::uint64_t level) {
    raft::ServerStart start = servers_[number].replica().raft().state().start;
    start.feature_level = level;
    return start;
  }
  void report(int to, const std::vector<int>& from, std::uint64_t level = 8) {
    for (const int number : from) servers_[to].step({PeerConnected{start_of(number, level)}});
  }
  // Sends a request, and lets all servers apply it.
  RequestId ask(int number, const Caller& caller, RequestBody body) {
    const RequestId id = servers_[number].ask(std::move(body), 100s, caller);
    servers_.settle();
    servers_.heartbeat(1);
    return id;
  }
  // Returns why the level was not raised; an empty string if it was.
  std::string raise(int number) {
    const Outcome& outcome = servers_[number].outcome(ask(number, {}, raise_to_8()));
    const auto* refused = std::get_if<kv::ChangeRefused>(&std::get<WriteApplied>(outcome).result);
    EXPECT_EQ(servers_[1].store().settings().feature_level, refused != nullptr ? 6U : 8U);
    return refused != nullptr ? refused->message : "";
  }

  Servers servers_ = with_leader();
};

TEST_F(FeatureLevel, LeaderNamesMembersThatHaveNotReportedLevel) {
  report(2, {1, 3});
  report(1, {2}, 7);
  EXPECT_TRUE(raise(2).contains("n2 (older version), n3 (not connected)"));
  report(1, {2, 3});
  EXPECT_EQ(raise(2), "");
}

TEST_F(FeatureLevel, ReceivingServerAlsoChecksMembers) {
  report(1, {2, 3});
  report(2, {3});
  report(2, {1}, 7);
  EXPECT_TRUE(raise(2).contains("n1 (older version)"));
}

TEST_F(FeatureLevel, LearnerMustReportLevel) {
  report(1, {2, 3});
  ask(1, {}, raft::AddServer{id_of(4), "host:1", "host:2", 7, true});
  servers_.join(1);
  EXPECT_TRUE(raise(1).contains("n4 (not connected)"));
  report(1, {4});
  EXPECT_EQ(raise(1), "");
}

TEST_F(FeatureLevel, ReportEndsWithItsConnection) {
  report(1, {2, 3});
  servers_[1].step({PeerDisconnected{start_of(3, 8)}});
  EXPECT_TRUE(raise(1).contains("n3 (not connected)"));
}

TEST_F(FeatureLevel, LevelIsStoredWithUncommittedEntry) {
  report(1, {2, 3});
  EXPECT_EQ(servers_[1].stored_features().level, 6U);
  servers_[1].ask(raise_to_8(), 10s);
  EXPECT_EQ(servers_[1].stored_features().level, 8U);
  servers_[1].restart();
  EXPECT_EQ(servers_[1].store().settings().feature_level, 6U);
  EXPECT_EQ(servers_[1].replica().feature_level(), 8U);
}

class ReplicaAccess : public FeatureLevel {
 protected:
  ReplicaAccess() {
    report(1, {2, 3});
    for (const kv::Command& command : kv::access_setup()) ask(1, command.caller, command);
    ask(1, kAnna, put("a"));
  }
  // Sends a request to the follower n2, and returns its outcome.
  const Outcome& outcome(const Caller& caller, RequestBody body) {
    return servers_[2].outcome(ask(2, caller, std::move(body)));
  }
  bool denied(const Caller& caller, RequestBody body) {
    return denial_in(outcome(caller, std::move(body))) != nullptr;
  }
};

TEST_F(ReplicaAccess, WriteIsJudgedWhenApplied) {
  servers_[1].ask(remove_anna(), 10s, kAdmin);
  EXPECT_TRUE(denied(kAnna, put("a")));
  EXPECT_EQ(version_of(servers_[1], "a"), 1U);
}

TEST_F(ReplicaAccess, CallerInCommandIsIgnored) {
  EXPECT_TRUE(denied({}, kv::by(Caller::server(), put("a"))));
}

TEST_F(ReplicaAccess, ReadsOfEachConsistencyNeedRights) {
  for (const auto how : {Consistency::kLinearizable, Consistency::kLease, Consistency::kStale}) {
    EXPECT_FALSE(denied(kAnna, Read{kv::KeyRange{"a", "c"}, how}));
    EXPECT_TRUE(denied(kAnna, Read{kv::KeyRange{"a", "d"}, how}));
    EXPECT_TRUE(denied(kAnna, Read{"c", how}));
    EXPECT_TRUE(denied({}, Read{"a", how}));
  }
  EXPECT_TRUE(denied(kAnna, Read{.of = "c", .min_revision = kv::Revision(99)}));
  EXPECT_TRUE(denied(kAnna, Read{AccessState()}));
  EXPECT_FALSE(denied(kAnna, Read{AccessState{kv::Right::kUser}}));
}

TEST_F(ReplicaAccess, LeaseIsShownToOwnerWithReadableKeys) {
  const kv::LeaseId lease(1);
  ask(1, kAnna, kv::GrantLease{60s});
  for (const char* key : {"a", "c"}) ask(1, kAnna, put(key, lease));
  EXPECT_TRUE(denied(kBert, kv::LeaseQuery{lease, true}));
  EXPECT_TRUE(denied(kBert, kv::LeaseQuery{lease, false}));
  const auto& told = std::get<LeaseQueryDone>(outcome(kAnna, kv::LeaseQuery{lease, false}));
  EXPECT_EQ(told.answer.value().keys, std::vector<std::string>{"a"});
  EXPECT_EQ(std::get<LeasesRead>(outcome(kBert, Read{AllLeases()})).owner, kBert.user);
  EXPECT_FALSE(std::get<LeasesRead>(outcome(kAdmin, Read{AllLeases()})).owner);
}

TEST_F(ReplicaAccess, DeniedRequestsRenewNeitherLeaseNorSession) {
  ask(1, kAdmin, kv::ChangeSettings{{{"session_ttl_ms", 1000}}});
  ask(1, kAnna, kv::OpenSession{});
  ask(1, kAnna, kv::GrantLease{1s});
  for (const Instant end = servers_[1].now() + 2s; servers_[1].now() < end;) {
    ask(1, kBert, kv::LeaseQuery{kv::LeaseId(1), true});
    ask(1, kBert, kv::Command(put("a"), kv::SessionWrite{kv::SessionId(1), 1}));
  }
  EXPECT_EQ(servers_[1].store().leases().size(), 0U);
  EXPECT_EQ(servers_[1].store().sessions().size(), 0U);
}

TEST_F(ReplicaAccess, MemberChangeNeedsOperateAndAppliedRights) {
  const raft::RemoveServer remove{id_of(3)};
  EXPECT_TRUE(denied(kAnna, remove));
  ask(1, kAdmin, kv::ChangeAccess{kv::SetRole{{"app", {kv::Right::kOperate}}}});
  servers_[1].ask(remove_anna(), 10s, kAdmin);
  EXPECT_TRUE(servers_[1].admin_answer<raft::AdminRefused>(ask(1, kAnna, remove)));
  EXPECT_TRUE(denied(kAnna, remove));
  EXPECT_TRUE(servers_[2].admin_answer<raft::ConfigurationChanged>(ask(2, kBert, remove)));
}

TEST_F(ReplicaAccess, LockNeedsOnlyWriteRightOnItsQueue) {
  EXPECT_EQ(std::get<kv::Denied>(outcome(kAnna, AcquireLock{"n", 60s, 0s})),
            (kv::Denied{kv::Right::kWrite, "anna", kv::KeyRange::of_prefix("lock/n/")}));
  const auto& lock = std::get<LockAnswer>(outcome(kAnna, AcquireLock{"m", 60s, 0s}));
  const ReleaseLock release{"m", std::get<LockAcquired>(lock).token};
  EXPECT_TRUE(denied({}, release));
  EXPECT_TRUE(std::holds_alternative<LockReleased>(std::get<LockAnswer>(outcome(kAnna, release))));
}

TEST_F(ReplicaAccess, WaiterThatLosesItsRightLeavesQueue) {
  const kv::KeyRange queue = kv::KeyRange::of_prefix("lock/m/");
  ask(1, kBert, AcquireLock{"m", 60s, 0s});
  const RequestId waiter = ask(2, kAnna, AcquireLock{"m", 60s, 30s});
  ASSERT_EQ(servers_[1].store().view(queue).count(), 2U);
  ask(1, kAdmin, kv::ChangeAccess{kv::RemoveRole{"app"}});
  EXPECT_TRUE(servers_[2].answer<kv::Denied>(waiter));
  EXPECT_EQ(servers_[1].store().view(queue).count(), 1U);
}

TEST_F(ReplicaAccess, RestartedServerDoesNotAnswerFromOlderRights) {
  const raft::Index before = servers_[2].replica().applied_index();
  ask(1, kAdmin, remove_anna());
  // The first restart must not lower the note.
  for (int i = 0; i < 2; ++i) servers_[2].restart(before);
  EXPECT_FALSE(servers_[2].replica().rights_known());
  EXPECT_TRUE(denied(kAnna, Read{"a", Consistency::kStale}));
  EXPECT_TRUE(servers_[2].replica().rights_known());
}

TEST_F(ReplicaAccess, NoteFollowsOnlyChangesOfRights) {
  const raft::FeatureNote note = servers_[2].stored_features();
  EXPECT_GT(note.access_index, raft::Index());
  ask(1, kAnna, put("a"));
  EXPECT_EQ(servers_[2].stored_features(), note);
  ask(1, kAdmin, kv::ChangeAccess{kv::SwitchAccess{false}});
  EXPECT_EQ(servers_[2].stored_features(), (raft::FeatureNote{kv::kLowestLevel, {}}));
}

TEST(WatchRights, WatchEndsWhenItsCallerMayNotReadAllKeys) {
  kv::Store store;
  Watches watches;
  const auto denied = [&](WatchId id) {
    return std::holds_alternative<kv::Denied>(watches.read(id, store, 1000));
  };
  const WatchId anonymous = watches.open({"a"}, {});
  const WatchId wide = watches.open({"", true}, {}, kBert);
  const WatchId anna = watches.open({"a", true}, {}, kAnna);
  const WatchId bert = watches.open({"a", true}, {}, kBert);
  watches.notice(store);
  for (const WatchId id : {anonymous, wide, anna, bert}) EXPECT_FALSE(denied(id));

  store = kv::with_users(store);
  EXPECT_EQ(watches.notice(store), (std::vector{anonymous, wide}));
  EXPECT_TRUE(denied(anonymous) && denied(wide));

  store.apply(kv::by(kAdmin, remove_anna()));
  store.apply(kv::by(kAdmin, put("a")));
  EXPECT_EQ(watches.notice(store), (std::vector{anna, bert}));
  EXPECT_TRUE(denied(anna));
  EXPECT_FALSE(denied(bert));
  EXPECT_EQ(watches.size(), 1U);
}

// Returns whether the change ends an idle watch of anna.
bool ends_after(const kv::ChangeAccess::Change& change) {
  kv::Store store = kv::with_users();
  Watches watches;
  const WatchId id = watches.open({"a", true}, {}, kAnna);
  watches.notice(store);
  EXPECT_TRUE(std::holds_alternative<Watches::Events>(watches.read(id, store, 1000)));
  store.apply(kv::by(kAdmin, kv::ChangeAccess{change}));
  return watches.notice(store) == std::vector{id} &&
         std::holds_alternative<kv::Denied>(watches.read(id, store, 1000));
}

TEST(WatchRights, EachWayToLoseTheRightEndsWatch) {
  EXPECT_TRUE(ends_after(kv::SetRole{{.name = "app"}}));
  EXPECT_TRUE(ends_after(kv::RemoveRole{"app"}));
  EXPECT_TRUE(ends_after(kv::ChangeUser{"anna", std::vector<std::string>()}));
  EXPECT_TRUE(ends_after(kv::RevokeToken{"anna", kAnna.credential}));
  EXPECT_FALSE(ends_after(kv::RemoveUser{"bert"}));
}

TEST(WatchRights, RightThatWasLostWithoutAccessControlEndsWatchLater) {
  kv::Store store = kv::with_users();
  store.apply(kv::by(kAdmin, kv::ChangeAccess{kv::SwitchAccess{false}}));
  store.apply(kv::ChangeAccess{kv::SetRole{{.name = "app"}}});
  Watches watches;
  const WatchId id = watches.open({"a", true}, {}, kAnna);
  watches.notice(store);
  EXPECT_TRUE(std::holds_alternative<Watches::Events>(watches.read(id, store, 1000)));
  store.apply(kv::by(kAdmin, kv::ChangeAccess{kv::SwitchAccess{true}}));
  EXPECT_EQ(watches.notice(store), std::vector{id});
}

TEST(WatchRights, VersionOfUserFollowsOnlyItsOwnChangesAndRestores) {
  kv::Access access = kv::with_users().access();
  const auto before = access.version_of(kAnna.user);
  ASSERT_TRUE(access.apply({kv::SetRole{{.name = "other"}}}));
  ASSERT_TRUE(access.apply({kv::RemoveUser{"bert"}}));
  EXPECT_EQ(access.version_of(kAnna.user), before);
  EXPECT_EQ(access.version_of(kBert.user), std::nullopt);

  std::vector<kv::ItemRef> records;
  for (auto at = access.records().begin(); at.valid(); at.next()) records.emplace_back(at.item());
  kv::Access restored = kv::Access::restore(records).value();
  EXPECT_EQ(restored.version_of(kAnna.user), access.version());
  ASSERT_TRUE(restored.apply({kv::SetRole{{.name = "app"}}}));
  EXPECT_EQ(restored.version_of(kAnna.user), access.version() + 1);
}

}  // namespace
}  // namespace anchor::replica_access_test
