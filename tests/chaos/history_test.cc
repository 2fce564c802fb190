#include "tests/chaos/chaos_history.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace anchor::chaos::history_test {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

TimePoint at(int milliseconds) {
  return TimePoint(std::chrono::milliseconds(milliseconds));
}

// These last one millisecond from `begin`.
Operation put(int begin, std::uint64_t value, Revision revision) {
  return {.kind = Kind::kPut,
          .outcome = Outcome::kDone,
          .value = value,
          .begin = at(begin),
          .end = at(begin + 1),
          .revision = revision,
          .key_revision = revision,
          .effective = true};
}
Operation read(int begin, std::uint64_t value, Revision key_revision, Revision revision) {
  return {.kind = Kind::kRead,
          .outcome = Outcome::kDone,
          .value = value,
          .begin = at(begin),
          .end = at(begin + 1),
          .revision = revision,
          .key_revision = key_revision};
}
Operation stale_read(int begin, std::uint64_t value, Revision revision, Duration age) {
  Operation operation = read(begin, value, revision, revision);
  operation.kind = Kind::kStaleRead;
  operation.age = age;
  return operation;
}
Operation erase(int begin, Revision revision) {
  return {.kind = Kind::kDelete,
          .outcome = Outcome::kDone,
          .begin = at(begin),
          .end = at(begin + 1),
          .revision = revision,
          .effective = true};
}
Operation with(Operation operation, Outcome outcome) {
  operation.outcome = outcome;
  operation.effective = false;
  return operation;
}

// Returns the first violation without its details; empty if there is none.
std::string first(const std::vector<Operation>& history) {
  const auto found = find_violations(history);
  return found.empty() ? "" : found.front().substr(0, found.front().find(':'));
}

TEST(ChaosHistory, AcceptsLinearizableHistory) {
  EXPECT_EQ(first({read(0, 0, 0, 1), put(2, 7, 2), read(4, 7, 2, 2), put(6, 8, 3), erase(8, 4),
                   read(10, 0, 0, 4)}),
            "");
}

TEST(ChaosHistory, AcceptsOverlappingOperationsInAnyOrder) {
  EXPECT_EQ(first({put(0, 7, 2), put(1, 8, 3), read(1, 7, 2, 2)}), "");
}

TEST(ChaosHistory, ReportsReadThatMissesWrite) {
  EXPECT_EQ(first({put(0, 7, 2), put(2, 8, 3), read(4, 7, 2, 3)}),
            "missed the write at revision 3 of the key");
}

TEST(ChaosHistory, ReportsReadOfOldState) {
  EXPECT_EQ(first({put(0, 7, 2), put(2, 8, 3), read(4, 7, 2, 2)}),
            "began after revision 3 was reported, but has revision 2");
}

TEST(ChaosHistory, ReportsWriteOrderedBeforeEarlierWrite) {
  EXPECT_EQ(first({put(0, 7, 3), put(2, 8, 2)}),
            "began after revision 3 was reported, but has revision 2");
}

TEST(ChaosHistory, ReportsTwoWritesWithSameRevision) {
  Operation other = put(1, 8, 2);
  other.key = 1;
  EXPECT_EQ(first({put(0, 7, 2), other}), "another write has the same revision");
}

TEST(ChaosHistory, ReportsLostWrite) {
  EXPECT_EQ(first({put(0, 7, 2), read(2, 0, 0, 2)}),
            "found no value, although the key was written and not deleted");
}

TEST(ChaosHistory, ReportsEffectOfRejectedWrite) {
  for (const Outcome outcome : {Outcome::kRefused, Outcome::kConditionFailed}) {
    Operation refused = with(put(0, 7, 2), outcome);
    refused.key_revision = 0;
    EXPECT_EQ(first({refused, read(2, 7, 2, 2)}),
              "read a value whose write was reported as not applied");
  }
}

TEST(ChaosHistory, ReportsValueThatWasNeverWritten) {
  EXPECT_EQ(first({read(0, 7, 2, 2)}), "read a value that was never written to this key");
}

TEST(ChaosHistory, PlacesUnansweredWriteAtRevisionThatWasRead) {
  const Operation unknown = with(put(0, 7, 0), Outcome::kUnknown);
  EXPECT_EQ(first({unknown, read(2, 0, 0, 1), read(8, 7, 2, 2)}), "");
  EXPECT_EQ(first({unknown, read(2, 7, 2, 2), read(4, 7, 5, 5)}),
            "read the wrong revision for a write at revision 2");
  EXPECT_EQ(first({unknown, read(2, 7, 2, 2), read(4, 0, 0, 2)}),
            "found no value, although the key was written and not deleted");
}

TEST(ChaosHistory, ReportsUnansweredWriteReadBeforeItBegan) {
  const Operation unknown = with(put(4, 7, 0), Outcome::kUnknown);
  EXPECT_EQ(first({put(0, 8, 3), unknown, read(6, 7, 2, 2)}),
            "began after revision 3 was reported, but has revision 2");
  EXPECT_EQ(first({unknown, read(0, 7, 2, 2)}), "read a value before it was written");
}

