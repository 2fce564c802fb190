#include "sim/trace/trace.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>

#include "core/base/random.h"
#include "sim/trace/grammar.h"
#include "sim/trace/narrator.h"
#include "sim/trace/shrink.h"
#include "tests/paths.h"
#include "tests/sim/traces.h"

namespace anchor::sim::trace_test {
namespace {

TEST(Story, HasTheCommentsBeforeBetweenAndAfterTheSteps) {
  const Story story = parsed(
                          "# Title\r\n#\r\n# First\n#   paragraph.\n# $ a command\n# Then text.\n"
                          "anchor-trace 2\n"
                          "servers 5  # a setting\n"
                          "\n"
                          "## One.\n\n# Two.\n"
                          "elect n1\n"
                          "put k \"# no comment\"\n"
                          "heal  # at \x1b the end\n"
                          "# Last.\n# change: a\n# to: b\n# c")
                          .story;
  using Texts = Story::Paragraphs;
  EXPECT_EQ(story.opening,
            (Texts{"Title", "First paragraph.", "$ a command", "Then text.", "a setting"}));
  EXPECT_EQ(story.narration,
            (std::map<std::size_t, Texts>{{13, {"One.", "Two."}}, {15, {"at \\x1b the end"}}}));
  EXPECT_EQ(story.closing, (Texts{"Last.", "change: a", "to: b c"}));
}

class RecordedRun : public testing::TestWithParam<std::size_t> {};

TEST_P(RecordedRun, HasSameHashWhenItsTextIsReplayed) {
  const auto [result, trace] =
      record({.seed = 2 + GetParam(), .time = 3s, .profile = &profiles()[GetParam()]});
  const std::string text = trace_text(trace);
  EXPECT_EQ(trace_text(parsed(text)), text);
  const SimulationResult again = replay(parsed(text));
  EXPECT_EQ(again.hash, result.hash);
  EXPECT_EQ(again.events, result.events);
}

INSTANTIATE_TEST_SUITE_P(Trace, RecordedRun, testing::Range<std::size_t>(0, profiles().size()),
                         [](const auto& each) {
                           std::string name(profiles()[each.param].name);
                           std::ranges::replace(name, '-', '_');
                           return name;
                         });

TEST(Trace, RecordingDoesNotChangeRun) {
  const SimulationOptions options{.seed = 2, .time = 3s, .profile = find_profile("default")};
  EXPECT_EQ(record(options).result.hash, simulate(options).hash);
}

TEST(Trace, NoRemovalOfLinesInventsViolation) {
  Random random(1);
  for (const char* profile :
       {"access", "churn", "copies", "clones", "damage", "etcd", "greedy", "members", "restored"}) {
    Trace trace = record({.seed = 3, .time = 4s, .profile = find_profile(profile)}).trace;
    std::erase_if(trace.lines, [&](const TraceLine& line) {
      return line.verb() != "recover" && random.one_in(3);
    });
    const auto violation = replay(trace).violation;
    EXPECT_FALSE(violation) << profile << ": " << violation->invariant;
  }
}

// The first repair cuts n1's log. As leader, n1 then sends its second wrong state to n3.
TEST(Trace, StateIsDamagedAlthoughAnotherServerNeedsItsSnapshot) {
  const Trace trace = trace_of(
      "servers 5\nsnapshot-bytes 200\ndigest-interval 500ms\nelect n2\ncrash n3\n"
      "drop snapshot to n1 for 1s\ndamage n1 for 100ms\nput a 1\nwait 1s\ncrash n1\nput b 2\n"
      "wait 3s\ndrop append to n1 for 1s\nrestart n1\nwait 3s\ndamage n1 for 100ms\nwait 500ms\n"
      "transfer to n1\nput c 3 clients 10\nrestart n3\nwait 3s\n");
  EXPECT_EQ(verdict_of(trace), "held");
}

TEST(Trace, RegressionsHold) {
  std::size_t count = 0;
  for (const auto& file : std::filesystem::directory_iterator(source_path("tests/regressions"))) {
    const std::string text = file_text(file.path());
    EXPECT_TRUE(text.contains("expect ")) << file.path();
    EXPECT_EQ(verdict_of(parsed(text)), "held") << file.path();
    ++count;
  }
  EXPECT_GT(count, 5U);
}

// The files are those of a release, and must never be edited.
TEST(Trace, ReleasedTracesKeepTheirResults) {
  std::size_t count = 0;
  for (const auto& file :
       std::filesystem::directory_iterator(source_path("tests/sim/released_traces"))) {
    // The expectation of this recorded run depends on the disk's timing at feature level 1.
    const bool is_timed = file.path().filename() == "end-from-any-request.trace";
    const std::string verdict = verdict_of(parsed(file_text(file.path())));
    EXPECT_TRUE(verdict == "held" || (is_timed && verdict.starts_with("expectation: ")))
        << file.path() << ": " << verdict;
    ++count;
  }
  EXPECT_EQ(count, 20U);
}

TEST(Trace, WordsOfTryAreTranslated) {
  const auto expect = [](const std::string& lines, const std::string& meaning) {
    EXPECT_EQ(trace_text(trace_of(lines)), trace_text(trace_of(meaning)));
  };
  expect("kill n1,leader for 1s", "crash n1 for 1s\ncrash leader for 1s");
  expect("nodes 2\npower-off all", "servers 2\ncrash n1 power\ncrash n2 power");
  expect("isolate n1,n2@2s+1s one-way", "2s cut n1,n2 from others one-way for 1s");
  expect("jitter 5ms\nrtt 40ms", "shortest-delay 20ms\nlongest-delay 25ms");
  expect("rtt 40ms\njitter 5ms", "shortest-delay 20ms\nlongest-delay 25ms");
  expect("disk 2ms", "shortest-write 1ms\nlongest-write 3ms");
  for (const std::string line : {"kill", "kill @1s", "kill n1,", "kill n1@", "kill n1@1s+",
                                 "1s kill n1@2s", "rtt", "disk x", "nodes 99\nkill all"})
    EXPECT_FALSE(parse_trace("anchor-trace 2\n" + line)) << line;
}

TEST(Trace, ClusterHasNewestFeatureLevelUnlessItsDataIsOld) {
  EXPECT_EQ(trace_of("").setup.first_level, kv::kFeatureLevel);
  for (const std::string head : {"", "feature-level 1\n", "feature-level 4\n"}) {
    for (const char* step : {"user-add bob", "compact latest", "grant 5s id 77"})
      EXPECT_EQ(verdict_of(trace_of(head + "put k v\n" + step + "\nexpect answer ok")), "held");
    EXPECT_EQ(verdict_of(trace_of(head + "elect n2\nwait 1s\nrot n1 database for "
                                         "1s\nexpect n1 follows\nrecover")),
              "held");
  }
}

TEST(Trace, FormatOneKeepsItsIndexesAndLevels) {
  const Trace trace = parsed(
      "anchor-trace 1\ndefers-snapshots\nelect n1\nexpect n2 commit 2\nexpect n2 log 1,2\n"
      "set feature_level 4\nexpect answer ok\nput index 3\nexpect key index is 3\n"
      "drop append index 5 count 2\nput k v timeout 1ms\nexpect n2 log 1,2,2,2 for 1ms");
  EXPECT_EQ(verdict_of(trace), "held");
  EXPECT_EQ(trace.setup.training_bytes, kNoTraining);
  EXPECT_EQ(verdict_of(parsed(trace_text(trace))), "held");
}

TEST(Trace, NarratorTellsAnswersAndNoFaultForElection) {
  std::string log;
  Narrator narrator([&](const std::string& line) { log += line; });
  replay(trace_of("elect n2\nput k v\nwatch k\nget k\nwait 1s"),
         {.observe = [&](Driver& driver) { narrator.observe(driver); },
          .begins = [&](const TraceLine& line) { narrator.begins(line); }});
  for (const char* part : {"> elect n2", "> put k v", "< get k at n2, after ", ": found v at",
                           "< watcher 0 at n2: put k at revision 2"})
    EXPECT_TRUE(log.contains(part)) << part << " in: " << log;
  EXPECT_FALSE(log.contains("drop"));
}

TEST(Trace, ManualNamesEveryVerbAndSetting) {
  const std::string manual = file_text(source_path("docs/internals/traces.md"));
  for (const std::string& verb : all_verbs())
    EXPECT_TRUE(manual.contains("`" + verb + "`") || manual.contains("`" + verb + " ")) << verb;
}

TEST(Trace, MistakeIsReportedWithItsLine) {
  const auto expect = [](const std::string& lines, const std::string& message) {
    const auto trace = parse_trace("anchor-trace 2\r\n\n# a comment\n" + lines);
    ASSERT_FALSE(trace) << lines;
    EXPECT_TRUE(trace.error().message.starts_with(message)) << trace.error().message;
  };
  expect("crahs n1", "4: unknown word 'crahs'; did you mean 'crash'?");
  expect("crash n4", "4: 'n4' does not exist");
  expect("add n4",
         "4: 'n4' does not exist; the servers and spares are n1 to n3; a server to add needs a "
         "setting such as 'spares 1'");
  expect("put k#1 v", "4: expected a value after 'k' ('#' begins a comment");
  expect("feature-level 0", "4: in the head: the feature level");
  expect("crash", "4: expected a server after 'crash'");
  expect("crash n1 powr", "4: unexpected 'powr'; did you mean 'power'?");
  expect("cut n1 n2", "4: expected 'from' after 'n1'");
  expect("heal\nservers 5", "5: 'servers' belongs to the head");
  expect("2s heal\n1s heal", "5: the time is before");
  expect("2s", "4: expected a step");
  expect("wait 5", "4: '5'");
  expect("wait 2h", "4: '2h'");
  expect("expect answer okay", "4: unexpected 'okay'");
  expect("expect violation lease-raed", "4: there is no invariant lease-raed");
  expect("set lease_count 5 and", "4: expected ");
  expect("put k \"v", "4: a quote is not closed");
  expect("put k v lease l", "4: no earlier request is named 'l'");
  expect("txn then (put k v", "4: a parenthesis is not closed");
  expect("put k v)", "4: unexpected ')'");
  expect("servers 3\nheartbeat-interval 200ms\nheal", "5: in the head: the heartbeat interval");
  expect("servers 17", "4: in the head: there must be 1 to 16 servers");
  expect("\x1b[2J", "4: unknown word '\\x1b[2J'");
  std::string deep = "txn";
  for (int depth = 0; depth < 10'000; ++depth) deep += " then (txn";
  expect(deep, "4: too many parentheses");
  EXPECT_TRUE(
      parse_trace("anchor-trace 0\n").error().message.starts_with("1: the trace has format '0'"));
  EXPECT_TRUE(parse_trace("").error().message.starts_with("1: a trace begins with"));
}

TEST(Trace, AnyBytesSurviveAsOneHarmlessWord) {
  Random random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string bytes(random.below(6), ' ');
    for (char& c : bytes)
      c = random.one_in(2) ? "\"\\#( x"[random.below(6)] : static_cast<char>(random.below(256));
    const std::string word = word_of(bytes);
    EXPECT_EQ(harmless(word), word);
    ASSERT_EQ(split_words(word), Words{word});
    EXPECT_EQ(bytes_of_word(word), bytes);
  }
  EXPECT_EQ(word_of("Zoë"), "Zoë");
  EXPECT_EQ(word_of("a\u202e"), R"("a\xe2\x80\xae")");
}

TEST(Trace, FailedExpectationNamesLineAndWhatHoldsInstead) {
  const auto instead = [](const std::string& expectation) {
    const std::string verdict =
        verdict_of(trace_of("elect n2\nput k v\nget k\nexpect " + expectation + " within 1s"));
    EXPECT_TRUE(
        verdict.starts_with("expectation: line 5: expect " + expectation + " within 1s, but "))
        << verdict;
    return verdict.substr(verdict.find("but ") + 4);
  };
  EXPECT_EQ(instead("n1 leads"), "n2 leads");
  EXPECT_EQ(instead("no-leader"), "n2 leads");
  EXPECT_EQ(instead("n2 follows"), "n2 leads");
  EXPECT_EQ(instead("n2 down"), "n2 is up");
  EXPECT_EQ(instead("n2 term 7"), "it is 2");
  EXPECT_EQ(instead("n2 commit 1"), "it is 4");
  EXPECT_EQ(instead("n2 log 1,2"), "its log is 1,1,2,2");
  EXPECT_EQ(instead("key k is w"), "it is v");
  EXPECT_EQ(instead("key k absent"), "it is v");
  EXPECT_EQ(instead("answer found is w"), "the answer is: found v at revision 2, index 4");
  EXPECT_EQ(instead("violation digest"), "all invariants held");
  EXPECT_TRUE(
      verdict_of(trace_of("put k v ttl 1s\nexpect key k is v for 2s")).starts_with("expectation"));
}

TEST(Trace, NamesStandForWhatAnswersBring) {
  EXPECT_EQ(verdict_of(trace_of(R"(grant 5s named l
    session-open named s
    put k v lease l session s named first
    put k w session s again
    expect key k is v
    put k x if-revision first lease l session s
    get k revision latest-1
    expect answer found is v
    lock m named held
    unlock m held
    expect answer ok
    revoke l
    expect key k absent within 0s)")),
            "held");
}

TEST(Trace, StepWithoutSubjectOrPromiseIsSkipped) {
  EXPECT_EQ(verdict_of(trace_of("crash n1\nput k v at n1")), "3 skipped: n1 is down");
  EXPECT_EQ(verdict_of(trace_of("get k named g\nrevoke g")),
            "3 skipped: 'g' has no lease at this time");
  EXPECT_EQ(verdict_of(trace_of("get k as anna")),
            "2 skipped: the user 'anna' does not exist at this time");
  EXPECT_EQ(verdict_of(trace_of("damage n1\ndamage n2")),
            "3 skipped: another state is still damaged");
  EXPECT_EQ(verdict_of(trace_of("wipe n1\nwipe n2\nrecover")),
            "4 skipped: no quorum has its data any more, or can tell the right state");
  EXPECT_TRUE(
      verdict_of(trace_of("copy-disk n1\nstart-copy")).starts_with("3 skipped: there is no copy"));
  EXPECT_TRUE(verdict_of(trace_of("clock-drift 5%\nget k by-lease"))
                  .starts_with("3 skipped: lease reads need"));
}

TEST(Trace, CloneIsSkippedWhileTransferIsOnItsWayToLeader) {
  for (const std::string way :
       {"at leader\n2s", "at follower\n2s", "at follower timeout 1us\n2.0001s"}) {
    const std::string verdict =
        verdict_of(trace_of("2s transfer " + way + " clone leader\n4s end"));
    EXPECT_TRUE(verdict.contains("skipped: a clone is harmless only")) << way << ": " << verdict;
  }
}

TEST(Trace, CloneIsSkippedWhileEarlierFaultStillHasEffect) {
  for (const std::string fault : {"slow-disk n1 500ms for 5ms\nput k v timeout 1ms\nwait 10ms",
                                  "wipe n2\nwipe n3", "reset n2 to n1"}) {
    const std::string verdict =
        verdict_of(trace_of("elect n1\nwait 1s\n" + fault + "\nclone n1\nwait 2s"));
    EXPECT_TRUE(verdict.contains("skipped: a clone is harmless only")) << fault << ": " << verdict;
  }
  EXPECT_EQ(verdict_of(trace_of("elect n1\nwait 1s\nclone n1\nwait 2s")), "held");
}

TEST(Trace, StepWithoutTimeWaitsForItsRole) {
  EXPECT_EQ(verdict_of(trace_of("cut leader from follower\ncrash leader")), "held");
}

TEST(Trace, SkippedRequestHasNoAnswer) {
  EXPECT_TRUE(verdict_of(trace_of("get a named g\nput a 1\nrevoke g\nexpect answer ok"))
                  .ends_with("there is no answer"));
}

TEST(Trace, EndOfFaultLeavesLaterFaultAlone) {
  for (const std::string fault : {"cut n1 from others", "pause n1", "crash n1"}) {
    const std::string undo = fault == "crash n1" ? "restart n1" : "heal";
    EXPECT_EQ(verdict_of(trace_of("servers 2\n" + fault + " for 1s\n" + undo + "\n" + fault +
                                  "\nexpect no-leader for 4s")),
              "held")
        << fault;
  }
}

TEST(Trace, OwnKeysBesideLockViolateNothing) {
  EXPECT_EQ(
      verdict_of(trace_of(
          "put lock/x/owner me\nlock x\ndelete-range prefix lock/\nlock x\nexpect answer ok")),
      "held");
}

TEST(Trace, ReplayStopsAtLineOrTime) {
  EXPECT_EQ(replay(trace_of("recover"), {.until = Instant(2s)}).simulated, 2s);
  const Trace trace = trace_of("1s heal\n2s heal\n3s expect no-leader");
  EXPECT_EQ(replay(trace, {.last_line = 3}).simulated, 2s);
  EXPECT_EQ(replay(trace, {.until = Instant(1500ms)}).simulated, 1500ms);
  EXPECT_TRUE(replay(trace).violation);
}

std::optional<Failure> failure_of(const Trace& trace) {
  const SimulationResult result = replay(trace);
  return result.violation
             ? std::optional(Failure{cause_of(*result.violation), Instant(result.simulated)})
             : std::nullopt;
}

// Clocks beyond their bound give a real violation without a bug in the code.
TEST(Shrink, KeepsInvariantAndLeavesFewLines) {
  Recording run;
  for (std::uint64_t seed = 1; !run.result.violation; ++seed)
    run = record({.seed = seed, .time = 2s, .profile = find_profile("skew")});
  int tests = 0;
  const Trace shrunk = shrink(run.trace, failure_of(run.trace).value(),
                              {failure_of, [&] { return ++tests < 1000; }});
  EXPECT_GT(run.trace.line_count(), 200U);
  EXPECT_LE(shrunk.line_count(), 40U);
  EXPECT_EQ(failure_of(parsed(trace_text(shrunk))).value().cause, run.result.violation->invariant);
}

TEST(Shrink, KeepsCandidatesThatFailLaterThanRecordedRun) {
  const auto test = [](const Trace& trace) -> std::optional<Failure> {
    const std::string text = trace_text(trace);
    const Instant at(text.contains("heal") ? 3s : 3100ms);
    if (!text.contains("put k") || trace.lines.back().at < at) return std::nullopt;
    return Failure{"wanted", at};
  };
  const Trace trace = trace_of("1s heal\n2s put k v\n3s end");
  const Trace shrunk = shrink(trace, test(trace).value(), {test, [] { return true; }});
  EXPECT_FALSE(trace_text(shrunk).contains("heal"));
}

TEST(Shrink, DropsAllFaultsAndUsersAtOnce) {
  // Fails only with both faults or neither, and with both users or neither.
  const auto test = [](const Trace& trace) -> std::optional<Failure> {
    const std::string text = trace_text(trace);
    const bool fails = text.contains("put a") && text.contains("put b") &&
                       text.contains("pause") == text.contains("loss") &&
                       text.contains("as u1") == text.contains("as u2");
    return fails ? std::optional(Failure{"wanted", Instant(4s)}) : std::nullopt;
  };
  const Trace trace = trace_of("loss 1%\n1s put a v as u1\n2s pause n1\n3s put b v as u2\n4s end");
  const std::string shrunk =
      trace_text(shrink(trace, test(trace).value(), {test, [] { return true; }}));
  EXPECT_FALSE(shrunk.contains("pause") || shrunk.contains(" as ")) << shrunk;
}

TEST(Shrink, RefusesCandidatesThatFailForAnotherCause) {
  const auto test = [](const Trace& trace) {
    const std::string text = trace_text(trace);
    return std::optional(Failure{
        text.contains("crash n") && text.contains(" for 2s") ? "wanted" : "other", Instant(9s)});
  };
  const Trace trace = trace_of(
      "servers 4\nloss 1%\n1s heal\n2s crash n3 power\n3s put k v\n4s pause n1 for 2s\n9s end");
  const Trace shrunk = shrink(trace, test(trace).value(), {test, [] { return true; }});
  ASSERT_EQ(shrunk.lines.size(), 3U);
  EXPECT_EQ(join_words(shrunk.lines[0].words), "crash n1");
  EXPECT_EQ(write_settings(shrunk.setup), (std::vector<Words>{{"servers", "1"}}));
}

}  // namespace
}  // namespace anchor::sim::trace_test
