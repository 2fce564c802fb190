#include "core/replica/upkeep/digest_agreement.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

namespace anchor::digest_agreement_test {
namespace {

constexpr raft::Index kPoint(7);

raft::ServerId id_of(int number) {
  return raft::ServerId("n" + std::to_string(number));
}

raft::Configuration voters(int count) {
  std::vector<raft::Member> members;
  for (int number = 1; number <= count; ++number) members.push_back({id_of(number), {}, "", ""});
  return raft::founding_configuration(std::move(members));
}

// A leader that has just published a checkpoint.
class Agreement : public testing::Test {
 protected:
  Agreement() {
    leader_.begin(Instant());
    EXPECT_TRUE(leader_.take_check_due(now_));
    leader_.published(kPoint, now_);
  }

  void report(int from, std::uint64_t digest, raft::Index point = kPoint) {
    leader_.report(id_of(from), {point, digest});
  }
  void report_copy(int from, std::uint64_t digest) {
    leader_.report(id_of(from), {.index = kPoint, .digest = digest, .may_be_copy = true});
  }
  auto verdict(int count) { return leader_.take_verdict(voters(count), id_of(1), now_); }

  static constexpr Duration kInterval = 10s;
  static constexpr Duration kPatience = 3s;
  DigestAgreement leader_{kInterval, kPatience};
  Instant now_ = Instant() + kInterval;
};

TEST_F(Agreement, IsDigestThatMajorityReports) {
  report(1, 5);
  EXPECT_FALSE(verdict(3));
  report(3, 5);
  EXPECT_EQ(verdict(3), (kv::JudgeDigest{kPoint.value(), 5}));
}

TEST_F(Agreement, IsPublishedOnce) {
  report(1, 5);
  report(2, 5);
  EXPECT_TRUE(verdict(3));
  report(3, 6);
  EXPECT_FALSE(verdict(3));
}

TEST_F(Agreement, MayContradictLeader) {
  report(1, 6);
  report(2, 5);
  EXPECT_FALSE(verdict(3));
  report(3, 5);
  EXPECT_EQ(verdict(3), (kv::JudgeDigest{kPoint.value(), 5}));
}

TEST_F(Agreement, IgnoresReportsOfLearners) {
  report(1, 5);
  report(8, 5);  // a learner
  report(9, 5);
  EXPECT_FALSE(verdict(3));
}

TEST_F(Agreement, IsNotWonByStateAndItsCopy) {
  report(1, 6);
  report_copy(3, 6);
  EXPECT_FALSE(verdict(3));
  report(2, 5);
  EXPECT_EQ(verdict(3), kv::JudgeDigest{.number = kPoint.value()});
}

TEST_F(Agreement, IsWonByQuorumOfWitnessesAgainstCopy) {
  report(1, 5);
  report_copy(3, 6);
  EXPECT_FALSE(verdict(3));
  report(2, 5);
  EXPECT_EQ(verdict(3), (kv::JudgeDigest{kPoint.value(), 5}));
}

TEST_F(Agreement, CountsCopiesIfAllVotersAgree) {
  report_copy(1, 5);
  report_copy(2, 5);
  report(9, 6);  // a learner
  EXPECT_FALSE(verdict(3));
  report_copy(3, 5);
  EXPECT_EQ(verdict(3), (kv::JudgeDigest{kPoint.value(), 5}));
}

TEST_F(Agreement, DoesNotFailWhileCopyAgreesAndVoterIsSilent) {
  report(1, 5);
  report_copy(2, 5);
  EXPECT_FALSE(verdict(3));
  now_ += kInterval;
  EXPECT_FALSE(verdict(3));
  EXPECT_TRUE(leader_.take_check_due(now_));
}

TEST_F(Agreement, FailsIfOnlyCopyOutvotesLearner) {
  report(1, 5);
  report_copy(2, 5);
  report(9, 6);  // a learner
  EXPECT_FALSE(verdict(3));
  now_ += kPatience;
  EXPECT_EQ(verdict(3), kv::JudgeDigest{.number = kPoint.value()});
}

TEST_F(Agreement, FailsWhenNoMajorityIsPossible) {
  report(1, 5);
  report(2, 6);
  EXPECT_EQ(verdict(2), kv::JudgeDigest{.number = kPoint.value()});
}

TEST_F(Agreement, FailsAfterTimeoutIfReportsDiffer) {
  report(1, 5);
  report(2, 6);
  EXPECT_FALSE(verdict(3));
  EXPECT_EQ(leader_.due(), now_ + kPatience);
  now_ += kPatience;
  EXPECT_EQ(verdict(3), kv::JudgeDigest{.number = kPoint.value()});
}

TEST_F(Agreement, TimeoutBeginsWhenReportsDiffer) {
  report(1, 5);
  now_ += kPatience;
  report(2, 6);
  EXPECT_FALSE(verdict(3));
  EXPECT_EQ(leader_.due(), now_ + kPatience);
  report(3, 6);
  EXPECT_EQ(verdict(3), (kv::JudgeDigest{kPoint.value(), 6}));
}

// A leader that is slow to apply its log must not make all servers stop serving.
TEST_F(Agreement, WaitsForReportOfLeader) {
  report(2, 5);
  report(3, 6);
  EXPECT_FALSE(verdict(3));
  now_ += kPatience;
  EXPECT_FALSE(verdict(3));
  report(1, 6);
  EXPECT_EQ(verdict(3), (kv::JudgeDigest{kPoint.value(), 6}));
}

// If the next checkpoint were published before, there would never be a verdict.
TEST_F(Agreement, DelaysNextCheckUntilVerdict) {
  report(1, 5);
  now_ += kInterval;
  report(2, 6);
  EXPECT_FALSE(verdict(3));
  EXPECT_FALSE(leader_.take_check_due(now_));
  now_ += kPatience;
  EXPECT_EQ(verdict(3), kv::JudgeDigest{.number = kPoint.value()});
  EXPECT_TRUE(leader_.take_check_due(now_));
}

TEST_F(Agreement, DelaysNextCheckEvenWithShortInterval) {
  DigestAgreement often(1ms, kPatience);
  often.begin(now_);
  now_ += 1ms;
  ASSERT_TRUE(often.take_check_due(now_));
  often.published(kPoint, now_);
  now_ += kPatience - 1ms;
  EXPECT_FALSE(often.take_check_due(now_));
  EXPECT_EQ(often.due(), now_ + 1ms);
  often.report(id_of(1), {kPoint, 5});
  often.report(id_of(2), {kPoint, 5});
  EXPECT_TRUE(often.take_verdict(voters(3), id_of(1), now_));
}

TEST_F(Agreement, DoesNotFailWhenLearnerDiffers) {
  report(1, 5);
  report(9, 6);
  now_ += kPatience;
  EXPECT_FALSE(verdict(3));
  EXPECT_TRUE(leader_.take_check_due(now_ + kInterval));
}

// Server 3 is removed between the two calls.
TEST_F(Agreement, HasNoTimeoutAfterDifferingVoterWasRemoved) {
  report(1, 5);
  report(3, 6);
  EXPECT_FALSE(verdict(3));
  EXPECT_FALSE(verdict(2));
  EXPECT_EQ(leader_.due(), Instant() + 2 * kInterval);
}

TEST_F(Agreement, DoesNotFailWhileReportsAreMissing) {
  report(1, 5);
  now_ += kPatience;
  EXPECT_FALSE(verdict(3));
}

TEST_F(Agreement, IgnoresReportsOfOtherCheckpoints) {
  report(1, 5);
  report(2, 5, raft::Index(6));
  EXPECT_FALSE(verdict(3));
}

TEST_F(Agreement, IsNotCheckedAgainBeforeStateChanges) {
  report(1, 5);
  report(2, 5);
  EXPECT_TRUE(verdict(3));
  now_ += kInterval;
  EXPECT_FALSE(leader_.take_check_due(now_));
  leader_.state_changed();
  EXPECT_FALSE(leader_.take_check_due(now_));
  now_ += kInterval;
  EXPECT_TRUE(leader_.take_check_due(now_));
}

TEST_F(Agreement, IsCheckedAgainIfStateChangesBeforeVerdict) {
  leader_.applied(kv::DigestNoted{kPoint.value(), 5});
  leader_.applied(kv::PutDone{});
  report(1, 5);
  report(2, 5);
  EXPECT_TRUE(verdict(3));
  EXPECT_TRUE(leader_.take_check_due(now_ + kInterval));
}

TEST_F(Agreement, IsCheckedAgainAfterFailure) {
  report(1, 5);
  report(2, 6);
  EXPECT_TRUE(verdict(2));
  now_ += kInterval;
  EXPECT_TRUE(leader_.take_check_due(now_));
}

TEST_F(Agreement, IsSoughtOnlyByLeader) {
  leader_.end();
  EXPECT_FALSE(leader_.due());
  report(1, 5);
  report(2, 5);
  EXPECT_FALSE(verdict(3));
  EXPECT_FALSE(leader_.take_check_due(now_ + kInterval));
}

}  // namespace
}  // namespace anchor::digest_agreement_test

