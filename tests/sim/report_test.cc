#include "sim/report/report_page.h"

#include <gtest/gtest.h>

#include <regex>
#include <string>

#include "sim/checks/promises.h"
#include "sim/report/chronicler.h"
#include "sim/report/explanation.h"
#include "sim/trace/tried_seed.h"
#include "tests/paths.h"
#include "tests/sim/traces.h"

namespace anchor::sim::report_test {
namespace {

struct Chronicled {
  Journal journal;
  std::optional<Violation> violation;
};

Chronicled chronicle(const Trace& trace) {
  Chronicler chronicler;
  ReplayOptions options{[&](Driver& driver) { chronicler.observe(driver); }};
  chronicler.read_along(trace, options);
  const SimulationResult result = replay(trace, options);
  EXPECT_EQ(result.hash, replay(trace).hash);
  return {chronicler.finish(Instant(result.simulated)), result.violation};
}

TEST(Explanation, TellsWhoLedWhatWasCutAndWhatBrokeWhichPromise) {
  const auto [journal, violation] =
      chronicle(parsed(file_text(source_path("tests/regressions/lease-needs-clocks.trace"))));
  const std::string text =
      std::regex_replace(explanation_text(explain(journal, violation)), std::regex("\\s+"), " ");
  for (const char* part : {"A new leader could be elected", "the check 'promise-broken' found",
                           "dissertation, section 6.4.1", "n1 led in term 2", "n1 cut from n2, n3",
                           "It happened when n2 took a step", "n1: put k old -> ok at revision 2",
                           "log: 1-2 of term 1, 3-4 of term 2"}) {
    EXPECT_TRUE(text.contains(part)) << part << " in: " << text;
  }
}

TEST(Explanation, ShowsSkippedLinesWatchesAndPausedServersButNoElectionAsFault) {
  const auto [journal, violation] = chronicle(trace_of(
      "elect n1\nput k v\nwatch k at n1\nwait 1s\nrestart n2\ndrop append\npause n3\ncrash n1\n"));
  const std::string text =
      std::regex_replace(explanation_text(explain(journal, violation)), std::regex("\\s+"), " ");
  for (const char* part :
       {"Skipped lines line 6 restart n2: ", "line 7 drop append: no message matched",
        "s drop append", "n3 follower, paused",
        "1 change, up to put k at revision 2; ended: the server has stopped"}) {
    EXPECT_TRUE(text.contains(part)) << part << " in: " << text;
  }
  for (const char* part : {"pre-vote", "elect", "pause n3"})
    EXPECT_FALSE(text.contains(part)) << part;
}

TEST(Journal, GivesEachRequestItsEndingAndAnIdleClient) {
  using enum Journal::Ending;
  const Journal journal =
      chronicle(trace_of("elect n1\nput k v\nput k w if-absent\nget k stale\ncut n1 from others\n"
                         "put k x at n1 timeout 10ms\nwait 2s\nput k y at n1 timeout 10ms\n9s put "
                         "k z at n1 clients 2\n"))
          .journal;
  std::vector<Journal::Ending> endings;
  for (const Journal::Call& call : journal.calls) {
    endings.push_back(call.ending);
    EXPECT_EQ(call.client, &call == &journal.calls.back() ? 1U : 0U);
  }
  ASSERT_EQ(endings, (std::vector{kOk, kFailed, kOk, kUnknown, kRefused, kWaiting, kWaiting}));
}

TEST(Journal, HasTheCallsAndStreamsOfEtcdButNotTheirServersRequests) {
  const Journal journal =
      chronicle(trace_of("elect n1\nwait 20ms\netcd 1 watch prefix j\netcd 2 lock j\n"
                         "expect answer ok\netcd 3 lock j\nwait 1s\ncrash n1\n"))
          .journal;
  ASSERT_EQ(journal.calls.size(), 2U);
  EXPECT_EQ(journal.calls[0].text, "etcd 2 lock j");
  EXPECT_EQ(journal.calls[0].ending, Journal::Ending::kOk);
  EXPECT_EQ(journal.calls[1].ending, Journal::Ending::kUnknown);
  EXPECT_EQ(journal.calls[1].latency(), 1s);
  EXPECT_EQ(journal.watches.at(0).changes, 2U);
  EXPECT_TRUE(journal.watches.at(0).ended);
}

TEST(Journal, KeepsACallBeforeAnEndInTheSameInstant) {
  const Journal::Call call =
      chronicle(trace_of("1s get k at n1\n1s crash n1\n")).journal.calls.at(0);
  EXPECT_EQ(call.latency(), 0us);
  EXPECT_LT(call.at, call.ended);
}

TEST(Journal, HasLeasesOnlyIfTheyMatter) {
  EXPECT_TRUE(chronicle(trace_of("elect n1\nget k\nwait 1s\n")).journal.leases.empty());
  const Journal alone = chronicle(trace_of("servers 1\n1s get k by-lease\nwait 1s\n")).journal;
  ASSERT_EQ(alone.leases.size(), 1U);
  EXPECT_GT(alone.leases[0].end, alone.end);
  EXPECT_FALSE(chronicle(trace_of("clock-drift 1%\nelect n1\nwait 1s\n")).journal.leases.empty());
}

TEST(Journal, BeginsLeaseWhenTheLeaderHasCommittedAnEntry) {
  const Journal journal = chronicle(trace_of("servers 1\n1s get k by-lease\nwait 1s\n")).journal;
  const auto committed = std::ranges::find_if(journal.states, [](const Journal::State& state) {
    return state.status.role == Journal::Role::kLeader && state.status.commit > raft::Index();
  });
  ASSERT_NE(committed, journal.states.end());
  ASSERT_EQ(journal.leases.size(), 1U);
  EXPECT_EQ(instant_of(journal.leases[0].at), instant_of(committed->at));
}

TEST(Journal, EndsLeaseWhenTheClockJumpsPastIt) {
  const Journal journal =
      chronicle(trace_of("clock-drift 1%\nelect n1\n2s jump-clock n1 10s\nwait 1s\n")).journal;
  ASSERT_FALSE(journal.leases.empty());
  EXPECT_EQ(instant_of(journal.leases[0].end), Instant(2s));
}

TEST(Journal, EndsLeaseWhenItRunsOutOrItsServerStops) {
  const Journal journal = chronicle(trace_of("elect n1\n1s get k by-lease\n2s isolate n1\n"
                                             "elect n2\n5s crash n2\nwait 10ms\n"))
                              .journal;
  ASSERT_EQ(journal.leases.size(), 2U);
  EXPECT_EQ(journal.leases[0].node, 0U);
  EXPECT_GT(journal.leases[0].end, Instant(2s));
  EXPECT_LT(journal.leases[0].end, journal.leases[1].at);
  EXPECT_EQ(instant_of(journal.leases[1].end), Instant(5s));
}

TEST(Journal, MarksOneSideOfACut) {
  const Journal journal =
      chronicle(trace_of("servers 4\ncut n1,n3 from others\nheal\ncut n1,n2,n3 from n4 one-way\n"))
          .journal;
  EXPECT_EQ(journal.links.at(0).cut_off, Servers{0b0101});
  EXPECT_EQ(journal.links.at(1).cut_off, Servers{});
  EXPECT_EQ(journal.links.at(2).cut_off, Servers{0b1000});
}

TEST(LongestFailover, IsTheFigureOfTry) {
  Chronicler chronicler;
  const TriedSeed trial = try_seed({.faults = trace_of("1s crash leader"), .time = 3s}, 1,
                                   {[&](Driver& driver) { chronicler.observe(driver); }});
  const auto failover = longest_failover(chronicler.finish(Instant(trial.result.simulated)));
  ASSERT_TRUE(failover && failover->complete);
  EXPECT_EQ(instant_of(failover->ended) - instant_of(failover->began), trial.failover);
}

TEST(LongestFailover, IsNoPauseOfClientsNoFirstElectionAndNoFaultOfAFollower) {
  for (const char* lines : {"elect n1\ncrash n1\nwait 3s\nput k v\n", "crash n1\nput k v at n2\n",
                            "elect n1\nwait 1s\ncrash n3\nput k v at n1\n"})
    EXPECT_FALSE(longest_failover(chronicle(trace_of(lines)).journal)) << lines;
}

TEST(Chronicler, ShowsAPreVoteInTheTermThatTheServerIsIn) {
  const Journal journal = chronicle(trace_of("elect n1\n")).journal;
  for (const char* text : {"in term 1: starts a pre-vote", "in term 2: starts an election"}) {
    EXPECT_TRUE(std::ranges::any_of(journal.notes, [&](const Journal::Note& note) {
      return note.text.contains(text);
    })) << text;
  }
}

TEST(Explanation, OfLongRunFitsOnePage) {
  const Trace trace = record({.seed = 2, .time = 8s, .profile = find_profile("default")}).trace;
  const auto [journal, violation] = chronicle(parsed(trace_text(trace)));
  const std::string text = explanation_text(explain(journal, violation));
  EXPECT_LE(std::ranges::count(text, '\n'), 60) << text;
}

TEST(Promises, CoverEveryInvariantOfTheManual) {
  const std::string manual = file_text(source_path("docs/internals/simulator.md"));
  const std::regex id("(\\| |, )`([a-z-]+)`(?=,| \\|)");
  std::size_t count = 0;
  for (auto at = std::sregex_iterator(
           manual.begin() + static_cast<std::ptrdiff_t>(manual.find("## Invariants")), manual.end(),
           id);
       at != std::sregex_iterator(); ++at, ++count)
    EXPECT_NE(promise_of((*at)[2].str()), nullptr) << (*at)[2];
  EXPECT_GT(count, 90U);
}

TEST(ReportPage, KeysAndValuesCannotEndItsData) {
  const auto [journal, violation] =
      chronicle(trace_of(R"(put "</script><b>" "<!--\xff/*SCRIPT*/")"));
  const std::string page = report_page(journal, violation, "<i>");
  for (const char* markup : {"<b>", "<!--", "<i>", "\xff"})
    EXPECT_FALSE(page.contains(markup)) << markup;
  EXPECT_TRUE(page.contains(R"(\u003c/script>\u003cb>)"));
}

TEST(ReportPage, HoldsHundredThousandEventsInFiveMegabytes) {
  std::string lines = "servers 7\nelect n1\n";
  for (int put = 0; put < 4500; ++put) lines += "put key-" + std::to_string(put) + " value at n2\n";
  const auto [journal, violation] = chronicle(trace_of(lines));
  const std::string page = report_page(journal, violation, "");
  EXPECT_LT(page.size(), 5'000'000U);
  const std::string field = "\"shownEvents\":";
  EXPECT_GE(std::stoul(page.substr(page.rfind(field) + field.size(), 9)), 100'000U);
}

}  // namespace
}  // namespace anchor::sim::report_test
