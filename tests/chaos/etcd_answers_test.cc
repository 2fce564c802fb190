#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/chaos/etcd_feed.h"
#include "tests/chaos/etcd_requests.h"
#include "tests/chaos/watch_order.h"

// Passes answers of etcd's API, right and wrong ones, through their translation into the checks.
namespace anchor::chaos::etcd_answers_test {
namespace {

using io::GrpcCode;
using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

template <typename Response>
Response response_at(Revision revision, const std::string& fields = "") {
  Response response;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &response));
  response.mutable_header()->set_revision(static_cast<std::int64_t>(revision));
  return response;
}

std::string first_of(const std::vector<std::string>& found) {
  return found.empty() ? "" : found.front().substr(0, found.front().find(':'));
}

// Checks an operation that began after revision 5 was acknowledged.
std::string check_answer(Kind kind, Revision revision) {
  const Operation earlier{.outcome = Outcome::kDone, .key = 1, .revision = 5, .effective = true};
  Request request{.parts = {{.kind = kind, .begin = TimePoint(1s), .end = TimePoint(2s)}}};
  const auto response = response_at<etcd::pb::Response>(revision);
  EXPECT_TRUE(take(GrpcAnswer{std::nullopt, response.SerializeAsString()}, request));
  return first_of(find_violations({earlier, request.parts.front()}));
}

TEST(ChaosEtcdAnswers, ReportsOldRevisionUnlessReadIsSerializable) {
  for (const Kind kind : {Kind::kPut, Kind::kDelete, Kind::kRead}) {
    EXPECT_EQ(check_answer(kind, 6), "");
    EXPECT_EQ(check_answer(kind, 4), "began after revision 5 was reported, but has revision 4");
  }
  EXPECT_EQ(check_answer(Kind::kStaleRead, 4), "");
}

TEST(ChaosEtcdAnswers, TellsRefusalsFromUnknownOutcomesAndWrongErrors) {
  const auto outcome_of = [](const GrpcAnswer& answer) {
    Request request{.parts = {{.kind = Kind::kPut}}};
    return take(answer, request) ? std::optional(request.outcome()) : std::nullopt;
  };
  EXPECT_EQ(outcome_of({}), Outcome::kUnknown);
  EXPECT_EQ(outcome_of({GrpcCode::kUnavailable, "etcdserver: request timed out"}),
            Outcome::kUnknown);
  EXPECT_EQ(outcome_of({GrpcCode::kUnavailable, "etcdserver: no leader"}), Outcome::kRefused);
  EXPECT_EQ(outcome_of({GrpcCode::kResourceExhausted, ""}), Outcome::kRefused);
  EXPECT_EQ(outcome_of({GrpcCode::kOutOfRange, ""}), std::nullopt);
}

// Checks the responses of a watch from revision 2, on a server at revision 3.
std::string check_watch(const std::vector<std::string>& responses) {
  WatchConnection connection{.from = 2};
  for (const std::string& fields : responses) {
    const auto shown = shown_by(response_at<etcd::pb::WatchResponse>(3, fields));
    if (!shown) return "invalid";
    for (const Shown& each : *shown) connection.shown.push_back(each);
  }
  std::vector<std::string> found;
  check_order(connection, found);
  return first_of(found);
}

std::string put_event(std::uint32_t key, Revision revision) {
  return "events { kv { key: '" + key_name(key) +
         "' value: '7' mod_revision: " + std::to_string(revision) + " } }";
}

TEST(ChaosEtcdAnswers, ReportsProgressNoticeThatOvertakesEvent) {
  for (const char* notice : {"watch_id: 0", "watch_id: -1"}) {
    EXPECT_EQ(check_watch({"created: true", put_event(0, 2), put_event(0, 3), notice}), "");
    EXPECT_EQ(check_watch({"created: true", put_event(0, 2), notice, put_event(0, 3)}),
              "a progress notice overtook an event");
  }
}

TEST(ChaosEtcdAnswers, ReportsRevisionInTwoResponses) {
  EXPECT_EQ(check_watch({put_event(0, 2) + put_event(1, 2) + put_event(0, 3)}), "");
  EXPECT_EQ(check_watch({put_event(0, 2), put_event(1, 2)}),
            "an event follows the last one of its revision");
}

TEST(ChaosEtcdAnswers, ReportsCancellationUnlessEventsAreCompacted) {
  EXPECT_EQ(check_watch({"canceled: true compact_revision: 3"}), "");
  EXPECT_EQ(check_watch({"canceled: true compact_revision: 2"}),
            "a resync although the next changes are not compacted");
  EXPECT_EQ(check_watch({"canceled: true"}), "invalid");
}

}  // namespace
}  // namespace anchor::chaos::etcd_answers_test