// What replicas do when their states differ.
namespace anchor::replica_digest_test {
namespace {

// n1 leads; all have the key "a".
class Digests : public testing::Test {
 protected:
  explicit Digests(int count = 3) : servers_(count, options()) {
    servers_.elect(1);
    write(1);
  }

  static Replica::Options options() {
    Replica::Options options;
    options.digest_interval = 1s;
    return options;
  }

  bool write(int server) {
    const RequestId id = servers_[server].write("a");
    servers_.settle();
    servers_.heartbeat(1);
    return servers_[server].answer<WriteApplied>(id) != nullptr;
  }
  bool reads(int server, Consistency consistency = Consistency::kLinearizable) {
    const RequestId id =
        servers_[server].ask(Read{.of = std::string("a"), .consistency = consistency}, 10s);
    servers_.settle();
    servers_.heartbeat(1);
    return servers_[server].answer<ReadDone>(id) != nullptr;
  }
  bool refuses(int server) {
    return servers_[server].refused(servers_[server].write("a"), Refusal::kStateDistrusted) &&
           servers_[server].refused(
               servers_[server].ask(
                   Read{.of = std::string("a"), .consistency = Consistency::kStale}, 10s),
               Refusal::kStateDistrusted);
  }
  // Waits long enough for a comparison of the digests and all that follows from it.
  void check(int leader = 1) {
    for (Duration waited{}; waited < 6s; waited += 50ms) servers_.heartbeat(leader);
  }
  // Saves a snapshot of the leader's current state, and installs it on the server.
  void reinstall(int leader, int server) {
    const auto save = servers_[leader].take_snapshot_save();
    ASSERT_TRUE(save);
    const raft::SnapshotFile file{.position = save->position, .size_bytes = 1, .checksum = 1};
    servers_[leader].step({SnapshotSaved{file}});
    servers_.heartbeat(leader);
    servers_[server].step({SnapshotReceived{file, save->configuration, save->store}});
    servers_.heartbeat(leader);
  }

