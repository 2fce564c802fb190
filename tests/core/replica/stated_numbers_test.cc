#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/time.h"
#include "core/etcd/queue_keys.h"
#include "core/etcd/renewal_window.h"
#include "core/kv/commands/lease_query.h"
#include "core/kv/commands/transaction.h"
#include "core/kv/tables/compression.h"
#include "core/kv/types/limits.h"
#include "core/kv/types/settings.h"
#include "core/kv/users/access.h"
#include "core/kv/users/logins.h"
#include "core/raft/waits.h"
#include "core/repair/doubt.h"
#include "core/replica/leases/pause_grace.h"
#include "core/replica/locks/locks.h"
#include "core/replica/policy/placement.h"
#include "core/replica/policy/wall_clocks.h"
#include "core/replica/replica.h"
#include "tests/core/raft/members.h"
#include "tests/core/replica/replicas.h"

// The numbers that the manual states (docs/internals/promises.md). Other tests and the simulator's
// model use the constants, so they would not notice a change. Change the manual with these tests.
namespace anchor::stated_numbers_test {
namespace {

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMiB = 1024 * kKiB;
constexpr std::uint64_t kGiB = 1024 * kMiB;

// --- docs/reference/limits.md -------------------------------------------------------------------

TEST(StatedNumbers, OfKeysAndValues) {
  EXPECT_EQ(kv::kKeyBytes, 4096U);
  EXPECT_EQ(kv::kValueBytes, kMiB);
  EXPECT_EQ(kv::kLargeValueBytes, 3 * kMiB / 2);
}

TEST(StatedNumbers, OfLeasesAndLocks) {
  EXPECT_FALSE(kv::valid_ttl(1s - 1us));
  EXPECT_TRUE(kv::valid_ttl(1s));
  EXPECT_TRUE(kv::valid_ttl(std::chrono::days(366)));
  EXPECT_FALSE(kv::valid_ttl(std::chrono::days(366) + 1us));
  EXPECT_EQ(Locks::kNameBytes, 4000U);
  EXPECT_EQ(etcd::kQueueKeys, 65'536U);
}

using Bounds = std::pair<std::uint64_t, std::uint64_t>;

Bounds bounds_of(std::string_view name) {
  const auto setting = std::ranges::find(kv::kSettings, name, &kv::Setting::name);
  return setting == kv::kSettings.end() ? Bounds() : Bounds(setting->least, setting->most);
}

TEST(StatedNumbers, OfSettings) {
  EXPECT_EQ(bounds_of("quota_bytes"), Bounds(4096U, 16 * kKiB * kGiB));
  EXPECT_EQ(bounds_of("history_revisions"), Bounds(0U, 10'000'000U));
  EXPECT_EQ(bounds_of("history_bytes"), Bounds(0U, 64 * kGiB));
  EXPECT_EQ(bounds_of("session_count"), Bounds(1U, 100'000U));
  EXPECT_EQ(bounds_of("session_ttl_ms"), Bounds(1000U, 86'400'000U));
  EXPECT_EQ(bounds_of("lease_count"), Bounds(1U, 10'000'000U));
  const kv::Settings initial{};
  EXPECT_EQ(initial.session_count, 10'000U);
  EXPECT_EQ(initial.session_ttl_ms, 600'000U);
  EXPECT_EQ(initial.lease_count, 1'000'000U);
}

TEST(StatedNumbers, OfTransactions) {
  EXPECT_EQ(kv::kExtendedElements, 4096U);
  EXPECT_EQ(kv::kTransactionDepth, 16U);
  EXPECT_EQ(kv::kTransactionScans, 16U);
  EXPECT_EQ(kv::kTransactionPastViews, 256U);
  EXPECT_EQ(kv::kTransactionResultBytes, 2 * kMiB);
}

TEST(StatedNumbers, OfQueues) {
  const ReplicaOptions options{};
  EXPECT_EQ(options.waiting_requests, 10'000U);
  EXPECT_EQ(options.waiting_bytes, 128 * kMiB);
  EXPECT_EQ(etcd::RenewalWindow::Room().size, 5000U);
}

TEST(StatedNumbers, OfUsersAndRoles) {
  EXPECT_EQ(kv::kMaxUsers, 4096U);
  EXPECT_EQ(kv::kMaxRolesPerUser, 32U);
  EXPECT_EQ(kv::kMaxTokensPerUser, 8U);
  EXPECT_EQ(kv::kMaxRoles, 1024U);
  EXPECT_EQ(kv::kMaxRangesPerRole, 256U);
  EXPECT_EQ(kv::kMaxRoleBytes, 16 * kKiB);
  EXPECT_EQ(kv::kMaxEtcdNameBytes, 256U);
  EXPECT_EQ(kv::Logins::kMaxCount, 65'536U);
}

TEST(StatedNumbers, OfCompression) {
  EXPECT_EQ(kv::Compression::kHeldMost, 16U);
  EXPECT_EQ(kv::Compression::kUsableMost, 4U);
  EXPECT_EQ(kv::Compression::kDictionaryBytes, 256 * kKiB);
  EXPECT_EQ(kv::Compression::kExcludedMost, 64U);
  const ReplicaOptions options{};
  EXPECT_EQ(options.training_bytes, kMiB);
  EXPECT_EQ(options.dictionary_grace, 10s);
}

// --- docs/reference/leadership.md, and docs/operate ---------------------------------------------

TEST(StatedNumbers, OfTimes) {
  EXPECT_EQ(raft::kLongestTimeout, 5s);
  EXPECT_EQ(raft::kLongestDiskWait, 20s);
  EXPECT_EQ(raft::kResending, 200ms);
  EXPECT_EQ(raft::BlockedPaths::kLasts, 15s);
  EXPECT_EQ(raft::Measurements::kStarvedLag, 15ms);
  EXPECT_EQ(Placement::kOperatorsChoiceLasts, std::chrono::hours(1));
  EXPECT_EQ(WallClocks::kTolerance, 2s);
  EXPECT_EQ(repair::kTornCommitGrace, 30s);
}

raft::Server make_pinging_leader() {
  raft::Server leader(raft::Start{.options = {.ping_interval = 1s}});
  raft::make_established_leader(leader);
  return leader;
}

struct Shortage {
  bool of_disk = false;
  bool of_memory = false;
};

// Returns the server that the leader asks to campaign within this time. Each follower's priority is
// its number, and the third server reports the shortage.
std::optional<int> successor_within(raft::Server& leader, Duration time, Shortage third = {}) {
  for (const Instant end = leader.now() + time; leader.now() < end;) {
    leader.wait(10ms);
    leader.complete_writes();
    for (const int number : {2, 3}) {
      if (!leader.take<raft::TimeoutNow>(number).empty()) return number;
      leader.hear(number, leader.term(),
                  raft::AppendAccepted{.match_index = leader.raft().log().last().index,
                                       .round = {},
                                       .short_of_disk = number == 3 && third.of_disk,
                                       .short_of_memory = number == 3 && third.of_memory});
      const raft::Fitness fitness{.priority = static_cast<std::uint32_t>(number)};
      for (const raft::Ping& ping : leader.take<raft::Ping>(number))
        leader.hear(number, leader.term(), raft::Pong{ping.sent, fitness});
    }
    leader.take<raft::AppendEntries>();
    leader.take<raft::Heartbeat>();
  }
  return std::nullopt;
}

TEST(StatedRules, LeaderHandsOverAfterAboutTwentySeconds) {
  raft::Server leader = make_pinging_leader();
  EXPECT_FALSE(successor_within(leader, 15s));
  EXPECT_EQ(successor_within(leader, 15s), 3);
}

TEST(StatedRules, LeaderChoosesNoVoterInShortage) {
  for (const Shortage shortage : {Shortage{.of_disk = true}, Shortage{.of_memory = true}}) {
    raft::Server leader = make_pinging_leader();
    EXPECT_EQ(successor_within(leader, 40s, shortage), 2);
  }
}

TEST(StatedRules, ServerWithPriorityRestsAfterItIsDeposedTwice) {
  raft::Server server(raft::Start{.options = {.leader_priority = 1}});
  raft::make_established_leader(server);
  const raft::State& state = server.raft().state();
  raft::LeaderNews news{};
  news.ended = raft::LeaderNews::End::kDeposed;
  Placement placement;
  placement.take(state, news);
  EXPECT_LE(placement.rest().until, state.now);
  placement.take(state, news);
  EXPECT_EQ(placement.rest().until, state.now + std::chrono::minutes(10));
}

// Returns whether a leader with this round trip to both followers hands over, when they report this
// round trip to a majority.
bool moves_for_distance(Duration round_trip, Duration of_followers) {
  raft::Server leader = make_pinging_leader();
  std::deque<std::pair<Instant, raft::AppendAccepted>> answers;
  for (const Instant end = leader.now() + 30s; leader.now() < end; leader.wait(10ms)) {
    leader.complete_writes();
    for (const raft::AppendEntries& sent : leader.take<raft::AppendEntries>(2)) {
      const raft::Index match = sent.previous.index + sent.entries.size();
      answers.emplace_back(leader.now() + round_trip, raft::AppendAccepted{match, sent.round});
    }
    for (; !answers.empty() && answers.front().first <= leader.now(); answers.pop_front()) {
      for (const int number : {2, 3}) leader.hear(number, leader.term(), answers.front().second);
    }
    for (const int number : {2, 3}) {
      for (const raft::Ping& ping : leader.take<raft::Ping>(number))
        leader.hear(number, leader.term(), raft::Pong{ping.sent, {.distance = of_followers}});
    }
    if (!leader.take<raft::TimeoutNow>().empty()) return true;
    leader.take<raft::AppendEntries>(3);
    leader.take<raft::Heartbeat>();
  }
  return false;
}

TEST(StatedRules, LeaderIsFarAboveTwiceTheRoundTripPlusTwentyMilliseconds) {
  EXPECT_FALSE(moves_for_distance(40ms, 10ms));
  EXPECT_TRUE(moves_for_distance(40ms, 9ms));
  EXPECT_FALSE(moves_for_distance(120ms, 50ms));
  EXPECT_TRUE(moves_for_distance(120ms, 49ms));
}

// --- Leases -------------------------------------------------------------------------------------

TEST(StatedRules, BlockedPathDelaysExpiryByAtMostFifteenSeconds) {
  const Instant blocked(100s);
  PauseGrace grace;
  grace.follow_paths(blocked, blocked + 5s);
  EXPECT_EQ(grace.horizon(blocked + 5s), blocked);
  grace.follow_paths(blocked, blocked + 20s);
  EXPECT_EQ(grace.horizon(blocked + 20s), blocked + 5s);
  grace.follow_paths(std::nullopt, blocked + 23s);
  EXPECT_EQ(grace.horizon(blocked + 23s), blocked + 23s);
}

// Returns how long a leader runs after a pause, until it lets a lease expire that was due in it.
Duration grace_after(Duration pause) {
  constexpr Duration kStep = 50ms;
  const Duration longest = ReplicaOptions().leader_wait;
  const Instant paused(100s);
  const Instant resumed = paused + pause;
  PauseGrace grace;
  grace.step(paused, resumed, 2 * kStep, longest);
  Instant now = resumed;
  for (; grace.defers(resumed) && now < resumed + 60s; now += kStep)
    grace.step(now, now + kStep, 2 * kStep, longest);
  return now - resumed;
}

TEST(StatedRules, PauseDelaysExpiryByAtMostFourElectionTimeouts) {
  EXPECT_EQ(grace_after(500ms), 500ms);
  EXPECT_EQ(grace_after(10s), 4 * raft::Options().election_timeout);
}

TEST(StatedRules, LeaseQueryReturnsFirstThousandKeys) {
  Servers servers = with_leader();
  const RequestId grant = servers[1].ask(kv::Command(kv::GrantLease{60s}), 10s);
  servers.settle();
  const auto* granted = servers[1].answer<WriteApplied>(grant);
  ASSERT_TRUE(granted);
  const kv::LeaseId lease = std::get<kv::LeaseGranted>(granted->result).id;
  for (int number = 1000; number <= 2000; ++number) {
    kv::Put put{.key = std::to_string(number), .value = {}, .condition = {}};
    put.lease = lease;
    servers[1].ask(kv::Command(std::move(put)), 10s);
    servers.settle();
  }
  const RequestId asked = servers[3].ask(kv::LeaseQuery{.id = lease}, 10s);
  servers.settle();
  const auto* told = servers[3].answer<LeaseQueryDone>(asked);
  ASSERT_TRUE(told && told->answer);
  ASSERT_EQ(told->answer->keys.size(), 1000U);
  EXPECT_EQ(told->answer->keys.back(), "1999");
  EXPECT_TRUE(told->answer->more_keys);
}

// --- Overload and resources ---------------------------------------------------------------------

// Returns after how long the server refuses a write as overloaded; nullopt if it does not. The
// write waits behind a long command, which no disk stores.
std::optional<Duration> wait_for_turn(int server, Duration patience) {
  Servers servers = with_leader({.unapplied_work = 200});
  for (int number = 0; number < 100; ++number) servers[1].write(std::to_string(number));
  servers.heartbeat(1);
  servers.heartbeat(1);
  const kv::Transaction scan{{}, {kv::GetOperation{}, kv::PutOperation{"0", {}}}, {}};
  servers[1].ask(kv::Command(scan), 10s);
  const RequestId id = servers[server].ask(kv::Command(scan), patience);
  for (Duration waited{}; waited < patience; waited += 10ms) {
    for (const int number : {1, 2, 3, 1}) {
      for (raft::Message& message : servers[number].take_sent()) servers.carry(std::move(message));
    }
    if (servers[server].refused(id, Refusal::kOverloaded)) return waited;
    for (const int number : {1, 2, 3}) servers[number].wait(10ms);
  }
  return std::nullopt;
}

TEST(StatedRules, WriteWaitsThreeSecondsForItsTurn) {
  // On its own server, the wait follows from the request's 4 seconds.
  EXPECT_EQ(wait_for_turn(1, 4s), 3s);
  // The leader does not know the deadline of a forwarded write.
  EXPECT_EQ(wait_for_turn(2, 10s), 3s);
}

// Returns whether a sole server drops its history in this shortage, when the history has just
// reached this share of the data's stored size.
bool drops_history(const Input& shortage, double share) {
  Servers servers(1, {.dropped_history_bytes = 1000});
  servers.elect(1);
  const kv::Store& store = servers[1].store();
  servers[1].write("large", std::string(200'000, 'v'));
  servers.settle();
  const auto history_share = [&] {
    return static_cast<double>(store.snapshot_bytes() - store.stored_bytes()) /
           static_cast<double>(store.stored_bytes());
  };
  for (int writes = 0; writes < 1000 && history_share() < share; ++writes) {
    servers[1].write("small", std::string(200, 'v'));
    servers.settle();
  }
  EXPECT_NEAR(history_share(), share, 0.002);
  servers[1].step({shortage});
  for (int beats = 0; beats < 3; ++beats) servers.heartbeat(1);
  return store.history().size() == 0;
}

TEST(StatedRules, HistoryIsDroppedFromQuarterOrSixteenthOfData) {
  EXPECT_FALSE(drops_history(DiskRoom{true}, 1.0 / 4 - 0.003));
  EXPECT_TRUE(drops_history(DiskRoom{true}, 1.0 / 4));
  EXPECT_FALSE(drops_history(MemoryRoom::kTight, 1.0 / 16 - 0.003));
  EXPECT_TRUE(drops_history(MemoryRoom::kTight, 1.0 / 16));
}

// Returns a leader with 5 MB of log on its disk, and a new member that lacks all of it.
Servers with_new_member(std::uint64_t snapshot_rate, std::size_t entry_bytes) {
  Servers servers(1, {.raft = {.snapshot_bytes_per_second = snapshot_rate, .tail_bytes = 0},
                      .snapshot_bytes = kGiB});
  servers.elect(1);
  for (std::size_t bytes = 0; bytes < 5'200'000; bytes += entry_bytes) {
    servers[1].write("old", std::string(entry_bytes, 'v'));
    servers.settle();
  }
  servers[1].administer(raft::AddServer{
      .id = id_of(2), .address = "n2:9001", .http_address = "n2:8001", .join_token = 1});
  servers.settle();
  servers.join(1);
  return servers;
}

// Returns the time between two messages of the log for a new member, while a client writes this
// many bytes every 10 ms; nullopt if the leader does not send them. By default, sixteen entries
// almost fill a message of 1 MiB.
std::optional<Duration> time_per_message(std::uint64_t snapshot_rate, std::size_t write_bytes,
                                         std::size_t entry_bytes = 65'000) {
  Servers servers = with_new_member(snapshot_rate, entry_bytes);
  Server& leader = servers[1];
  std::vector<Instant> times;
  for (const Instant end = leader.now() + 5s; leader.now() < end;) {
    leader.wait(10ms);
    leader.write("new", std::string(write_bytes, 'v'));
    for (const raft::LogRead& read : leader.take_log_reads()) {
      times.push_back(leader.now());
      // The first message only probes the member's log.
      if (times.size() == 3) return times[2] - times[1];
      EntriesRead result{read, {}};
      for (raft::Index index = read.first; index <= read.last; ++index)
        result.entries.push_back(leader.written(index));
      leader.write("new", "");  // the leader does not pace while no client writes
      leader.step({result});
    }
    servers.settle();
  }
  return std::nullopt;
}

TEST(StatedRules, NewMemberGetsLogAtHighestOfThreeRates) {
  EXPECT_EQ(time_per_message(40 * kMiB, 1), 100ms);  // a quarter of the snapshot rate
  EXPECT_EQ(time_per_message(kMiB, 13'100), 200ms);  // four times the writes' 1.25 MiB/s
  EXPECT_EQ(time_per_message(kMiB, 1), raft::Options().election_timeout);
  EXPECT_EQ(time_per_message(kMiB, 1, 620'000), raft::Options().election_timeout * 6 / 10);
}

}  // namespace
}  // namespace anchor::stated_numbers_test
