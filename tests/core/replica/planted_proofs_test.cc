#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/etcd/queues.h"
#include "core/etcd/watch_session.h"
#include "core/raft/inspect/peer_checks.h"
#include "core/repair/holdings.h"
#include "core/start/forced_start.h"
#include "tests/core/raft/members.h"
#include "tests/core/raft/votes.h"
#include "tests/core/replica/lock_node.h"
#include "tests/core/replica/replicas.h"

// Each test shows a promise of the manual that one of the planted bugs breaks.
namespace anchor::planted_proofs_test {
namespace {

constexpr Duration kTimeout = raft::Options{}.election_timeout;
constexpr Duration kHeartbeat = raft::Options{}.heartbeat_interval;

// --- Reads and writes ---------------------------------------------------------------------------

// Returns three servers that have applied a = "old". n1 leads.
Servers with_old_value() {
  Servers servers = with_leader();
  servers[1].write("a", "old");
  servers.settle();
  servers.heartbeat(1);
  return servers;
}

TEST(PlantedProof, AgeIsUpperBoundAfterLateAnswerToRepeatedRequest) {
  Servers servers = with_old_value();
  Server& follower = servers[2];
  const raft::ReadIndexReply late{.context = 1,
                                  .requester_boot = raft::Boot(1),
                                  .read_index = follower.replica().applied_index()};
  follower.read("a");
  servers.cut_off(2);
  const RequestId write = servers[1].write("a", "new");
  servers.settle();
  ASSERT_TRUE(servers[1].answer<WriteApplied>(write));
  const Instant outdated_since = follower.now();
  follower.wait(2 * kHeartbeat);
  ASSERT_EQ(follower.sent<raft::ReadIndexRequest>().size(), 1U);
  follower.hear(1, late);

  const auto* found = follower.answer<ReadDone>(follower.ask(Read{"a", Consistency::kStale}, 4s));
  ASSERT_TRUE(found && found->item && found->age);
  ASSERT_EQ(found->item->copy_of_value(), "old");
  EXPECT_GE(*found->age, follower.now() - outdated_since);
}

TEST(PlantedProof, ForwardedWriteIsAnsweredByItsDeadlineWhileLeadersChange) {
  Servers servers = with_leader();
  Server& follower = servers[2];
  const Instant deadline = follower.now() + 4s;
  const RequestId write = follower.write("a", "1", 4s);
  ASSERT_EQ(follower.sent<raft::ForwardRequest>().size(), 1U);
  for (int leader = 3; follower.now() < deadline; leader = leader == 3 ? 1 : 3) {
    follower.hear({.from = {id_of(leader), {}},
                   .from_boot = raft::Boot(1),
                   .to = {id_of(2), {}},
                   .term = follower.term().next(),
                   .body = raft::heartbeat()});
    follower.complete_writes();
    follower.wait(500ms);
  }
  EXPECT_TRUE(follower.answered(write));
}

TEST(PlantedProof, SerializableReadWithoutLeaderDoesNotMissAcknowledgedWrite) {
  Servers servers = with_old_value();
  Server& follower = servers[2];
  etcd::Backend backend(follower.replica(), nullptr);
  const RequestId write = follower.write("a", "new");
  servers.settle();
  const auto* done = etcd::result_in<kv::PutDone>(follower.outcome(write));
  ASSERT_TRUE(done);
  const kv::Revision acknowledged = backend.revision_for(*done);
  follower.wait(2 * kTimeout);
  ASSERT_FALSE(follower.replica().raft().leader());
  ASSERT_LT(follower.store().revision(), acknowledged);

  const RequestId read = follower.ask(backend.read_of("a", /*serializable=*/true), 4s);
  follower.wait(4s);
  ASSERT_TRUE(follower.answered(read));
  const auto* found = follower.answer<ReadDone>(read);
  EXPECT_TRUE(found == nullptr || found->revision >= acknowledged) << "the read misses the write";
}

TEST(PlantedProof, WatchGetsProgressNoticeWithinTwoIntervalsAfterEvent) {
  Servers servers(1);
  servers.elect(1);
  etcd::Backend backend(servers[1].replica(), nullptr);
  WatchPump pump(servers[1].store());
  etcd::WatchSessions sessions(backend, pump, {.progress_interval = 5s});
  sessions.turn(Instant());
  etcd::WatchSession session(sessions, Caller(), {[] {}, [] {}});
  const auto sends = [&]<typename Kind>(const Kind& /*kind*/) {
    const auto response = session.next();
    return response && std::holds_alternative<Kind>(response->body);
  };
  session.take(etcd::CreateWatch{.range = kv::KeyRange::of_key("a"), .notifies_progress = true});
  ASSERT_TRUE(sends(etcd::WatchResponse::Created{}));
  servers[1].write("a");
  servers.settle();
  pump.turn();
  ASSERT_TRUE(sends(etcd::WatchResponse::Events{etcd::WatchEvents({})}));

  for (const Duration time : {5s, 10s}) sessions.turn(Instant(time));
  EXPECT_TRUE(sends(etcd::WatchResponse::Progress{}));
}

// --- Locks --------------------------------------------------------------------------------------

TEST(PlantedProof, LateReleaseDoesNotGiveLockSecondHolder) {
  LockNode node;
  const RequestId former = node.acquire("a");
  const RequestId holder = node.acquire("a", 60s);
  const RequestId waiter = node.acquire("a", 60s);
  node.release("a", node.token(former));
  ASSERT_NE(node.token(holder), kv::Revision());
  node.release("a", node.token(former));
  EXPECT_EQ(node.token(waiter), kv::Revision()) << "the lock has two holders";
}

// etcd's calls for the lock "m" on a single server.
class LockCalls {
 public:
  LockCalls() { servers_.elect(1); }