  Servers servers_;
};

class TwoDigests : public Digests {
 protected:
  TwoDigests() : Digests(2) {}
};

TEST_F(Digests, AgreeIfStatesAreEqual) {
  check();
  for (int server = 1; server <= 3; ++server) {
    EXPECT_GT(servers_[server].store().digest_check().number, 0u);
    EXPECT_TRUE(servers_[server].replica().serves());
    EXPECT_TRUE(reads(server));
  }
}

TEST_F(Digests, AreNotComparedAgainBeforeStateChanges) {
  check();
  const auto before = servers_[1].store().digest_check();
  check();
  EXPECT_EQ(servers_[1].store().digest_check(), before);
  write(2);
  check();
  EXPECT_NE(servers_[1].store().digest_check(), before);
}

TEST_F(Digests, ServerThatDiffersStopsServing) {
  servers_[3].damage();
  check();
  EXPECT_TRUE(refuses(3));
  EXPECT_TRUE(servers_[1].replica().serves());
  EXPECT_TRUE(servers_[2].replica().serves());
  EXPECT_TRUE(reads(2));
}

TEST_F(Digests, ServerThatDiffersRefusesWaitingRequests) {
  servers_[3].damage();
  servers_.cut_off(3);
  check();
  const RequestId id = servers_[3].read("a");
  servers_[3].take_sent();  // the request to the leader is lost
  servers_.reconnect(3);
  servers_.heartbeat(1);
  servers_.heartbeat(1);
  EXPECT_TRUE(servers_[3].refused(id, Refusal::kStateDistrusted));
}

TEST_F(Digests, ServerThatDiffersStillAcknowledgesEntries) {
  servers_[3].damage();
  check();
  servers_.cut_off(2);
  EXPECT_TRUE(write(1));
}

TEST_F(Digests, ServerThatDiffersRecoversFromSnapshot) {
  servers_[3].damage();
  check();
  reinstall(1, 3);
  EXPECT_TRUE(servers_[3].replica().serves());
  EXPECT_EQ(servers_[3].store().digest(), servers_[1].store().digest());
  EXPECT_TRUE(write(3));
  EXPECT_EQ(servers_[3].store().digest(), servers_[1].store().digest());
}

TEST_F(Digests, RepairedServerDoesNotOutvoteRightStateWithItsSource) {
  servers_[3].damage();
  check();
  reinstall(1, 3);
  servers_[1].damage();
  servers_[3].damage();  // as if the snapshot had carried the leader's damage
  check();
  EXPECT_EQ(servers_[2].replica().raft().state().hard_state.distrusted, raft::Index());
  for (int server = 1; server <= 3; ++server) EXPECT_TRUE(refuses(server));
}

TEST_F(Digests, RepairedServerBecomesWitnessAgainInIdleCluster) {
  servers_[3].damage();
  check();
  reinstall(1, 3);
  check();
  servers_[2].damage();
  write(1);
  check();
  EXPECT_TRUE(refuses(2));
  EXPECT_TRUE(reads(3));
}

// Entries may overtake the snapshot, so a start could not tell its file from the server's own.
TEST(Copies, AreNotedBeforeTheirSnapshotIsComplete) {
  Replica::Options options;
  options.first_settings = {{"feature_level", kv::level_of(kv::Capability::kNotedCopies)}};
  Servers servers(3, options);
  servers.elect(1);
  servers.heartbeat(1);
  Server& follower = servers[3];
  ASSERT_TRUE(follower.store().settings().has(kv::Capability::kNotedCopies));
  EXPECT_FALSE(follower.replica().raft().state().hard_state.may_be_copy);
  follower.hear(1, raft::InstallSnapshot{.file = {{raft::Index(100), follower.term()}, 100, 1}});
  EXPECT_TRUE(follower.replica().raft().state().hard_state.may_be_copy);
}

TEST_F(Digests, OlderSnapshotDoesNotRestoreTrust) {
  const kv::Store before = servers_[1].store();
  const raft::LogPosition position{servers_[1].replica().applied_index(), servers_[1].term()};
  const auto configuration = servers_[1].replica().raft().log().configuration_at(position.index);
  servers_[3].damage();
  check();
  const raft::SnapshotFile file{.position = position, .size_bytes = 1, .checksum = 1};
  servers_[3].step({SnapshotReceived{file, configuration, before}});
  EXPECT_FALSE(servers_[3].replica().serves());
}

TEST_F(Digests, ServerThatDiffersSavesNoSnapshot) {
  servers_[3].damage();
  check();
  EXPECT_FALSE(servers_[3].take_snapshot_save());
}

// The leader learns of the difference from the verdict in its own log.
TEST_F(Digests, LeaderThatDiffersTransfersLeadership) {
  servers_[1].damage();
  check();
  EXPECT_FALSE(servers_[1].leads());
  EXPECT_TRUE(refuses(1));
  const int next = servers_[2].leads() ? 2 : 3;
  ASSERT_TRUE(servers_[next].leads());
  servers_.heartbeat(next);
  reinstall(next, 1);
  EXPECT_TRUE(servers_[1].replica().serves());
  EXPECT_EQ(servers_[1].store().digest(), servers_[next].store().digest());
}

TEST_F(Digests, DisconnectedServerIsCheckedWhenItReturns) {
  servers_[3].damage();
  servers_.cut_off(3);
  check();
  EXPECT_TRUE(servers_[3].replica().serves());
  servers_.reconnect(3);
  servers_.heartbeat(1);
  servers_.heartbeat(1);
  EXPECT_TRUE(refuses(3));
}

TEST_F(Digests, DifferenceIsRememberedAfterRestart) {
  servers_[3].damage();
  check();
  servers_[3].restart();
  EXPECT_TRUE(refuses(3));
  servers_.heartbeat(1);
  servers_.heartbeat(1);
  reinstall(1, 3);
  EXPECT_TRUE(servers_[3].replica().serves());
}

TEST_F(TwoDigests, WithoutMajorityAllServersStopServing) {
  servers_[2].damage();
  check();
  EXPECT_TRUE(refuses(1));
  EXPECT_TRUE(refuses(2));
  EXPECT_TRUE(servers_[1].leads());
  EXPECT_EQ(servers_[1].replica().raft().state().hard_state.distrusted, raft::Index());
  EXPECT_FALSE(servers_[1].take_snapshot_save());
}

// The operator decides which server is wrong, and removes it.
TEST_F(TwoDigests, RemainingServerServesAgain) {
  servers_[2].damage();
  check();
  const RequestId id = servers_[1].administer(raft::RemoveServer{id_of(2), true});
  servers_.settle();
  check();
  EXPECT_TRUE(servers_[1].answered(id));
  EXPECT_TRUE(servers_[1].replica().serves());
  EXPECT_TRUE(write(1));
}

// Clients could not use their sessions meanwhile.
TEST_F(TwoDigests, SessionsGetFullTimeoutWhenServersServeAgain) {
  servers_[1].ask(kv::Command(kv::ChangeSettings{{{"session_ttl_ms", 10'000}}}), 10s);
  servers_[1].ask(kv::Command(kv::OpenSession{}), 10s);
  servers_.settle();
  const auto open = [&] { return servers_[1].store().sessions().table().tree().size(); };
  ASSERT_EQ(open(), 1U);
  servers_[2].damage();
  for (int times = 0; times < 3; ++times) check();
  ASSERT_TRUE(refuses(1));
  servers_[1].administer(raft::RemoveServer{id_of(2), true});
  servers_.settle();
  check();
  ASSERT_TRUE(servers_[1].replica().serves());
  EXPECT_EQ(open(), 1U);
  check();
  check();
  EXPECT_EQ(open(), 0U);
}

}  // namespace
}  // namespace anchor::replica_digest_test
