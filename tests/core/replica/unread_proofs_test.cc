#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/codec/message_codec.h"
#include "core/etcd/watch_session.h"
#include "core/start/forced_start.h"
#include "core/storage/log_replay.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/raft/members.h"
#include "tests/core/replica/replicas.h"

// Promises of the manual that planted bugs break.
namespace anchor::unread_proofs_test {
namespace {

constexpr Duration kBeat = raft::Options{}.heartbeat_interval;
constexpr Duration kElection = raft::Options{}.election_timeout;

// --- Raft ---------------------------------------------------------------------------------------

// These voters answer all small messages for this time. The others are down.
void answer_small_messages(raft::Server& leader, Duration time, std::initializer_list<int> voters) {
  for (Duration passed{}; passed < time && leader.leads(); passed += kBeat) {
    leader.wait(kBeat);
    leader.complete_writes();
    for (const int number : voters) {
      if (leader.leads()) raft::acknowledge(leader, number);
      for (const raft::Ping& ping : leader.take<raft::Ping>(number))
        leader.hear(number, raft::Term(), raft::Pong{.echo = ping.sent});
    }
  }
}

TEST(UnreadProof, LeaderStepsDownIfTwoPathsAreBlockedAndOneOfFiveVotersIsDown) {
  raft::Server leader(
      raft::Start{.configuration = raft::configuration_of(5), .options = {.ping_interval = 1s}});
  raft::make_established_leader(leader);
  answer_small_messages(leader, 6s, {2, 3, 4});
  ASSERT_TRUE(leader.leads());
  for (int round = 0; round < 3 && leader.leads(); ++round) {
    for (const int peer : {2, 3})
      leader.step([&](raft::Raft& core) { core.peer_timed_out(raft::id_of(peer)); });
    answer_small_messages(leader, 5s, {2, 3, 4});
  }
  EXPECT_FALSE(leader.leads());
}

TEST(UnreadProof, FollowerCampaignsPromptlyAgainAfterItsLinkHasImproved) {
  raft::Server follower(raft::Start{});
  raft::Round round(1);
  follower.hear(2, raft::Term(1), raft::Heartbeat{.round = round, .timeout = 2s});
  follower.complete_writes();
  for (Duration passed{}; passed < 11s; passed += kBeat) {
    follower.wait(kBeat);
    follower.hear(2, raft::Term(1), raft::Heartbeat{.round = ++round});
  }
  follower.wait(2 * kElection + 1ms);
  EXPECT_TRUE(follower.campaigns());
}

// The voter has lost the committed entries 2 to 4 of term 2, and has older ones in their place.
TEST(UnreadProof, VoterWithUnknownLogEndDoesNotVoteWhileItsEntriesDifferFromCommittedOnes) {
  raft::Server voter(raft::Start{.log_terms = {1, 1, 1, 1}, .term = raft::Term(2)});
  const_cast<raft::Recovered&>(voter.disk()).hard_state.log_end_unknown = true;
  voter.restart();
  voter.wait(1ms);
  voter.hear(
      2, raft::Term(2),
      raft::AppendEntries{.previous = raft::position(4, 2),
                          .commit_index = raft::Index(4),
                          .round = raft::Round(1),
                          .entries = {},
                          .stamp = raft::FreshnessStamp{voter.boot_count(), voter.now(), 0s}});
  voter.complete_writes();
  voter.wait(kElection);
  voter.hear(3, raft::Term(3),
             raft::RequestVote{.campaign_term = raft::Term(3), .last = raft::position(4, 1)});
  voter.complete_writes();
  EXPECT_FALSE(voter.take<raft::VoteReply>(3).at(0).granted);
}

// --- Starts -------------------------------------------------------------------------------------

TEST(UnreadProof, KeyOfExpiredLeaseStaysDeletedAfterReplayOfLongLog) {
  kv::Put leased{"leased", Bytes(), kv::Always{}};
  leased.ttl = 1s;
  const kv::Put large{"large", Bytes::copy_of(std::string(2000, 'v')), kv::Always{}};
  const std::vector<std::pair<std::uint64_t, kv::Command>> log{
      {1, leased}, {2, kv::ExpireLeases{.term = 2, .leases = {kv::LeaseId(1)}}}, {2, large}};
  raft::Recovered recovered{};
  recovered.hard_state.term = raft::Term(2);
  recovered.commit_index = raft::Index(log.size());
  kv::Store store = empty_store();
  storage::LogReplay replay({.tail_bytes = 1000}, recovered, store);
  raft::Index index;
  for (const auto& [term, command] : log)
    replay.add({++index, raft::Term(term), raft::Command{kv::encode_command(command)}});
  replay.finish();
  ASSERT_TRUE(store.find("large"));
  EXPECT_FALSE(store.find("leased"));
}

raft::Configuration voters_named(std::initializer_list<std::string> names) {
  std::vector<raft::Member> members;
  for (const std::string& name : names)
    members.push_back({raft::ServerId(name), raft::Incarnation(), name + ":1", ""});
  return raft::founding_configuration(std::move(members));
}

// The member a has missed the removal of d.
TEST(UnreadProof, NewClusterIsRefusedBesideQuorumOfNewerConfiguration) {
  const raft::ClusterId cluster(7);
  start::ForcedStart forced(MemberStanding{cluster, voters_named({"a", "b", "c", "d"})},
                            {.self = {raft::ServerId("a"), "a:1", "a:2"}}, Instant(1s));
  forced.begin_round();
  EXPECT_TRUE(forced.take("b:1", MemberStanding{cluster, voters_named({"a", "b", "c"})}));
}

// --- Replicas -----------------------------------------------------------------------------------

void lead_for(Servers& servers, int leader, Duration time) {
  for (Duration passed{}; passed < time; passed += kBeat) servers.heartbeat(leader);
}

TEST(UnreadProof, LeaseExpiresUnderLeaderThatWasOnceDeposedDuringItsKeepAlive) {
  Servers servers = with_leader();
  kv::Put put{"leased", Bytes(), kv::Always{}};
  put.ttl = 3s;
  servers[1].ask(kv::Command(put), 10s);
  servers.settle();
  const kv::LeaseId lease = servers[1].store().find("leased")->lease();
  servers.cut_off(1);
  servers[1].ask(kv::LeaseQuery{.id = lease, .keep_alive = true}, 1s);
  lead_for(servers, 1, 1500ms);
  ASSERT_FALSE(servers[1].leads());
  servers.reconnect(1);
  servers.elect(1);
  ASSERT_TRUE(servers[1].store().find("leased"));
  lead_for(servers, 1, 10s);
  EXPECT_FALSE(servers[1].store().find("leased"));
}

// Delivers what the server has sent, except for read indexes, which it returns.
std::vector<raft::Message> hold_read_indexes(Servers& servers, int from) {
  std::vector<raft::Message> held;
  for (raft::Message& message : servers[from].take_sent()) {
    if (std::holds_alternative<raft::ReadIndexReply>(message.body)) {
      held.push_back(std::move(message));
    } else {
      servers.carry(std::move(message));
    }
  }
  return held;
}

TEST(UnreadProof, AgeOfStaleReadCoversWriteThatDelayedReadIndexHasMissed) {
  Servers servers = with_leader();
  servers[1].write("key", "old");
  lead_for(servers, 1, 2 * kBeat);
  servers[2].read("key");
  std::vector<raft::Message> delayed;
  for (const int from : {2, 1}) delayed = hold_read_indexes(servers, from);
  ASSERT_EQ(delayed.size(), 1U);
  servers.cut_off(2);
  const RequestId write = servers[1].write("key", "new");
  servers.settle();
  ASSERT_TRUE(servers[1].answer<WriteApplied>(write));
  servers[2].wait(200ms);
  servers[2].hear(delayed.front());
  const RequestId stale =
      servers[2].ask(Read{.of = std::string("key"), .consistency = Consistency::kStale}, 10s);
  const auto* done = servers[2].answer<ReadDone>(stale);
  ASSERT_NE(done, nullptr);
  ASSERT_EQ(done->item->version(), 1U);
  EXPECT_GE(done->age.value(), 200ms);
}

TEST(UnreadProof, WriteTakesEffectOnceUnderLeaderWhoseLogWasCutInEarlierTerm) {
  Servers servers = with_leader();
  servers.cut_off(1);
  for (int i = 0; i < 8; ++i) servers[1].write("lost", "value", 500ms);
  lead_for(servers, 1, 1s);
  servers.elect(2);
  servers.reconnect(1);
  lead_for(servers, 2, 4 * kBeat);
  servers[2].administer(raft::TransferLeadership{id_of(1)});
  servers.settle();
  ASSERT_TRUE(servers[1].leads());
  servers[1].write("once");
  servers.settle();
  for (int i = 0; i < 8; ++i) {
    servers[1].write("other");
    servers.heartbeat(1);
  }
  EXPECT_EQ(version_of(servers[1], "once"), 1U);
}

raft::AddServer addition_of(int number, bool learner) {
  const std::string name = id_of(number).name();
  return {
      .id = id_of(number), .address = name + ":1", .http_address = name + ":2", .learner = learner};
}

TEST(UnreadProof, LostChangeOfMembersIsNotAnsweredByLaterChange) {
  Servers servers = with_leader();
  servers.cut_off(1);
  const RequestId lost = servers[1].administer(addition_of(4, true));
  servers.elect(2);
  servers[2].administer(addition_of(5, true));
  servers.settle();
  servers.reconnect(1);
  lead_for(servers, 2, 6 * kBeat);
  ASSERT_TRUE(servers[1].answered(lost));
  const bool succeeded = servers[1].admin_answer<raft::ConfigurationChanged>(lost) != nullptr;
  EXPECT_EQ(servers[2].replica().raft().configuration().find(id_of(4)) != nullptr, succeeded);
}

// Delivers what the server has sent in the form that it has on the network.
void carry_encoded(Servers& servers, int from) {
  const raft::ClusterId cluster(1);
  for (const raft::Message& message : servers[from].take_sent())
    servers.carry(codec::decode_message(cluster, codec::encode_message(cluster, message)).value());
}

TEST(UnreadProof, NewServerBecomesVoterUnderLaterLeader) {
  Servers servers = with_leader();
  servers[1].administer(addition_of(4, false));
  carry_encoded(servers, 1);
  ASSERT_NE(servers[2].replica().raft().configuration().find(id_of(4)), nullptr);
  lead_for(servers, 1, 2 * kBeat);
  servers[1].administer(raft::TransferLeadership{id_of(2)});
  servers.settle();
  ASSERT_TRUE(servers[2].leads());
  servers.join(2);
  lead_for(servers, 2, 3s);
  EXPECT_TRUE(servers[2].replica().raft().configuration().is_voter(id_of(4)));
}

TEST(UnreadProof, IdleWatchOfEtcdGetsProgressWithinTwoIntervals) {
  Servers servers(1);
  servers.elect(1);
  etcd::Backend backend(servers[1].replica(), nullptr);
  WatchPump pump(servers[1].store(), {.visits = 10});
  etcd::WatchSessions sessions(backend, pump, {.progress_interval = 5s, .watches = 10});
  sessions.turn(Instant());
  etcd::WatchSession session(sessions, Caller(), {[] {}, [] {}});
  session.take(etcd::CreateWatch{.range = kv::KeyRange::of_key("a"), .notifies_progress = true});
  ASSERT_TRUE(session.next());
  for (const Duration time : {5s, 10s}) sessions.turn(Instant(time));
  const auto notice = session.next();
  EXPECT_TRUE(notice && std::holds_alternative<etcd::WatchResponse::Progress>(notice->body));
}

// --- The store ----------------------------------------------------------------------------------

TEST(UnreadProof, LargeDeleteInTransactionReportsAllItsKeys) {
  constexpr std::uint64_t kKeys = 300;
  Servers servers(1, {.work_per_step = 256});
  servers.elect(1);
  for (std::uint64_t i = 0; i < kKeys; ++i) {
    servers[1].write("a" + std::to_string(i));
    servers.settle();
  }
  const kv::Transaction erase{{}, {kv::DeleteOperation{kv::KeyRange::of_prefix("a")}}, {}};
  const RequestId id = servers[1].ask(kv::Command(erase), 10s);
  for (int step = 0; step < 1000 && !servers[1].answered(id); ++step) {
    servers[1].wait(1ms);
    servers.settle();
  }
  const auto* applied = servers[1].answer<WriteApplied>(id);
  ASSERT_NE(applied, nullptr);
  const auto& done = std::get<kv::TransactionDone>(applied->result);
  EXPECT_EQ(std::get<kv::DeleteResult>(done.results.at(0)).deleted, kKeys);
}

// The user may read the prefixes "a" and "b", but not "c".
TEST(UnreadProof, ComparisonOfRangeNeedsReadRightOnAllItsKeys) {
  kv::Store store = kv::at_etcd_level(kv::with_users());
  const kv::Compare compare{
      .key = {}, .target = kv::CompareTarget::kExists, .range = kv::KeyRange{"b", "d"}};
  const kv::CommandResult result =
      store.apply(kv::by(kv::kAnna, kv::Transaction{{compare}, {}, {}}));
  EXPECT_TRUE(std::holds_alternative<kv::Denied>(result));
}

}  // namespace
}  // namespace anchor::unread_proofs_test
