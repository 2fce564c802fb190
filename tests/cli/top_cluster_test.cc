#include "io/diagnosis/health/known_cluster.h"

#include <gtest/gtest.h>

#include "io/diagnosis/health/display.h"
#include "io/diagnosis/health/verdict.h"
#include "tests/cli/top_cluster_sample.h"

namespace anchor::cli::top::top_cluster_test {
namespace {

std::vector<std::string> findings(const Model& model) {
  std::vector<std::string> texts;
  for (const Finding& finding : diagnose(model.cluster).findings) {
    texts.push_back(finding.text);
  }
  return texts;
}

using Json = FakeCluster::Json;
using Texts = std::vector<std::string>;

TEST(TopCluster, FindsAllNodesThroughOneEndpoint) {
  const Model model = FakeCluster(3).model(2);
  ASSERT_EQ(model.cluster.nodes().size(), 3U);
  EXPECT_EQ(model.cluster.node("n3")->endpoint, "10.0.0.3:8001");
  EXPECT_EQ(diagnose(model.cluster).health, Health::kHealthy);
}

TEST(TopCluster, NamesStalledDiskInsteadOfLag) {
  FakeCluster cluster(3);
  cluster[1].lag = 100'000;
  cluster[1].more = {{"disk_stall_ms", 6000}};
  EXPECT_EQ(findings(cluster.model(2)), Texts{"the disk of n2 has stalled"});
  cluster[1].lag = 0;
  cluster[1].more = {{"disk_stall_ms", 900}};
  EXPECT_EQ(findings(cluster.model(2)), Texts{});
}

TEST(TopCluster, NamesServerWithMostBlockedPathsInsteadOfLag) {
  FakeCluster cluster(3);
  cluster[2].lag = 100'000;
  const Json blocked{{"peers", Json::array({{{"id", "n3"}, {"blocked", true}}})}};
  cluster[1].more = blocked;
  EXPECT_EQ(findings(cluster.model(2)), Texts{"the network drops large packets between n2 and n3"});
  cluster[0].more = blocked;
  EXPECT_EQ(findings(cluster.model(2)),
            Texts{"the network drops large packets between n3 and each of n1 and n2"});
}

TEST(TopCluster, ListsNodeOnceIfItHasTwoEndpointNames) {
  FakeCluster cluster(3);
  Model model{.cluster = Cluster({"10.0.0.1:8001", "localhost:8001"})};
  cluster.tick(model);
  model.cluster.take("localhost:8001", *model.cluster.node("n1")->status, model.moment);
  EXPECT_EQ(model.cluster.nodes().size(), 3U);
}

TEST(TopCluster, ForgetsRemovedMembers) {
  FakeCluster cluster(3);
  Model model = cluster.model(2);
  cluster.members()["members"].erase(2);
  cluster.tick(model);
  EXPECT_EQ(model.cluster.node("n3"), nullptr);
}

TEST(TopCluster, ComputesRatesBetweenTwoAnswers) {
  FakeCluster cluster(3);
  cluster[1].writes = 100;
  const Model model = cluster.model(3);
  EXPECT_EQ(model.cluster.node("n2")->writes_per_second, 100);
  EXPECT_EQ(model.cluster.node("n2")->reads_per_second, 25);
}

TEST(TopCluster, ShowsLatenciesOnlyWhileThereAreRequests) {
  FakeCluster cluster(3);
  cluster[0].writes = 0;
  const Traffic idle = traffic_of(cluster.model(3).cluster)[0];
  EXPECT_EQ(idle.rate() + " " + latency(idle.p50_us) + " " + latency(idle.p99_us), "0/s - -");
  cluster[1].writes = 100;
  EXPECT_EQ(traffic_of(cluster.model(3).cluster)[0].p99_us, 4700U);
}

TEST(TopCluster, ReadsEventsFromBeginningAfterNodeRestart) {
  FakeCluster cluster(3);
  Model model = cluster.model(2);
  model.cluster.take("10.0.0.1:8001", *parse_events(R"({"events":[{"id":77,"message":"a"}]})"));
  EXPECT_EQ(model.cluster.node("n1")->next_event, 78U);
  cluster[0].more["boot"] = 8;
  cluster.tick(model);
  EXPECT_EQ(model.cluster.node("n1")->next_event, 1U);
}

TEST(Diagnosis, ReportsNodeThatFollowsAnotherLeader) {
  FakeCluster cluster(3);
  cluster[2].more["leader_id"] = "n2";
  EXPECT_EQ(findings(cluster.model(2)), Texts{"n3 follows n2 in term 42, but n1 leads in term 42"});
}

// Makes the two servers, counted from 0, report that they cannot reach each other.
void cut(FakeCluster& cluster, std::size_t one, std::size_t other) {
  for (const auto& [from, to] : {std::pair(one, other), std::pair(other, one)}) {
    cluster[from].more["peers"].push_back(
        {{"id", cluster[to].id}, {"connected", true}, {"reachable", false}});
  }
}

TEST(Diagnosis, CountsToleratedFailuresFromWorkingLinks) {
  FakeCluster three(3);
  cut(three, 1, 2);
  const Diagnosis found = diagnose(three.model(2).cluster);
  EXPECT_EQ(found.health, Health::kDegraded);
  EXPECT_EQ(found.quorum.tolerates(), 0);
  EXPECT_TRUE(found.findings.at(0).text.starts_with("n2 and n3 cannot reach each other"));
  FakeCluster five(5);
  cut(five, 1, 2);
  EXPECT_EQ(diagnose(five.model(2).cluster).quorum.tolerates(), 2);
  cut(five, 1, 3);
  EXPECT_EQ(diagnose(five.model(2).cluster).quorum.tolerates(), 1);
}

TEST(Diagnosis, TellsLongLinkFromStarvedProcess) {
  FakeCluster cluster(3);
  cluster[0].more = {{"timing", {{"configured_timeout_ms", 300}}},
                     {"peers", {{{"id", "n2"}, {"round_trip_us", 150'000}}}}};
  EXPECT_EQ(findings(cluster.model(2)),
            Texts{"the links from n1 are long or busy: a round trip takes 150 ms to n2"});
  EXPECT_EQ(diagnose(cluster.model(2).cluster).health, Health::kHealthy);
  cluster[1].more["timing"] = {{"starved", true}, {"loop_lag_us", 45'000}};
  EXPECT_EQ(findings(cluster.model(2)),
            Texts{"n2 is short of processor time: its timers are 45 ms late"});
}

TEST(Diagnosis, ReportsFrequentElections) {
  FakeCluster cluster(3);
  cluster[2].more["timing"] = {{"recent_elections", 4}};
  EXPECT_EQ(findings(cluster.model(2)), Texts{});
  cluster[2].more["timing"] = {{"recent_elections", 5}};
  EXPECT_EQ(findings(cluster.model(2)), Texts{"there were 5 elections in the last 5 minutes"});
}

TEST(Diagnosis, SaysWhatATakeoverWaitsFor) {
  FakeCluster cluster(1);
  cluster[0].more = {{"cluster_id", "0000000000000000"}, {"takeover", "n2 has not answered"}};
  const Texts found = findings(cluster.model(2));
  EXPECT_EQ(std::ranges::count(found, "n1 takes over from etcd: n2 has not answered"), 1);
  for (const std::string& text : found) EXPECT_FALSE(text.contains("no data")) << text;
}

TEST(Diagnosis, ReportsSecondLeader) {
  FakeCluster cluster(3);
  cluster[2].more = {{"role", "Leader"}, {"leader_id", "n3"}, {"term", 41}};
  EXPECT_EQ(findings(cluster.model(2)), Texts{"n3 leads in term 41, but n1 leads in term 42"});
}

TEST(Diagnosis, ComparesDigestsAtTheSameIndex) {
  FakeCluster cluster(3);
  cluster[2].more["digest"] = "ffffffffffffffff";
  EXPECT_EQ(findings(cluster.model(2)), Texts{"n1 and n3 hold different data at index 1,284,551"});
  cluster[2].lag = 1;
  EXPECT_EQ(findings(cluster.model(2)), Texts{});
}

TEST(Diagnosis, DistinguishesDownNodeFromUnreachableNode) {
  FakeCluster cluster(5);
  Model model = cluster.model(2);
  model.cluster.take_failure("10.0.0.2:8001", "Connection timed out", model.moment);
  EXPECT_EQ(findings(model), Texts{"n2 does not answer; one more failure is tolerated"});
  model.moment.now += 10s;
  model.cluster.take_failure("10.0.0.2:8001", "Connection timed out", model.moment);
  EXPECT_EQ(findings(model), Texts{"n2 does not answer anchorctl, but n1 hears it"});
}

TEST(Diagnosis, DoesNotReportNeverStartedServerAsHeard) {
  FakeCluster cluster(4);
  cluster[3].connected = false;
  Model model = cluster.model(0);
  model.cluster.take_failure("10.0.0.4:8001", "Connection refused", model.moment);
  model.moment.now += 10s;
  model.cluster.take_failure("10.0.0.4:8001", "Connection refused", model.moment);
  for (const std::string& finding : findings(model)) EXPECT_FALSE(finding.contains("hears it"));
}

TEST(Diagnosis, ReportsWhenFullDisksBlockWrites) {
  FakeCluster cluster(3);
  cluster[1].more["short_of_disk"] = true;
  EXPECT_EQ(findings(cluster.model(2)), Texts{"the disk of n2 is nearly full"});
  cluster[2].more["short_of_disk"] = true;
  EXPECT_EQ(findings(cluster.model(2)),
            Texts{"the disks of n2 and n3 are nearly full; only deletes are accepted"});
  // A server that is down has no free space to offer either.
  cluster[2].up = false;
  EXPECT_EQ(findings(cluster.model(2))[1],
            "the disk of n2 is nearly full; only deletes are accepted");
}

TEST(Diagnosis, ReportsNoQuorumWithoutMajority) {
  FakeCluster cluster(3);
  cluster[1].up = false;
  cluster[2].up = false;
  const Model model = cluster.model(2);
  const Diagnosis diagnosis = diagnose(model.cluster);
  EXPECT_EQ(diagnosis.health, Health::kNoQuorum);
  EXPECT_EQ(diagnosis.quorum.tolerates(), -1);
}

TEST(Diagnosis, DoesNotCountNodesAsMissingBeforeAskingThem) {
  FakeCluster cluster(3);
  const Model all = cluster.model(2);
  Model model{.cluster = Cluster({"10.0.0.2:8001"})};
  const Node& second = *all.cluster.node("n2");
  model.cluster.take(second.endpoint, *second.status, all.moment);
  model.cluster.take(second.endpoint, *second.members);
  EXPECT_EQ(diagnose(model.cluster).health, Health::kAsking);
}

TEST(Diagnosis, ReportsStoreNearItsQuota) {
  FakeCluster cluster(1);
  cluster[0].more = {{"store_bytes", 95 << 20}, {"quota_bytes", 100 << 20}};
  EXPECT_EQ(findings(cluster.model(2)), Texts{"the store uses 95 MiB of its quota of 100 MiB"});
}

TEST(Diagnosis, NamesQuotaThatSmallestMemoryWouldHold) {
  FakeCluster cluster(3);
  for (std::size_t i = 0; i < 3; ++i) {
    cluster[i].more = {{"store_bytes", 95 << 20},
                       {"quota_bytes", 100 << 20},
                       {"stored_bytes", 19 << 20},
                       {"memory_holds_bytes", (i == 1 ? 500 : 900) << 20}};
  }
  const auto next = [&] { return diagnose(cluster.model(2).cluster).next_step(); };
  EXPECT_EQ(findings(cluster.model(2)),
            Texts{"the store uses 95 MiB of its quota of 100 MiB; the smallest memory, on n2, "
                  "would hold 500 MiB"});
  EXPECT_TRUE(next().contains("quota_bytes=500MiB'; leave a margin")) << next();
  cluster[1].more["stored_bytes"] = 95 << 20;
  EXPECT_TRUE(next().ends_with("quota_bytes=500MiB'")) << next();
  cluster[1].more["memory_holds_bytes"] = 100 << 20;
  EXPECT_TRUE(next().contains("give n2 more memory")) << next();
  // A server that does not tell its memory may have the least.
  cluster[2].more.erase("memory_holds_bytes");
  EXPECT_TRUE(next().ends_with("quota_bytes=...'")) << next();
}

// Returns the verdict and the next step.
Texts advice(const Model& model) {
  const Diagnosis diagnosis = diagnose(model.cluster);
  return {diagnosis.verdict(), diagnosis.next_step()};
}

TEST(Verdict, StatesHowManyFailuresAreTolerated) {
  EXPECT_EQ(advice(FakeCluster(1).model(2)),
            (Texts{"HEALTHY: n1 leads, and is the only voter: if it fails, writes stop", ""}));
  EXPECT_EQ(advice(FakeCluster(2).model(2)),
            (Texts{"HEALTHY: n1 leads, 2 of 2 voters answer; one failure stops writes", ""}));
  EXPECT_EQ(advice(FakeCluster(3).model(2)),
            (Texts{"HEALTHY: n1 leads, 3 of 3 voters answer; one failure is tolerated", ""}));
  EXPECT_EQ(advice(FakeCluster(5).model(2)),
            (Texts{"HEALTHY: n1 leads, 5 of 5 voters answer; 2 failures are tolerated", ""}));
}

TEST(Verdict, NamesMissingServers) {
  FakeCluster cluster(5);
  cluster[3].up = false;
  EXPECT_EQ(advice(cluster.model(2)),
            (Texts{"DEGRADED: n4 does not answer; one more failure is tolerated",
                   "start n4 with its data directory"}));
  cluster[4].up = false;
  EXPECT_EQ(advice(cluster.model(2)),
            (Texts{"DEGRADED: n4 and n5 do not answer; one more failure stops writes",
                   "start n4 and n5 with their data directories"}));
}

TEST(Verdict, NamesServersToStartIfQuorumIsLost) {
  FakeCluster cluster(3);
  Model model = cluster.model(2);
  cluster.lead("", 43);
  cluster[0].up = cluster[1].up = false;
  cluster.tick(model);
  EXPECT_EQ(advice(model),
            (Texts{"NO QUORUM: n1 and n2 do not answer; 1 of 3 voters answers, writes need 2",
                   "start n1 and n2 with their data directories; do not delete any data"}));
}

TEST(Verdict, DistinguishesMissingLeaderFromMissingQuorum) {
  FakeCluster cluster(3);
  cluster.lead("", 43);
  EXPECT_EQ(
      advice(cluster.model(2)),
      (Texts{"NO LEADER: 3 of 3 voters answer, but none leads; writes wait",
             "wait a few seconds; if there is still no leader, 'anchorctl events' shows why"}));
}

TEST(Verdict, NamesVoterThatOnlyLeaderDoesNotHear) {
  FakeCluster cluster(3);
  Model model = cluster.model(2);
  cluster[2].up = false;  // the leader has not heard it for 12 s
  cluster.tick(model);
  Status status = *model.cluster.node("n2")->status;
  status.id = "n3";
  model.cluster.take("10.0.0.3:8001", status, model.moment);
  EXPECT_EQ(advice(model)[0],
            "DEGRADED: n1 leads and does not hear n3; one more failure stops writes");
}

TEST(Verdict, WarnsAboutDataThatDiffersFromMajority) {
  FakeCluster cluster(3);
  cluster[1].more["state_trusted"] = false;
  EXPECT_EQ(advice(cluster.model(2))[0],
            "DEGRADED: n2 differs from the majority's data, and accepts no requests");
  cluster[0].more["state_trusted"] = cluster[2].more["state_trusted"] = false;
  EXPECT_EQ(advice(cluster.model(2)),
            (Texts{"DEGRADED: no majority holds the same data, and no server accepts requests",
                   "see 'When states differ' in docs/operate/emergencies.md"}));
}

TEST(Verdict, NamesServerWhoseHistoryContradictsMajority) {
  FakeCluster cluster(3);
  cluster[1].more["state_trusted"] = false;
  cluster[1].more["history_contradicts"] = true;
  const Texts told = advice(cluster.model(2));
  EXPECT_TRUE(told[0].starts_with(
      "DEGRADED: n2 has committed writes that a leader's log contradicts, and accepts no requests"))
      << told[0];
  EXPECT_TRUE(told[1].starts_with("keep a copy of its directory, then follow")) << told[1];
}

TEST(Verdict, StaysHealthyIfLearnerLags) {
  FakeCluster cluster(3);
  cluster.add_member("n4", true);
  cluster[3].lag = 1'000'000;
  const Model model = cluster.model(2);
  EXPECT_EQ(advice(model),
            (Texts{"HEALTHY: n1 leads, 3 of 3 voters answer; one failure is tolerated",
                   "wait; 'anchorctl top' shows its progress"}));
  EXPECT_EQ(findings(model), Texts{"n4, a learner, is 1,000,000 entries behind"});
  cluster[3].up = false;
  EXPECT_EQ(advice(cluster.model(2))[0],
            "DEGRADED: n4, a learner, does not answer; writes do not need it");
}

TEST(Verdict, NamesVoterSetWithoutMajorityDuringChange) {
  FakeCluster cluster(5);
  cluster.members()["old_voters"] = {"n1", "n2", "n3"};
  cluster.members()["new_voters"] = {"n1", "n4", "n5"};
  EXPECT_EQ(advice(cluster.model(2))[0],
            "HEALTHY: n1 leads, 3 of 3 old voters answer; one failure is tolerated");
  cluster[3].up = cluster[4].up = false;
  EXPECT_EQ(findings(cluster.model(2)),
            Texts{"n4 and n5 do not answer; 1 of 3 new voters answers, writes need 2"});
  // The old voters still have a majority.
  cluster[2].up = false;
  EXPECT_EQ(findings(cluster.model(2)),
            (Texts{"n4 and n5 do not answer; 1 of 3 new voters answers, writes need 2",
                   "n3 does not answer; 2 of 3 old voters answer"}));
  cluster[1].up = false;
  const Model model = cluster.model(2);
  EXPECT_EQ(findings(model),
            (Texts{"n2 and n3 do not answer; 1 of 3 old voters answers, writes need 2",
                   "n4 and n5 do not answer; 1 of 3 new voters answers, writes need 2"}));
  EXPECT_EQ(diagnose(model.cluster).health, Health::kNoQuorum);
}

TEST(Verdict, NamesServerOnceIfBothVoterSetsMissIt) {
  FakeCluster cluster(4);
  cluster.members()["old_voters"] = {"n1", "n2", "n3"};
  cluster.members()["new_voters"] = {"n1", "n2", "n3", "n4"};
  cluster[2].up = false;
  EXPECT_EQ(findings(cluster.model(2)), Texts{"n3 does not answer; one more failure stops writes"});
}

Json asks_for_votes(const std::vector<std::string>& missing) {
  return {{"no_leader", {{"reason", "..."}, {"missing_votes", missing}}}};
}

TEST(Verdict, NamesMissingVotesIfServersDoNotHearEachOther) {
  FakeCluster cluster(3);
  cluster.lead("", 43);
  cluster[0].more = asks_for_votes({"n2", "n3"});
  cluster[1].more = asks_for_votes({"n1", "n3"});
  // n3 does not report missing votes, so it may win the election.
  EXPECT_EQ(advice(cluster.model(2))[0],
            "NO LEADER: 3 of 3 voters answer, but none leads; writes wait");
  cluster[2].more = asks_for_votes({"n1", "n2"});
  EXPECT_EQ(
      advice(cluster.model(2)),
      (Texts{"NO LEADER: 3 of 3 voters answer, but none leads: n1 gets no vote from n2 and n3",
             "check the network between them, and their addresses in 'anchorctl member list'"}));
}

TEST(Verdict, CountsVoterThatDoesNotAnswerAnchorctl) {
  FakeCluster cluster(5);
  cluster.lead("", 43);
  cluster[0].more = asks_for_votes({"n3", "n4", "n5"});
  for (const std::size_t i : {1U, 2U, 3U, 4U}) cluster[i].up = false;
  EXPECT_EQ(findings(cluster.model(2)),
            (Texts{"n3, n4 and n5 do not answer; 2 of 5 voters answer, writes need 3",
                   "n2 does not answer anchorctl, but n1 hears it"}));
}

TEST(Verdict, ReportsRemovedServerThatStillRuns) {
  FakeCluster cluster(3);
  cluster[2].not_ready = "member removed";
  Model model{.cluster = Cluster({"10.0.0.1:8001", "10.0.0.3:8001"})};
  cluster.members()["members"].erase(2);
  cluster.tick(model);
  cluster.tick(model);
  EXPECT_EQ(advice(model), (Texts{"HEALTHY: n1 leads, 2 of 2 voters answer; one failure stops "
                                  "writes",
                                  "stop n3; to let it join again, empty its directory first"}));
  EXPECT_EQ(findings(model), Texts{"n3 was removed from the cluster, and still runs"});
}

TEST(Verdict, SaysToWaitForServerThatCatchesUp) {
  FakeCluster cluster(3);
  cluster[2].not_ready = monitor::failed_checks("[+]loop ok\n[-]log catching up with the leader\n");
  EXPECT_EQ(advice(cluster.model(2)),
            (Texts{"DEGRADED: n3 is not ready: catching up with the leader",
                   "wait; 'anchorctl top' shows its progress"}));
  EXPECT_EQ(diagnose(cluster.model(2).cluster).first_with_next_step().next_on_screen(),
            "wait until it has caught up");
}

TEST(Verdict, ReportsServerOfAnotherCluster) {
  FakeCluster cluster(3);
  cluster[2].more["cluster_id"] = "00000000000000ee";
  EXPECT_EQ(advice(cluster.model(2)),
            (Texts{"DEGRADED: n3 belongs to another cluster; one more failure stops writes",
                   "keep all directories, since either cluster may have the newer writes; "
                   "'anchorctl status' shows their revisions"}));
}

}  // namespace
}  // namespace anchor::cli::top::top_cluster_test
