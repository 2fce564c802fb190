#include "tests/chaos/watch_history.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace anchor::chaos::watch_history_test {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

// --- What clients did ---------------------------------------------------------------------------

Operation put(std::uint32_t key, std::uint64_t value, Revision revision) {
  return {.kind = Kind::kPut,
          .outcome = Outcome::kDone,
          .key = key,
          .value = value,
          .revision = revision,
          .key_revision = revision,
          .effective = true};
}
Operation erase(std::uint32_t key, Revision revision) {
  return {.kind = Kind::kDelete,
          .outcome = Outcome::kDone,
          .key = key,
          .revision = revision,
          .effective = true};
}
Operation with(Operation operation, Outcome outcome) {
  operation.outcome = outcome;
  operation.effective = false;
  operation.revision = 0;
  return operation;
}
Operation lost(Operation operation) {
  return with(operation, Outcome::kUnknown);
}
Operation in_transaction(Operation operation) {
  operation.group = 1;
  return operation;
}

// --- What watchers were shown -------------------------------------------------------------------

// The value before an event and its revision; zero if the key did not exist.
struct Before {
  std::uint64_t value = 0;
  Revision revision = 0;
};

// An event that is the last of its revision. Value 0 is a delete.
Shown event(Revision revision, std::uint32_t key, std::uint64_t value, Before before = {}) {
  return {.last_of_revision = true,
          .key = key,
          .revision = revision,
          .value = value,
          .previous_revision = before.revision,
          .previous_value = before.value};
}
// An event that others of its revision follow.
Shown part(Revision revision, std::uint32_t key, std::uint64_t value, Before before = {}) {
  Shown shown = event(revision, key, value, before);
  shown.last_of_revision = false;
  return shown;
}
Shown progress(Revision revision) {
  return {.kind = Shown::Kind::kProgress, .revision = revision};
}
Shown resync(Revision compacted, Revision revision) {
  return {.kind = Shown::Kind::kResync, .revision = revision, .previous_revision = compacted};
}

WatchConnection from(Revision revision, std::vector<Shown> shown) {
  return {.from = revision, .shown = std::move(shown)};
}

// Returns the first violation without its details; empty if there is none.
std::string first(const std::vector<Operation>& history,
                  const std::vector<WatchConnection>& connections) {
  const auto found = find_watch_violations(history, connections);
  return found.empty() ? "" : found.front().substr(0, found.front().find(':'));
}

// Writes to two keys, and the events that they cause.
const std::vector<Operation> kWrites{put(0, 7, 2), put(1, 8, 3), put(0, 9, 4), erase(1, 5)};
const Shown kFirst = event(2, 0, 7);
const Shown kSecond = event(3, 1, 8);
const Shown kThird = event(4, 0, 9, {7, 2});
const Shown kFourth = event(5, 1, 0, {8, 3});

TEST(ChaosWatchHistory, AcceptsCorrectWatches) {
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, kSecond, kThird, kFourth, progress(9)}),
                            from(4, {kThird}), from(9, {progress(6), progress(7)})}),
            "");
}

TEST(ChaosWatchHistory, AcceptsWatchThatEndsAnywhere) {
  EXPECT_EQ(first(kWrites, {from(1, {kFirst}), from(3, {}), from(3, {kSecond, kThird})}), "");
}

TEST(ChaosWatchHistory, ReportsRevisionsOutOfOrder) {
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, kThird, kSecond})}), "revisions are out of order");
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, progress(5), kThird})}),
            "a progress notice overtook an event");
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, kSecond, progress(2)})}),
            "a progress event is out of order");
}

TEST(ChaosWatchHistory, ReportsEventRepeatedByResumedWatch) {
  EXPECT_EQ(first(kWrites, {from(4, {kSecond, kThird})}), "an event before the requested revision");
}

TEST(ChaosWatchHistory, ReportsWriteMissingFromAllWatches) {
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, kSecond, kFourth})}), "no watch shows a write");
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, kSecond, kThird, progress(5)})}),
            "no watch shows a write");
}