  void grant(kv::LeaseId lease) {
    servers_[1].ask(kv::GrantLease{60s, lease}, 4s);
    settle();
  }
  etcd::Queues::CallId lock(kv::LeaseId lease) {
    const etcd::Queues::CallId id{.sequence = ++last_call_};
    queues_.enter(id, {.name = "m", .lease = lease}, [](const etcd::Queues::Answer&) {});
    settle();
    return id;
  }
  void abandon(etcd::Queues::CallId id) {
    queues_.abandon(id);
    settle();
  }
  bool has_key(kv::LeaseId lease) {
    return version_of(servers_[1], kv::key_in_queue("m", kv::etcd_id_of(lease))) != 0;
  }

 private:
  RequestId submit(RequestBody&& body, const Caller& caller, etcd::Backend::Answered&& answered) {
    const RequestId id = servers_[1].ask(std::move(body), 4s, caller);
    unanswered_.emplace(id, std::move(answered));
    return id;
  }
  void settle() {
    for (servers_.settle(); !unanswered_.empty(); servers_.settle()) {
      auto request = unanswered_.extract(unanswered_.begin());
      request.mapped()(Outcome(servers_[1].outcome(request.key())));
    }
  }

  Servers servers_{1};
  etcd::Backend backend_{servers_[1].replica(), std::bind_front(&LockCalls::submit, this)};
  WatchPump pump_{servers_[1].store()};
  etcd::Queues queues_{backend_, pump_};
  std::map<RequestId, etcd::Backend::Answered> unanswered_;
  std::uint64_t last_call_ = 0;
};

TEST(PlantedProof, FailedLockCallKeepsKeyThatLaterCallHasWritten) {
  const kv::LeaseId holder(1);
  const kv::LeaseId waiter(2);
  LockCalls calls;
  for (const kv::LeaseId lease : {holder, waiter}) calls.grant(lease);
  calls.lock(holder);
  const etcd::Queues::CallId first = calls.lock(waiter);
  calls.lock(waiter);
  ASSERT_TRUE(calls.has_key(waiter));
  calls.abandon(first);
  EXPECT_TRUE(calls.has_key(waiter));
}

// --- Leadership ---------------------------------------------------------------------------------

// A leader asks for no timeout of its own once the link is fast again.
TEST(PlantedProof, FailoverIsFastTenSecondsAfterLinkHasImproved) {
  raft::Server follower(raft::Start{});
  raft::Round round(1);
  follower.hear(2, raft::Term(1), raft::Heartbeat{.round = round, .timeout = 2s});
  follower.complete_writes();
  for (const Instant end = follower.now() + 10s; follower.now() < end;) {
    follower.wait(kHeartbeat);
    round = round.next();
    follower.hear(2, raft::Term(1), raft::heartbeat(round.value()));
  }
  ASSERT_TRUE(follower.follows());
  follower.wait(2 * kTimeout);
  EXPECT_TRUE(follower.campaigns());
}

TEST(PlantedProof, FollowerKeepsPromiseThatItGaveForSmallHeartbeat) {
  raft::Server follower(raft::Start{});
  follower.hear(3, raft::Term(1), raft::heartbeat());
  follower.complete_writes();
  follower.wait(kTimeout - 1ms);
  follower.hear(3, raft::Term(1), raft::Heartbeat{.round = raft::Round(2)});
  const Duration promise = follower.take<raft::HeartbeatReply>(3).at(0).promise;
  follower.wait(promise - 1ms);
  EXPECT_FALSE(raft::grants(follower, 2, raft::position(9, 1)));
}

// --- Members and repairs ------------------------------------------------------------------------

TEST(PlantedProof, ServerIsAcceptedAfterItsUncommittedEntriesWereTruncated) {
  raft::Server server(raft::Start{.configuration = raft::configuration_of(5), .start_number = 40});
  raft::make_established_leader(server);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(server.propose());
  raft::acknowledge_all(server, {2});
  raft::pass(server, 2s, {2, 3, 4, 5});
  server.complete_writes();
  ASSERT_EQ(server.commit_index(), 1U);
  // s3 leads now, and replaces the three entries of s1 and s2 with one. Then s2 restarts.
  server.hear(3, raft::Term(2),
              raft::AppendEntries{.previous = raft::position(1, 1),
                                  .commit_index = raft::Index(2),
                                  .round = {},
                                  .entries = {raft::entry_at(2, 2)}});
  const auto refusal = raft::refuse_start(server.raft(), {.peer = raft::peer_of(2),
                                                          .boot = raft::Boot(2),
                                                          .number = 7,
                                                          .term = raft::Term(2),
                                                          .last_index = raft::Index(2)});
  EXPECT_FALSE(refusal) << refusal->reason;
}

TEST(PlantedProof, RemovalIsRefusedIfQuorumWouldNeedServerThatIsBeingRepaired) {
  raft::Server leader(raft::Start{});
  raft::make_established_leader(leader);
  leader.hear(3, leader.term(),
              raft::AppendAccepted{.match_index = {}, .round = {}, .log_end_unknown = true},
              raft::Boot(2));
  const auto removal = leader.change(raft::remove(2));
  ASSERT_FALSE(removal);
  EXPECT_EQ(raft::reason_of(removal), raft::AdminRefusal::kQuorumAtRisk);
}

class NoSnapshotFiles final : public storage::SnapshotFiles {
 public:
  Result<std::vector<std::string>> list() override { return {}; }
  Result<std::uint64_t> size_bytes(std::string_view) override { return failure("no file"); }
  Result<Bytes> read(std::string_view, std::uint64_t, std::size_t) override {
    return failure("no file");
  }
  Result<void> create(std::string_view) override { return failure("read-only"); }
  Result<void> append(std::string_view, ByteView) override { return failure("read-only"); }
  Result<void> sync(std::string_view) override { return failure("read-only"); }
  Result<void> rename(std::string_view, std::string_view) override { return failure("read-only"); }
  Result<void> remove(std::string_view) override { return failure("read-only"); }
  Result<void> sync_directory() override { return failure("read-only"); }
};

TEST(PlantedProof, RepairDoesNotReplaceCommittedEntryWithUncommittedOne) {
  raft::Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(1);
  const raft::LogPosition lost = cluster[1].propose("never committed").value();
  cluster.elect(2);
  ASSERT_TRUE(cluster[2].leads());
  ASSERT_GE(cluster[2].raft().commit_index(), lost.index);
  const raft::Term committed_term = cluster[2].raft().log().term_at(lost.index).value();

  // s2 finds its entry at that index damaged, and asks the others.
  const repair::Question question{
      .cluster_id = raft::ClusterId(1),
      .from = raft::peer_of(2),
      .hole = repair::Hole{.first = lost.index, .last = lost.index, .committed = true}};
  NoSnapshotFiles files;
  const auto read = [](raft::Index, raft::Index) { return std::vector<raft::Entry>(); };
  for (const int other : {1, 3}) {
    const repair::Answer answer =
        repair::answer(repair::holdings_of(cluster[other].raft(), question), question, read, files);
    ASSERT_EQ(answer.refusal, "");
    for (const raft::Entry& entry : answer.entries) EXPECT_EQ(entry.term, committed_term) << other;
  }
}

// The backup names five voters. Since then, d and e were removed.
TEST(PlantedProof, RestoredServerIsRefusedBesideQuorumOfClusterThatHasShrunk) {
  const auto standing_of = [](const std::vector<std::string>& names) {
    std::vector<raft::Member> members;
    for (const std::string& name : names)
      members.push_back({.id = raft::ServerId(name), .address = name + ":1"});
    return MemberStanding{raft::ClusterId(7), raft::founding_configuration(std::move(members))};
  };
  start::ForcedStart first_start(standing_of({"a", "b", "c", "d", "e"}),
                                 {.self = {raft::ServerId("new"), "a:1", "a:2"}}, Instant(1s));
  first_start.begin_round();
  const auto refusal = first_start.take("b:1", standing_of({"a", "b", "c"}));
  EXPECT_TRUE(refusal.value_or("").contains("forms a quorum with b"));
}

}  // namespace
}  // namespace anchor::planted_proofs_test
