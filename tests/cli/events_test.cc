#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "cli/verbs/event_merger.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::events_test {
namespace {

std::string event(int id, const std::string& second, const std::string& node,
                  const std::string& more = "") {
  return R"({"id":)" + std::to_string(id) + R"(,"time":"2026-01-01T00:00:)" + second +
         R"(Z","level":"info","node":")" + node + R"(","message":"it is so")" + more + "}";
}

io::HttpResponse events(const std::string& list) {
  return response(200, R"({"events":[)" + list + "]}");
}

TEST(Events, AreMergedByTime) {
  FakeNode first(events(event(1, "01.000", "n1") + "," +
                        event(2, "03.000", "n1", R"(,"term":3,"reason":"no \"word\"","to":"n2")")));
  FakeNode second(events(event(7, "02.500", "n2")));
  const std::string endpoints = first.endpoint() + "," + second.endpoint();
  const CliResult result = run_cli({"events", "--endpoints", endpoints});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out,
            "2026-01-01T00:00:01.000Z  info   n1  it is so\n"
            "2026-01-01T00:00:02.500Z  info   n2  it is so\n"
            "2026-01-01T00:00:03.000Z  info   n1  it is so  "
            "term=3 reason=\"no \\\"word\\\"\" to=n2\n");
  EXPECT_EQ(run_cli({"events", "-o", "json", "--from", "7", "--endpoints", endpoints})
                .out.substr(0, event(1, "01.000", "n1").size() + 1),
            event(1, "01.000", "n1") + "\n");
  EXPECT_EQ(second.requests(),
            (std::vector<std::string>{"GET /events?from=0", "GET /events?from=7"}));
}

TEST(Events, AreShownIfAnotherNodeIsDown) {
  FakeNode node(events(event(1, "01.000", "n1")));
  const CliResult result =
      run_cli({"events", "--endpoints", dead_endpoint() + "," + node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.out.contains("it is so"));
  EXPECT_TRUE(result.error.contains("Connection refused")) << result.error;
  EXPECT_EQ(run_cli({"events", "--endpoints", dead_endpoint()}).code, ExitCode::kUnreachable);
}

TEST(Events, FailIfThoseFromTheIdOnAreGone) {
  FakeNode node(events(event(7, "01.000", "n1")));
  const CliResult result = run_cli({"events", "--from", "6", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.contains("before id 7")) << result.error;
}

TEST(Events, FailIfReplyIsNotFromNode) {
  FakeNode stranger(response(200, R"({"hello":"there"})"));
  EXPECT_EQ(run_cli({"events", "--endpoints", stranger.endpoint()}).code, ExitCode::kFailed);
}

CliResult events_since(const FakeNode& node) {
  return run_cli(
      {"events", "-o", "json", "--since", "2026-01-01T00:00:02Z", "--endpoints", node.endpoint()});
}

TEST(Events, SinceJoinsPagesOfRecordWithRecentEvents) {
  const std::string first = event(9, "02.000", "n1");
  const std::string second = event(9, "03.000", "n1");
  const std::string third = event(10, "04.000", "n1");
  FakeNode node([&](const io::HttpRequest& request) {
    const std::string page = R"({"recorded":true,"dropped":7,"events":[)";
    if (request.target == "/record/events?since=1767225602000")
      return response(200, page + first + R"(],"next":1767225603000})");
    if (request.target == "/record/events?since=1767225603000")
      return response(200, page + second + R"(],"next":null})");
    return events(second + "," + third);
  });
  const CliResult result = events_since(node);
  EXPECT_EQ(result.out, first + "\n" + second + "\n" + third + "\n");
  EXPECT_TRUE(result.error.contains("has dropped at least 7 of its events")) << result.error;
}

TEST(Events, SinceShowsRecentEventsAndFailsWithoutRecord) {
  for (const auto& [status, note] :
       {std::pair(200, "keeps no record"), std::pair(503, "not sent")}) {
    FakeNode node([code = status](const io::HttpRequest& request) {
      if (request.target.starts_with("/record")) return response(code, R"({"recorded":false})");
      return events(event(1, "01.999", "n1") + "," + event(2, "02.000", "n1"));
    });
    const CliResult result = events_since(node);
    EXPECT_EQ(result.code, ExitCode::kFailed);
    EXPECT_EQ(result.out, event(2, "02.000", "n1") + "\n");
    EXPECT_TRUE(result.error.contains(note)) << result.error;
  }
}

TEST(Events, SinceNeedsTimeAndExcludesFrom) {
  const std::string endpoint = "--endpoints=" + dead_endpoint();
  EXPECT_EQ(run_cli({"events", endpoint, "--since", "soon"}).code, ExitCode::kUsage);
  EXPECT_EQ(run_cli({"events", endpoint, "--since", "1h", "--from", "2"}).code, ExitCode::kUsage);
  EXPECT_EQ(run_cli({"events", endpoint, "--since", "3d"}).code, ExitCode::kUnreachable);
}

TEST(Events, NameMembersThatAreNotShown) {
  FakeNode first(events(""));
  FakeNode second(FakeNode::Server{[](const io::HttpRequest& request) {
    if (request.target != "/status") return events("");
    return response(200, R"({"node_id":"n2","peers":[{"id":"n1","http_address":"db1:8001"}]})");
  }});
  EXPECT_EQ(run_cli({"events", "--endpoints", second.endpoint()}).error,
            "note: the events of n1 (db1:8001) are not shown; only --endpoints are asked\n");
  EXPECT_EQ(run_cli({"events", "--endpoints", first.endpoint() + "," + second.endpoint()}).error,
            "");
}

// Accepts one line and then fails, like a full disk.
class OneLine final : public std::stringbuf {
  std::streamsize xsputn(const char* text, std::streamsize size) override {
    return str().contains('\n') ? 0 : std::stringbuf::xsputn(text, size);
  }
};

TEST(Events, AreFollowedUntilOutputFails) {
  FakeNode node([](const io::HttpRequest& request) -> std::optional<io::HttpResponse> {
    if (request.header("Accept") == "application/json") return events(event(1, "01.000", "n1"));
    const std::string id = request.target.ends_with("=2") ? "2" : "3";
    return response(200, "data: " + event(std::stoi(id), "02.000", "n1") + "\n\n",
                    {{"Content-Type", "text/event-stream"}});
  });
  std::istringstream in;
  OneLine line;
  std::ostream out(&line);
  std::ostringstream error;
  Console console{.in = in, .out = out, .error = error};
  EXPECT_EQ(run({"events", "-f", "-o", "json", "--endpoints", node.endpoint()}, {}, console),
            ExitCode::kFailed);
  EXPECT_EQ(line.str(), event(1, "01.000", "n1") + "\n");
}

TEST(EventMerger, ReturnsOlderEventsFirst) {
  EventMerger queue;
  queue.add("2026-01-01T00:00:02.000Z", "second");
  queue.add("2026-01-01T00:00:01.000Z", "first");
  queue.add("2026-01-01T00:00:02.000Z", "third");
  EXPECT_EQ(queue.next(), "first");
  EXPECT_EQ(queue.next(), "second");
  EXPECT_EQ(queue.next(), "third");
}

TEST(EventMerger, DoesNotHoldBackEventsOfAClockThatIsAhead) {
  EventMerger queue;
  queue.add("2036-01-01T00:00:00.000Z", "ahead");
  std::this_thread::sleep_for(210ms);
  queue.add("2026-01-01T00:00:00.000Z", "later");
  EXPECT_EQ(queue.next(), "ahead");
}

}  // namespace
}  // namespace anchor::cli::events_test