TEST(ChaosWatchHistory, ReportsWriteMissingFromOneWatch) {
  const WatchConnection whole = from(1, {kFirst, kSecond, kThird, kFourth});
  EXPECT_EQ(first(kWrites, {whole, from(1, {kFirst, kThird})}), "a watch missed a revision");
  EXPECT_EQ(first(kWrites, {whole, from(1, {kFirst, kSecond, progress(4)})}),
            "a watch missed a revision");
  EXPECT_EQ(first(kWrites, {whole, from(3, {kThird})}), "a watch missed a revision");
}

TEST(ChaosWatchHistory, AcceptsEventsSkippedByResync) {
  EXPECT_EQ(first(kWrites, {from(1, {resync(3, 3)}), from(4, {kThird, kFourth})}), "");
}

TEST(ChaosWatchHistory, ReportsUnnecessaryResync) {
  EXPECT_EQ(first(kWrites, {from(1, {kFirst, resync(2, 4)})}),
            "a resync although the next changes are not compacted");
  EXPECT_EQ(first(kWrites, {from(1, {resync(3, 3), progress(4)})}),
            "a watch continued after resync");
}

TEST(ChaosWatchHistory, ReportsWatchesThatDisagree) {
  const std::vector<Operation> history{put(0, 7, 2), lost(put(0, 8, 0)), lost(put(0, 9, 0))};
  EXPECT_EQ(first(history, {from(1, {kFirst, event(3, 0, 8, {7, 2})}),
                            from(1, {kFirst, event(3, 0, 9, {7, 2})})}),
            "watches show different changes for one revision");
}

TEST(ChaosWatchHistory, ReportsValueThatWasNeverWritten) {
  EXPECT_EQ(first({}, {from(1, {kFirst})}),
            "a watch shows a value that was never written to this key");
  EXPECT_EQ(first({put(1, 7, 2)}, {from(1, {kFirst})}),
            "a watch shows a value that was never written to this key");
}

TEST(ChaosWatchHistory, ReportsEffectOfRejectedWrite) {
  for (const Outcome outcome : {Outcome::kRefused, Outcome::kConditionFailed}) {
    EXPECT_EQ(first({with(put(0, 7, 2), outcome)}, {from(1, {kFirst})}),
              "a watch shows a value whose write was reported as not applied");
  }
}

TEST(ChaosWatchHistory, ReportsWriteWithWrongRevision) {
  EXPECT_EQ(first({put(0, 7, 3)}, {from(1, {kFirst})}),
            "a watch shows the wrong revision for a write at revision 3");
}

TEST(ChaosWatchHistory, ReportsWriteAppliedTwice) {
  EXPECT_EQ(first({lost(put(0, 7, 0))}, {from(1, {kFirst, event(3, 0, 7, {7, 2})})}),
            "a watch shows a write twice, first at revision 2");
}

TEST(ChaosWatchHistory, UnansweredDeleteExplainsOneEvent) {
  const std::vector<Operation> history{put(0, 7, 2), lost(erase(0, 0)), put(0, 8, 4)};
  const Shown erased = event(3, 0, 0, {7, 2});
  const Shown again = event(4, 0, 8);
  EXPECT_EQ(first(history, {from(1, {kFirst, erased, again})}), "");
  EXPECT_EQ(first(history, {from(1, {kFirst, erased, again, event(5, 0, 0, {8, 4})})}),
            "watches show more deletes than were requested");
  EXPECT_EQ(first({put(0, 7, 2), erase(1, 3)}, {from(1, {kFirst, erased})}),
            "a watch shows a delete that was never requested");
}

TEST(ChaosWatchHistory, ReportsDeleteOfMissingKey) {
  EXPECT_EQ(first({lost(erase(0, 0))}, {from(1, {event(2, 0, 0)})}),
            "a watch shows a delete of a key that did not exist");
}

TEST(ChaosWatchHistory, ReportsWrongPreviousValue) {
  const std::string wrong = "an event has a wrong previous value";
  const std::vector<Operation> history{put(0, 7, 2), put(0, 9, 3)};
  EXPECT_EQ(first(history, {from(1, {kFirst, event(3, 0, 9, {7, 2})})}), "");
  EXPECT_EQ(first(history, {from(1, {kFirst, event(3, 0, 9, {8, 2})})}), wrong);
  EXPECT_EQ(first(history, {from(1, {kFirst, event(3, 0, 9)})}), wrong);
  EXPECT_EQ(first(history, {from(1, {event(2, 0, 7, {6, 1})})}), wrong);
}

