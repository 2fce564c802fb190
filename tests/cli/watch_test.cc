#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>

#include "cli/http/event_stream.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::watch_test {
namespace {

// Returns a put event. Only the last event of a revision has an id.
std::string put(const std::string& key, int revision, bool last) {
  const std::string number = std::to_string(revision);
  return (last ? "id: " + number + "\n" : "") + R"(event: put
data: {"key":")" +
         key + R"(","value":"v","create_revision":2,"mod_revision":)" + number +
         R"(,"version":1,"lease":0}

)";
}

constexpr const char* kResync =
    "event: resync\ndata: {\"compacted_revision\":100,\"revision\":900}\n\n";

TEST(EventStream, ParsesEventsThatArriveByteByByte) {
  std::vector<std::string> seen;
  EventStream stream([&](const StreamEvent& event) {
    seen.push_back(event.id + " " + event.type + " " + event.data);
    return true;
  });
  const std::string bytes = ":\n\nid: 5\r\nevent: put\r\ndata: {}\r\n\r\ndata: next\n\n";
  for (const char byte : bytes) EXPECT_TRUE(stream.feed({&byte, 1}));
  EXPECT_EQ(seen, (std::vector<std::string>{"5 put {}", "  next"}));
}

TEST(Watch, FailsAtLineThatIsTooLongInsteadOfConnectingAgain) {
  FakeNode node(
      [&](const io::HttpRequest&) { return response(200, "data: " + std::string(20 << 20, 'x')); });
  node.hide_members();
  const CliResult result = run_cli({"watch", "a", "--rev", "5", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
}

TEST(Watch, ContinuesWithinInterruptedRevision) {
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    if (++asked == 1) return response(200, put("a", 5, false) + put("b", 5, false));
    return response(200, put("a", 5, false) + put("b", 5, false) + put("c", 5, true) +
                             put("a", 6, true) + kResync);
  });
  node.hide_members();
  const CliResult result =
      run_cli({"watch", "", "--prefix", "--rev", "5", "-q", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.out, "5 put a v\n5 put b v\n5 put c v\n6 put a v\n");
  EXPECT_EQ(node.requests(), (std::vector<std::string>{"GET /watch?prefix=&from=5&progress=true",
                                                       "GET /watch?prefix=&from=5&progress=true"}));
}

TEST(Watch, ContinuesAfterLastSeenRevision) {
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    ++asked;
    if (asked == 1) return response(200, put("a", 5, true));
    if (asked == 2) return response(200, "event: progress\ndata: {\"revision\":77}\n\n");
    return response(200, kResync);
  });
  node.hide_members();
  run_cli({"watch", "a", "--rev", "5", "--endpoints", node.endpoint()});
  EXPECT_EQ(node.requests(), (std::vector<std::string>{"GET /watch?key=a&from=5&progress=true",
                                                       "GET /watch?key=a&from=6&progress=true",
                                                       "GET /watch?key=a&from=78&progress=true"}));
}

TEST(Watch, IgnoresProgressOfLaggingServer) {
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    return response(200, ++asked == 1 ? "event: progress\ndata: {\"revision\":2}\n\n" : kResync);
  });
  node.hide_members();
  run_cli({"watch", "a", "--rev", "5", "--endpoints", node.endpoint()});
  EXPECT_EQ(node.requests().at(1), "GET /watch?key=a&from=5&progress=true");
}

TEST(Watch, LeavesServerThatIsCutOff) {
  FakeNode cut_off(response(200, "event: progress\ndata: {\"revision\":7,\"stale\":true}\n\n"));
  FakeNode current(response(200, put("a", 8, true)));
  current.hide_members();
  const CliResult result = run_cli({"watch", "a", "--rev", "5", "--count", "1", "--endpoints",
                                    cut_off.endpoint() + "," + current.endpoint()});
  EXPECT_EQ(result.out, "8 put a v\n");
  EXPECT_TRUE(result.error.contains("cut off")) << result.error;
  EXPECT_EQ(current.requests().at(0), "GET /watch?key=a&from=8&progress=true");
}

TEST(Watch, ReportsLossAndReturnOfConnectionOnce) {
  // More refusals than anchorctl receives within one --timeout.
  constexpr int kRefusals = 60;
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    if (++asked == 1) return response(200, put("a", 5, true));
    return asked <= kRefusals ? error_response(503, "no_leader") : response(200, kResync);
  });
  node.hide_members();
  const CliResult result = run_cli({"watch", "a", "--rev", "5", "--timeout", "500ms", "--endpoints",
                                    dead_endpoint() + "," + node.endpoint()});
  EXPECT_TRUE(
      result.error.starts_with("note: connection lost; will continue from revision 6\n"
                               "note: connected again\n"
                               "anchorctl: the next change was compacted"))
      << result.error;
}

TEST(Watch, EndsIfNextChangeIsCompacted) {
  FakeNode node(response(200, kResync));
  const CliResult result = run_cli({"watch", "a", "--rev", "5", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.contains("the oldest revision that can be read is 100")) << result.error;
}

TEST(Watch, EndsAfterGivenNumberOfChanges) {
  FakeNode node(response(200, put("a", 5, false) + put("b", 5, true) + put("a", 6, true)));
  const CliResult result = run_cli({"watch", "", "--prefix", "--rev", "5", "--count", "2", "-q",
                                    "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(result.out, "5 put a v\n5 put b v\n");
}

TEST(Watch, CountsChangesOverSeveralConnections) {
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) { return response(200, put("a", 4 + ++asked, true)); });
  node.hide_members();
  const CliResult result =
      run_cli({"watch", "a", "--rev", "5", "--count", "3", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(result.out, "5 put a v\n6 put a v\n7 put a v\n");
}

TEST(Watch, RunsCommandWithEvent) {
  const std::string path = testing::TempDir() + "anchorctl_watch_command";
  FakeNode node(response(200, put("a", 5, true) + kResync));
  run_cli(
      {"watch", "a", "--rev", "5", "--endpoints", node.endpoint(), "--", "sh", "-c",
       "echo $ANCHOR_EVENT_TYPE $ANCHOR_EVENT_KEY $ANCHOR_EVENT_REVISION $(cat) [x] > " + path});
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  EXPECT_EQ(line, "put a 5 v [x]");
  std::filesystem::remove(path);
}

TEST(Watch, ExitsTenIfTheCommandCannotBeRun) {
  FakeNode node(response(200, put("a", 5, true)));
  EXPECT_EQ(run_cli({"watch", "a", "--rev", "5", "--endpoints", node.endpoint(), "--",
                     "/nonexistent/command"})
                .code,
            ExitCode::kLocalFile);
}

}  // namespace
}  // namespace anchor::cli::watch_test
