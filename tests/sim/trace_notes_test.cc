#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "tests/sim/traces.h"

namespace anchor::sim::trace_notes_test {
namespace {

// Returns the notes, each after the verb of its line. Semicolons separate the lines of the trace.
std::string notes_of(std::string lines) {
  std::ranges::replace(lines, ';', '\n');
  std::string notes;
  const auto add = [&](const TraceLine& line, const std::string& text) {
    notes += line.verb() + ": " + text + "\n";
  };
  replay(trace_of(lines), {.skipped = add, .noted = add});
  return notes;
}

TEST(TraceNotes, AreNotGivenOnARecordedTrace) {
  EXPECT_NE(notes_of("1s heal;2s end"), "");
  EXPECT_EQ(notes_of("recorded;1s heal;2s end"), "");
  const Trace trace = record({.seed = 3, .time = 1s, .profile = find_profile("calm")}).trace;
  EXPECT_TRUE(parsed(trace_text(trace)).recorded);
}

void expect_in_trace(const std::string& lines, const std::string& note) {
  const std::string notes = notes_of(lines);
  EXPECT_TRUE(notes.contains(note)) << lines << " gives: " << notes;
}

std::string under_leader(const std::string& steps) {
  return "elect n1;wait 20ms;" + steps + ";wait 200ms";
}

void expect(const std::string& steps, const std::string& note) {
  expect_in_trace(under_leader(steps), note);
}

TEST(TraceNotes, ReportWordsThatAreReadDifferently) {
  expect("put job build#1", "put: '#' begins a comment after 'build'");
  expect("put a\"b\"", "a new word begins after 'a'");
  expect("put 'a b'", "single quotes");
  expect("put k a\\x00", "the backslash");
  expect("put k if-absent", "'if-absent' is a key, value or name here");
  expect("put k v at n1 at n2", "'at' is given twice");
  expect("get k stale by-lease", "'by-lease' replaces");
  expect("put k v if-absent if-revision 1", "'if-revision' replaces");
  expect("list range b a", "the range is empty");
  expect("get k revision latest-9", "stands for revision 1");
  expect("put k v named latest", "does not mean this request");
  expect("put k v named a;get k named a", "get: an earlier request has this name");
  expect_in_trace("servers 3;nodes 5", "nodes: this replaces the 'servers' of line 2");
  expect_in_trace("drift-at-bound", "needs 'clock-drift'");
  expect_in_trace("longest-straggler 1s", "needs 'stragglers'");
}

TEST(TraceNotes, ReportOptionsWithoutEffect) {
  expect("crash n2 skip 1", "'skip' has no effect");
  expect("crash n2 on written parts 1", "'parts' has an effect only");
  expect("crash n2 keeps-log", "no write in progress");
  expect("pause n2 for 0s", "'for 0s'");
  expect("rot n2 record running for 1s", "'for' has no effect");
  expect("crash n2 for 1s;rot n2 record for 5s", "the 'for' that ends sooner");
  expect("rot n2 database place 3", "'place' has no effect");
  expect("delay any by 0s", "delays nothing");
  expect("drop any until-elected", "no effect without 'from'");
  expect("drop any from n1 until-elected", "only one message");
  expect("get k max-age 1s", "without 'stale'");
  expect("role-grant r k", "the range is revoked");
  expect("user-set bob", "nothing changes");
  expect("calm others", "means all servers");
  expect_in_trace("configure n1 level 2", "'level' has no effect");
  expect_in_trace("user-add bob;get k as bob", "before 'access on'");
  expect_in_trace("user-add bob;etcd 1 call get k as bob", "before 'access on'");
}

TEST(TraceNotes, ReportStepsWithoutEffect) {
  expect("pause leader;wait 2s;resume leader", "is not paused; n1 is paused");
  expect("pause follower;pause follower", "n2 is already paused");
  expect("isolate follower;isolate follower", "already cut");
  expect("cut n1 from leader", "nothing is cut");
  expect("crash n2;heal", "to end; n2 is down");
  expect("crash n2;reset n2 to n1", "no connection");
  expect("crash n2;connect n1", "n2 does not connect");
  expect("configure n1", "already has these options");
  expect("jump-clock n1 0s", "does not move");
  expect("slow-disk n1 200us", "no slower");
  expect("room n1 ample", "already has ample room");
  expect("elect leader", "there is no election");
  expect("watch k no-puts no-deletes", "hides all events");
  expect("watch a;watch b", "ends the earlier watch");
  expect("wait 1s;clone n1;pause n2", "pause: this step also ends the clone");
}

TEST(TraceNotes, ReportEffectsThatNeverCome) {
  expect("drop snapshot", "drop: no message matched");
  expect("drop snapshot;expect no-leader within 0s", "drop: no message matched");
  expect("repeat append after 1ms count 9;put k v", "only 2 of 9");
  expect("crash n2 on file-operation", "did not reach the moment");
  expect("crash n2 on file-operation;crash n2", "did not reach the moment");
  expect("configure n2 level 3", "never started with these options");
  expect("slow-disk n2 1s for 1ms;wait 5ms;put k v", "did not use its disk");
  expect("crash n2;room n2 short-of-disk", "did not run during");
  expect("rot n2 record", "never met this damage");
  expect("damage n2", "never met this damage");
  expect("copy-disk n2", "the copy was never started");
  expect("remove n3;add n3", "wipe it first");
}

TEST(TraceNotes, ReportFailedRequestsAndHollowExpectations) {
  expect("put k v if-present", "no line expects the answer: failed");
  expect("1s set feature_level 99", "no line expects the answer: failed");
  expect("pause n1;put k v timeout 10ms", "no answer: n1 is paused");
  expect("pause n1;expect a-leader", "only keeps its earlier role");
  expect("1ms get k", "earlier steps delay this one");
  expect("end", "does not stop the run");
  expect("expect violation digest;expect violation digest", "only the first");
  expect("expect violation digest within 1s", "no effect on a violation");
  expect_in_trace("1s put k v", "ended before the answer");
  expect_in_trace("crash leader", "the run ends with this step");
  expect_in_trace("put k v;put k w;put k x;compact latest;watch k;wait 1s",
                  "watch: the watch has ended");
  expect_in_trace(
      "trusts-any-clock;elect n1;put k v;isolate n1;jump-clock n2 1s;wait 1s;expect violation "
      "promise-broken;expect n3 down",
      "before this expectation was met");
}

TEST(TraceNotes, ReportCallsOfEtcd) {
  expect("etcd 1 lock j lease 9", "no line expects the answer: failed: unknown lease");
  expect("etcd 1 lock j;crash n1", "no line expects the answer: unknown");
  expect("etcd 1 lock j;etcd 2 lock j", "the run ended before the answer");
  expect_in_trace("3s etcd 1 proclaim j/1 5 v;wait 1s", "nothing changes");
  expect("etcd 1 resign j/1 5", "nothing changes");
  expect("etcd 1 call put k v;etcd 1 leave", "the call goes on");
  expect("etcd 1 call get k every 1s", "only on a stream");
  expect("etcd 1 call get k stale max-age 1s", "has no 'max-age'");
  expect("etcd 1 cancel 3", "has no watch");
  expect("etcd 1 watch a;etcd 1 watch b every 1s", "from its first step");
  expect("etcd 1 watch a id 1;etcd 1 watch b id 1", "the watch is refused: the id is taken");
  expect("etcd 1 watch a id 1;etcd 1 cancel 7", "has no watch with this id");
  expect_in_trace("etcd 1 proclaim j/1 5 v;wait 1s", "failed: the condition");
  EXPECT_EQ(notes_of(under_leader("etcd 1 watch a id 1;etcd 1 cancel 1")), "");
  EXPECT_EQ(notes_of(under_leader("etcd 1 lock j lease 9;expect answer failed")), "");
}

TEST(ExpectAnswer, LoginWithoutExpiryViolatesNothing) {
  const std::string steps = "user-add bob password x\nlog-in 1 as bob with password\n";
  EXPECT_FALSE(replay(trace_of(steps + "expect answer ok\n")).violation);
}

TEST(ExpectAnswer, IsAboutTheLastCallOfEitherApi) {
  const std::string steps = "put k v\netcd 1 call get k\netcd 2 watch k\n";
  EXPECT_FALSE(replay(trace_of(steps + "expect answer found is v\n")).violation);
  EXPECT_TRUE(replay(trace_of(steps + "expect answer ok\n")).violation);
}

TEST(TraceNotes, SpareLinesThatWork) {
  for (const char* steps :
       {"put \"a#1\" \"if-absent\" # a comment",
        "txn then (put a v previous) then (put b v previous)", "get k stale max-age 1s",
        "put k v if-present;expect answer failed", "pause n2;resume n2", "isolate n2;heal",
        "drop heartbeat count 2", "crash n2 on write;put k v", "crash n2 on written;put k v",
        "configure n2 priority 3;crash n2 for 0s", "slow-disk n2 1s;put k v",
        "room n2 short-of-disk", "rot n2 hard-state for 1ms", "rot n2 record running;wait 2s",
        "reset n1 to n2;connect n2", "watch a;watch b watcher 1", "remove n3;wipe n3;add n3"})
    EXPECT_EQ(notes_of(under_leader(steps)), "") << steps;
}

TEST(TraceNotes, DoNotChangeRun) {
  for (const char* profile : {"default", "access", "members", "etcd"}) {
    const auto [result, trace] = record({.seed = 4, .time = 2s, .profile = find_profile(profile)});
    const auto ignore = [](const TraceLine& /*line*/, const std::string& /*text*/) {};
    EXPECT_EQ(replay(trace, {.noted = ignore}).hash, result.hash) << profile;
  }
}

}  // namespace
}  // namespace anchor::sim::trace_notes_test