TEST(ChaosWatchHistory, AcceptsAnyPreviousValueFromUnseenRevisions) {
  const std::vector<Operation> history{put(0, 7, 2), put(0, 9, 5)};
  EXPECT_EQ(first(history, {from(1, {kFirst}), from(5, {event(5, 0, 9, {8, 4})})}), "");
  EXPECT_EQ(first(history, {from(1, {kFirst}), from(5, {event(5, 0, 9, {8, 1})})}),
            "an event has a wrong previous value");
}

// --- Transactions -------------------------------------------------------------------------------

const std::vector<Operation> kTransaction{in_transaction(put(0, 7, 2)),
                                          in_transaction(put(1, 8, 2))};

TEST(ChaosWatchHistory, AcceptsTransactionAtOneRevision) {
  const std::vector<Shown> shown{part(2, 0, 7), event(2, 1, 8)};
  EXPECT_EQ(first(kTransaction, {from(1, shown), from(1, {shown[0]})}), "");
}

TEST(ChaosWatchHistory, ReportsPartOfTransaction) {
  const std::vector<Operation> unanswered{lost(kTransaction[0]), lost(kTransaction[1])};
  EXPECT_EQ(first(unanswered, {from(1, {event(2, 0, 7)})}),
            "a watch shows a transaction without its write to k1");
  EXPECT_EQ(first(unanswered, {from(1, {part(2, 0, 7)})}), "") << "it was cut in two";
  EXPECT_EQ(first(unanswered, {from(1, {event(2, 0, 7), event(3, 1, 8)})}),
            "a watch shows a transaction without its write to k1");
}

TEST(ChaosWatchHistory, ReportsRevisionResumedInTheMiddle) {
  const WatchConnection whole = from(1, {part(2, 0, 7), event(2, 1, 8)});
  EXPECT_EQ(first(kTransaction, {whole, from(1, {part(2, 0, 7)}), from(1, {event(2, 1, 8)})}),
            "watches show different changes for one revision");
}

TEST(ChaosWatchHistory, ReportsIdThatIsNotOnLastEvent) {
  EXPECT_EQ(first(kTransaction, {from(1, {event(2, 0, 7), event(2, 1, 8)})}),
            "an event follows the last one of its revision");
  EXPECT_EQ(first(kTransaction, {from(1, {part(2, 0, 7), part(2, 1, 8), progress(2)})}),
            "a progress event within a revision");
  EXPECT_EQ(first({put(0, 7, 2), put(1, 8, 3)}, {from(1, {part(2, 0, 7), event(3, 1, 8)})}),
            "the last event of a revision has no id");
}

TEST(ChaosWatchHistory, ReportsTwoWritesAtOneRevision) {
  EXPECT_EQ(
      first({lost(put(0, 7, 0)), lost(put(1, 8, 0))}, {from(1, {part(2, 0, 7), event(2, 1, 8)})}),
      "a watch shows two writes at one revision");
}

TEST(ChaosWatchHistory, ReportsUnrelatedDeletesAtOneRevision) {
  const std::vector<Operation> puts{put(0, 7, 2), put(1, 8, 3)};
  const std::vector<WatchConnection> shown{
      from(1, {kFirst, kSecond, part(4, 0, 0, {7, 2}), event(4, 1, 0, {8, 3})})};
  std::vector<Operation> together = puts;
  std::vector<Operation> apart = puts;
  for (const std::uint32_t key : {0U, 1U}) {
    together.push_back(in_transaction(lost(erase(key, 0))));
    apart.push_back(lost(erase(key, 0)));
  }
  EXPECT_EQ(first(together, shown), "");
  EXPECT_EQ(first(apart, shown),
            "a watch shows deletes at one revision that were not one transaction");
}

TEST(ChaosWatchHistory, ReportsKeyChangedTwiceInOneRevision) {
  EXPECT_EQ(first({put(0, 7, 2)}, {from(1, {part(2, 0, 7), event(2, 0, 7)})}),
            "a key changed twice in a revision");
}

}  // namespace
}  // namespace anchor::chaos::watch_history_test
