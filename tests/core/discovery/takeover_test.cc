#include "core/discovery/takeover.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "core/codec/standing_codec.h"
#include "core/raft/types/successor.h"

namespace anchor {
namespace {

using TakeoverRefusal = Takeover::Refuse;

// Servers on directories of etcd, and the calls between them. Member N has the address "N".
class EtcdServers {
 public:
  struct Server {
    Takeover::Options options;
    std::optional<TakeoverPlan> mark{};
    std::optional<TakeoverPlan> cluster{};  // which it has stored
    std::optional<Takeover::Outcome> outcome{};
    std::unique_ptr<Takeover> process{};
    std::uint64_t starts = 0;
  };

  explicit EtcdServers(std::size_t voters, std::size_t learners = 0, std::uint64_t seed = 1)
      : random_(seed) {
    std::vector<EtcdMember> members;
    for (std::size_t n = 0; n < voters + learners; ++n) {
      members.push_back({.id = 100 + n,
                         .name = "m" + std::to_string(n),
                         .address = std::to_string(n),
                         .urls = {.peer = {"http://" + std::to_string(n)}},
                         .is_learner = n >= voters});
    }
    for (const EtcdMember& each : members) {
      servers.push_back({{.self = {raft::ServerId(each.name), each.address, each.address},
                          .holdings = {.cluster = 7,
                                       .member = each.id,
                                       .members = members,
                                       .consistent_index = 50,
                                       .applied_index = 50}}});
    }
  }

  EtcdHoldings& holdings(std::size_t n) { return servers[n].options.holdings; }
  void start(std::size_t n) {
    Server& server = servers[n];
    ++server.starts;
    server.outcome.reset();
    server.options.seed = random_.next();
    server.process = std::make_unique<Takeover>(server.options, server.mark);
  }
  void start_all() {
    for (std::size_t n = 0; n < servers.size(); ++n) start(n);
  }

  // Lets time pass on one server, or moves one call on, which may fail.
  void advance(bool calls_fail) {
    if (calls_.empty() || random_.next() % 3 == 0) {
      const std::size_t n = random_.next() % servers.size();
      now_ += 100ms;
      if (decides(n)) carry_out(n, servers[n].process->step(now_));
      return;
    }
    const auto call = calls_.begin() + static_cast<std::ptrdiff_t>(random_.next() % calls_.size());
    if (!call->reply) {
      call->reply = calls_fail && random_.next() % 8 == 0 ? failure("lost") : reply_of(call->to);
      return;
    }
    const Call done = std::move(*call);
    calls_.erase(call);
    if (decides(done.from) && servers[done.from].starts == done.start)
      carry_out(done.from,
                servers[done.from].process->replied(std::to_string(done.to), *done.reply));
  }
  void settle() {
    for (int i = 0; i < 1500; ++i) advance(false);
  }

  std::string refusal(std::size_t n) const {
    const auto& outcome = servers[n].outcome;
    const auto* refused = outcome ? std::get_if<TakeoverRefusal>(&*outcome) : nullptr;
    return refused != nullptr ? refused->why : "none";
  }
  bool is_unchanged() const {
    return std::ranges::none_of(servers,
                                [](const Server& each) { return each.mark || each.cluster; });
  }

  std::vector<Server> servers;
  // Whether the source crashes between its mark and the cluster.
  std::function<bool()> source_crashes = [] { return false; };

 private:
  struct Call {
    std::size_t from;
    std::uint64_t start;
    std::size_t to;
    std::optional<Result<Standing>> reply{};
  };

  bool decides(std::size_t n) const {
    return servers[n].process && !servers[n].cluster && !servers[n].outcome;
  }
  Result<Standing> reply_of(std::size_t n) const {
    if (n >= servers.size() || !servers[n].process) return failure("connection refused");
    const auto& cluster = servers[n].cluster;
    return codec::decode_standing(codec::encode_standing(
        cluster ? Standing(MemberStanding{cluster->cluster_id, cluster->members})
                : servers[n].process->standing()));
  }
  void carry_out(std::size_t n, const Takeover::Output& output) {
    Server& server = servers[n];
    if (output.mark) server.mark = *output.mark;
    for (const std::string& address : output.calls)
      calls_.push_back({n, server.starts, std::stoul(address)});
    server.outcome = output.outcome;
    if (!output.outcome) return;
    if (const auto* follow = std::get_if<Takeover::Follow>(&*output.outcome))
      server.cluster = follow->plan;
    if (const auto* create = std::get_if<Takeover::Create>(&*output.outcome)) {
      server.mark = create->plan;
      if (source_crashes()) return start(n);
      server.cluster = create->plan;
    }
  }