TEST(ChaosHistory, UnansweredDeleteExplainsEndOfOneValue) {
  const Operation unknown = with(erase(2, 0), Outcome::kUnknown);
  EXPECT_EQ(first({put(0, 7, 2), unknown, read(4, 0, 0, 3)}), "");
  EXPECT_EQ(first({put(0, 7, 2), unknown, read(4, 0, 0, 3), put(6, 8, 4), read(8, 0, 0, 5)}),
            "found no value, although the key was written and not deleted");
}

TEST(ChaosHistory, ChecksConditions) {
  Operation done = put(4, 8, 3);
  done.condition = 2;
  EXPECT_EQ(first({put(0, 7, 2), done}), "");
  done.condition = 0;
  EXPECT_EQ(first({put(0, 7, 2), done}),
            "found no value, although the key was written and not deleted");
  Operation failed = with(put(4, 8, 2), Outcome::kConditionFailed);
  failed.condition = 1;
  failed.key_revision = 0;
  EXPECT_EQ(first({put(0, 7, 2), failed}),
            "found no value, although the key was written and not deleted");
  failed.key_revision = 2;
  EXPECT_EQ(first({put(0, 7, 2), failed}), "");
}

// Makes the operation a part of transaction 1.
Operation in_transaction(Operation operation, std::uint32_t key) {
  operation.group = 1;
  operation.key = key;
  return operation;
}

std::pair<Operation, Operation> unanswered_transaction() {
  return {with(in_transaction(put(0, 7, 0), 0), Outcome::kUnknown),
          with(in_transaction(put(0, 8, 0), 1), Outcome::kUnknown)};
}

TEST(ChaosHistory, AcceptsTransactionAtOneRevision) {
  Operation other_key = read(2, 8, 2, 2);
  other_key.key = 1;
  EXPECT_EQ(first({in_transaction(put(0, 7, 2), 0), in_transaction(put(0, 8, 2), 1),
                   read(2, 7, 2, 2), other_key}),
            "");
}

TEST(ChaosHistory, ReportsPartlyAppliedTransaction) {
  const auto [one, other] = unanswered_transaction();
  Operation nothing = read(4, 0, 0, 2);
  nothing.key = 1;
  EXPECT_EQ(first({one, other, nothing}), "");
  EXPECT_EQ(first({one, other, read(2, 7, 2, 2), nothing}),
            "found no value, although the key was written and not deleted");
}

TEST(ChaosHistory, ReportsTransactionAtTwoRevisions) {
  const auto [one, other] = unanswered_transaction();
  Operation later = read(4, 8, 3, 3);
  later.key = 1;
  EXPECT_EQ(first({one, other, read(2, 7, 2, 2), later}),
            "read the wrong revision for a write at revision 2");
}

// The history of a session's write that ran twice.
TEST(ChaosHistory, ReportsWriteAppliedTwice) {
  EXPECT_EQ(first({put(0, 7, 2), put(2, 8, 3), read(4, 7, 4, 4)}),
            "read the wrong revision for a write at revision 2");
}

TEST(ChaosHistory, AcceptsStaleReadWithinReportedAge) {
  const std::vector<Operation> writes{put(0, 7, 2), put(100, 8, 3)};
  const auto with_read = [&](Duration age) {
    auto history = writes;
    history.push_back(stale_read(200, 7, 2, age));
    return first(history);
  };
  EXPECT_EQ(with_read(150ms), "");
  EXPECT_EQ(with_read(50ms), "began after revision 3 was reported, but has revision 2");
}

ReportedRevision grant(int begin, Revision revision) {
  return {"LeaseGrant", Api::kEtcd, 0, at(begin), at(begin + 1), revision};
}

TEST(ChaosHistory, ReportsGrantBelowAcknowledgedRevision) {
  EXPECT_TRUE(find_violations({put(0, 7, 3)}, {grant(0, 2), grant(2, 3)}).empty());
  const std::vector<std::string> expected{
      "began after revision 3 was reported, but has revision 2: "
      "LeaseGrant through etcd's API on n1 in [2000, 3000]"};
  EXPECT_EQ(find_violations({put(0, 7, 3)}, {grant(2, 2)}), expected);
  EXPECT_EQ(find_violations({}, {grant(0, 3), grant(2, 2)}), expected);
}

TEST(ChaosHistory, ReportsReadBelowRevisionOfGrant) {
  EXPECT_TRUE(find_violations({read(2, 0, 0, 3)}, {grant(0, 3)}).empty());
  EXPECT_EQ(find_violations({read(2, 0, 0, 2)}, {grant(0, 3)}).size(), 1U);
}

}  // namespace
}  // namespace anchor::chaos::history_test