  Random random_;
  Instant now_{};
  std::vector<Call> calls_;
};

TEST(Takeover, NewestDatabaseIsSourceAndMembersKeepTheirIds) {
  EtcdServers etcd(3, 1);
  etcd.holdings(1).consistent_index = etcd.holdings(1).applied_index = 60;
  etcd.holdings(2).last_write = 60;
  etcd.start_all();
  etcd.settle();
  ASSERT_TRUE(etcd.servers[0].cluster);
  const TakeoverPlan& plan = *etcd.servers[0].cluster;
  EXPECT_EQ(plan.source, 101U);
  EXPECT_EQ(etcd.servers[1].cluster, plan);
  EXPECT_EQ(etcd.servers[2].cluster, plan);
  EXPECT_EQ(plan.members.voters.size(), 3U);
  EXPECT_EQ(plan.find(102)->id.name(), "m2");
  EXPECT_EQ(plan.find(102)->urls.peer, std::vector<std::string>{"http://2"});
  EXPECT_FALSE(plan.find(102)->is_unnamed());
  EXPECT_TRUE(plan.find(103)->is_unnamed());
  ASSERT_TRUE(etcd.servers[3].outcome);
  EXPECT_TRUE(std::holds_alternative<Takeover::Join>(*etcd.servers[3].outcome));
  const raft::Configuration early = members_before_snapshot(plan);
  EXPECT_TRUE(raft::valid(early));
  EXPECT_EQ(early.voters, std::vector{raft::ServerId("m1")});
}

TEST(Takeover, MajorityWaitsAndNamesMissingVoter) {
  EtcdServers etcd(3);
  etcd.start(0);
  etcd.start(1);
  etcd.settle();
  EXPECT_TRUE(etcd.is_unchanged());
  EXPECT_EQ(
      etcd.servers[0].process->progress(),
      "nothing changes until all voters run anchor: 'm2' at 2 does not run anchor yet "
      "(connection refused). If one is lost, or has never started, remove it while etcd runs");
}

TEST(Takeover, WaitsForVoterThatOnlyNewerDatabaseLists) {
  EtcdServers etcd(3);
  etcd.holdings(0).members.pop_back();
  etcd.holdings(1).consistent_index = etcd.holdings(1).applied_index = 60;
  etcd.start(0);
  etcd.start(1);
  etcd.settle();
  EXPECT_TRUE(etcd.is_unchanged());
  EXPECT_TRUE(etcd.servers[0].process->progress().contains("'m2'"));
}

TEST(Takeover, RefusesOnAllVotersWithoutChange) {
  using Change = void (*)(EtcdServers&);
  const std::vector<std::pair<const char*, Change>> cases{
      {"write may be lost", [](EtcdServers& etcd) { etcd.holdings(2).last_write = 51; }},
      {"members is pending", [](EtcdServers& etcd) { etcd.holdings(0).last_member_change = 51; }},
      {"was restored, but", [](EtcdServers& etcd) { etcd.holdings(1).restored_digest = 0; }},
      {"from different data",
       [](EtcdServers& etcd) {
         for (std::size_t n = 0; n < 3; ++n) etcd.holdings(n).restored_digest = n / 2;
       }},
      {"needs 208 MiB of memory, but m2 has 100 MiB",
       [](EtcdServers& etcd) {
         etcd.holdings(1).consistent_index = etcd.holdings(1).applied_index = 60;
         etcd.holdings(1).size = {100 << 20, 100 << 20};
         etcd.servers[2].options.room = DataRoom{.memory_bytes = 100 << 20};
       }},
      {"two members have the name",
       [](EtcdServers& etcd) { etcd.servers[1].options.self.id = raft::ServerId("m0"); }}};
  for (const auto& [cause, change] : cases) {
    EtcdServers etcd(3);
    change(etcd);
    etcd.start_all();
    etcd.settle();
    EXPECT_TRUE(etcd.is_unchanged()) << cause;
    for (std::size_t n = 0; n < 3; ++n) EXPECT_TRUE(etcd.refusal(n).contains(cause)) << cause;
  }
}

TEST(Takeover, IgnoresOnlyRevocationsThatCannotBeCommitted) {
  using Change = void (*)(EtcdServers&);
  const std::vector<Change> cases{
      [](EtcdServers&) {},
      [](EtcdServers& etcd) { etcd.holdings(0).log_end->last_index = 52; },
      [](EtcdServers& etcd) { etcd.holdings(2).log_end->commit_index = 52; },
      [](EtcdServers& etcd) { etcd.holdings(2).log_end->last_other_write = 51; },
      [](EtcdServers& etcd) { etcd.holdings(1).last_member_change = 51; },
      [](EtcdServers& etcd) { etcd.holdings(1).log_end.reset(); }};
  for (std::size_t i = 0; i < cases.size(); ++i) {
    EtcdServers etcd(3);
    etcd.holdings(0).log_end = etcd.holdings(1).log_end = {51, 51, 50};
    etcd.holdings(2).log_end = {51, 53, 50, {52, 53}};
    etcd.holdings(2).last_write = 53;
    cases[i](etcd);
    etcd.start_all();
    etcd.settle();
    EXPECT_EQ(etcd.is_unchanged(), i > 0) << i;
  }
}

TEST(Takeover, RemovedMemberIsRefusedAndOthersGoOn) {
  EtcdServers etcd(3);
  for (std::size_t n = 0; n < 2; ++n) {
    etcd.holdings(n).members.pop_back();
    etcd.holdings(n).consistent_index = etcd.holdings(n).applied_index = 60;
  }
  etcd.start(0);
  etcd.start(2);
  etcd.settle();
  EXPECT_TRUE(etcd.refusal(2).contains("does not list this member"));
  etcd.start(1);
  etcd.settle();
  ASSERT_TRUE(etcd.servers[1].cluster);
  EXPECT_EQ(etcd.servers[1].cluster->members.members.size(), 2U);
}

TEST(Takeover, RestoreOfOwnSnapshotIsSuccessor) {
  EtcdServers etcd(1);
  etcd.servers[0].options.predecessor = raft::ClusterId(77);
  etcd.start_all();
  etcd.settle();
  ASSERT_TRUE(etcd.servers[0].cluster);
  EXPECT_TRUE(is_successor(etcd.servers[0].cluster->cluster_id, raft::ClusterId(77)));
}

TEST(Takeover, AbortRemovesMarks) {
  EtcdServers etcd(3);
  etcd.source_crashes = [&etcd] {
    etcd.servers[2].process.reset();
    return true;
  };
  etcd.start_all();
  etcd.settle();
  EXPECT_FALSE(etcd.servers[0].mark);
  EXPECT_FALSE(etcd.servers[1].mark);
  EXPECT_TRUE(etcd.servers[2].mark);
}

// Servers crash at any point. An operator may also go back to etcd on a majority without marks,
// which then writes.
TEST(Takeover, CrashesMakeOneClusterWithAllWrites) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Random random(seed);
    const std::size_t count = 2 + seed % 4;
    EtcdServers etcd(count, 0, seed);
    std::uint64_t newest = 50;
    etcd.source_crashes = [&random] { return random.next() % 2 == 0; };
    etcd.start_all();
    for (int i = 0; i < 600; ++i) {
      etcd.advance(true);
      if (random.next() % 40 == 0) etcd.start(random.next() % count);
      std::vector<std::size_t> unmarked;
      for (std::size_t n = 0; n < count; ++n) {
        if (!etcd.servers[n].mark && random.next() % 4 != 0) unmarked.push_back(n);
      }
      if (random.next() % 100 != 0 || unmarked.size() < raft::majority(count)) continue;
      ++newest;
      for (const std::size_t n : unmarked) {
        etcd.holdings(n).consistent_index = etcd.holdings(n).applied_index = newest;
        etcd.start(n);
      }
    }
    etcd.source_crashes = [] { return false; };
    etcd.settle();
    ASSERT_TRUE(etcd.servers[0].cluster);
    const TakeoverPlan& plan = *etcd.servers[0].cluster;
    EXPECT_EQ(etcd.holdings(plan.source - 100).consistent_index, newest);
    for (const EtcdServers::Server& server : etcd.servers) {
      ASSERT_EQ(server.cluster, plan);
      ASSERT_EQ(server.mark, plan);
    }
  }
}

TEST(ObjectionToForce, NeedsAnotherLeaderOrSuccessorOrSecondFlag) {
  const raft::ClusterId own(5);
  const raft::ServerId self("a");
  const auto objects = [&](const Standing& other) {
    return objection_to_force(own, self, other).has_value();
  };
  EXPECT_TRUE(objects(MemberStanding{.cluster_id = own, .leader = raft::ServerId("b")}));
  EXPECT_TRUE(objects(MemberStanding{.cluster_id = successor_id(own, 1)}));
  EXPECT_TRUE(objects(OtherStanding::kForcing));
  EXPECT_FALSE(objects(MemberStanding{.cluster_id = own}));
  EXPECT_FALSE(objects(MemberStanding{.cluster_id = own, .leader = self}));
  EXPECT_FALSE(
      objects(MemberStanding{.cluster_id = raft::ClusterId(6), .leader = raft::ServerId("b")}));
  EXPECT_FALSE(objects(OtherStanding::kEmpty));
}

}  // namespace
}  // namespace anchor
