#include <gtest/gtest.h>

#include <iterator>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

#include "cli/files/unpacked_input.h"
#include "cli/incidents/bug_report_fields.h"
#include "cli/incidents/bug_report_file.h"
#include "cli/incidents/incident_text.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"
#include "tests/paths.h"

namespace anchor::cli::report_test {
namespace {

constexpr std::uint64_t kStartMs = 1'772'375'400'000;

Evidence evidence_with(const std::string& user) {
  Evidence evidence{.period = {kStartMs, kStartMs + 60'000}};
  evidence.missing.push_back({"n3", MissingRecord::Why::kUnreachable, "SECRET:1 is down"});
  for (const char* member : {"n1", "n2"}) {
    record::Sample sample{.end_ms = kStartMs + 1000, .length_ms = 1000};
    sample.figures.fill(1);
    sample.links.push_back({.peer = "n3", .disconnected = true, .clock_ahead_ms = -5});
    sample.busiest = {.kind = "user", .name = user, .requests = 7};
    record::Run run{.started_ms = kStartMs,
                    .last_ms = kStartMs + 1000,
                    .ending = record::Ending::kCrashed,
                    .code = 11};
    run.samples = {sample};
    run.leader_changes = {{.time_ms = kStartMs, .term = 2, .leader = "n1"}};
    run.events = {{kStartMs, "warn", "slow_request", R"({"message":"SECRET","work":"SECRET"})"},
                  {kStartMs, "SECRET", "SECRET", R"({"SECRET":1})"}};
    run.verdicts = {{kStartMs, "DEGRADED", "SECRET"}};
    evidence.records.push_back({.member = member, .cluster_id = "1", .runs = {run}});
  }
  return evidence;
}

std::string unpacked(const std::string& file) {
  std::istringstream bytes(file);
  UnpackedInput input(bytes);
  return {std::istreambuf_iterator<char>(&input), {}};
}

std::string replaced(std::string text, const std::string& part, const std::string& by) {
  return text.replace(text.find(part), part.size(), by);
}

TEST(BugReport, ReadingGivesWhatWasWritten) {
  const std::string file = bug_report_of(evidence_with("SECRET")).value();
  EXPECT_FALSE(unpacked(file).contains("SECRET")) << unpacked(file);
  for (const std::string& form : {file, "\xef\xbb\xbf" + replaced(unpacked(file), "\n", "\r\n")}) {
    std::istringstream bytes(form);
    EXPECT_EQ(unpacked(bug_report_of(read_bug_report(bytes).value()).value()), unpacked(file));
  }
}

TEST(BugReport, PseudonymsAreSharedByMembersAndDoNotDependOnNames) {
  const std::string text = unpacked(bug_report_of(evidence_with("alice")).value());
  EXPECT_EQ(text, unpacked(bug_report_of(evidence_with("bob")).value()));
  EXPECT_FALSE(text.contains("client-2"));
  Pseudonyms pseudonyms;
  EXPECT_EQ(pseudonyms.of("address", "[::1]:4711"), "client-1");
  EXPECT_EQ(pseudonyms.of("address", "10.0.0.1"), "client-2");
  EXPECT_EQ(pseudonyms.of("address", "::1"), "client-1");
  EXPECT_EQ(pseudonyms.of("address", "10.0.0.1:80"), "client-2");
}

TEST(BugReport, LeavesOutWhatIsNotListed) {
  const auto status =
      io::Json::parse(R"({"term":1,"keys":"a","new":2,"peers":[{"id":"n1","address":"a"}]})");
  EXPECT_EQ(allowed_status(status).dump(), R"({"term":1,"peers":[{"id":"n1"}]})");
  EXPECT_EQ(allowed_option("election-timeout", "1s"), "1s");
  EXPECT_EQ(allowed_option("dir", "/a"), true);
  EXPECT_TRUE(allowed_option("timeout", "1s").is_null());
  EXPECT_TRUE(is_allowed_series(R"(anchor_http_requests_total{code="200",route="/kv/{key}"})"));
  EXPECT_FALSE(is_allowed_series(R"(anchor_http_requests_total{code="200",user="a"})"));
  EXPECT_FALSE(is_allowed_series("anchor_db_stored_bytes"));
}

TEST(BugReport, ManualListsEveryField) {
  const std::string page = file_text(source_path("docs/reference/bug-report-file.md"));
  std::vector<std::string_view> names = allowed_names();
  for (const record::FigureRow& figure : record::kFigures) names.push_back(figure.name);
  for (const std::string_view name : names)
    EXPECT_TRUE(page.contains("`" + std::string(name) + "`")) << name;
}

TEST(BugReport, BadFilesAreRefusedWithTheirCause) {
  const std::string file = bug_report_of(evidence_with("alice")).value();
  const std::string text = unpacked(file);
  std::string flipped = file;
  flipped[file.size() - 6] ^= 1;
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "is empty"},
      {"<html>", "is not a file of"},
      {"PK\x03\x04...", "zip archive"},
      {file.substr(0, file.size() / 2), "truncated"},
      {flipped, "damaged"},
      {text.substr(0, text.rfind('{')), "truncated"},
      {text + text, "after the end"},
      {text + std::string(500'000, '\n'), "too large"},
      {replaced(text, "\n", "\n" + std::string(100'000, '[') + "\n"), "line 2: it is not valid"},
      {replaced(text, "\n", "\n" + std::string(2 << 20, '1') + "\n"), "longer than 1 MiB"},
      {replaced(text, "\"format\":1", "\"format\":2"), "newer anchorctl"},
      {replaced(text, "\"end_ms\":", "\"end_ms\":99"), "'end_ms' is missing or invalid"}};
  for (const auto& [bytes, cause] : cases) {
    const CliResult result = run_cli({"report", "-"}, bytes);
    EXPECT_EQ(result.code, ExitCode::kLocalFile) << cause;
    EXPECT_TRUE(result.error.contains(cause)) << result.error;
  }
}

TEST(BugReport, SmallFileThatUnpacksToTooMuchIsRefused) {
  std::string file = bug_report_of(evidence_with("alice")).value();
  Evidence filler = evidence_with("alice");
  filler.records[0].runs[0].version = std::string(1 << 20, '1');
  // gzip joins the contents of files that follow each other.
  const std::string megabyte = bug_report_of(filler).value();
  ASSERT_GT(unpacked(megabyte).size(), 1U << 20);
  for (std::size_t bytes = 0; bytes <= kMostBugReportBytes; bytes += 1 << 20) file += megabyte;
  const CliResult result = run_cli({"report", "-"}, file);
  EXPECT_TRUE(result.error.contains("too large")) << result.error;
  EXPECT_TRUE(result.error.contains("shorter period")) << result.error;
}

TEST(Report, DurationsCountFromTheEndOfAFile) {
  const std::string file = bug_report_of(evidence_with("alice")).value();
  const CliResult result = run_cli({"report", "-", "--since", "10s", "-o", "json"}, file);
  EXPECT_EQ(io::Json::parse(result.out).at("from_ms"), kStartMs + 50'000);
  EXPECT_TRUE(run_cli({"report", "-", "--since", "2026-04-01"}, file).error.contains("only from"));
  EXPECT_EQ(run_cli({"report", "-", "--since", "soon"}, file).code, ExitCode::kUsage);
  EXPECT_EQ(run_cli({"report", "-", "--since=1s", "--until=2s"}, file).code, ExitCode::kUsage);
}

TEST(Report, EscapesControlCharacters) {
  const std::string hostile = "\x1b[2J\r";
  const incidents::Incident incident{.effect = hostile, .evidence = {hostile}, .what_if = hostile};
  const std::string text =
      report_text({.period = {0, 1}, .records = {{.member = hostile}}}, {{incident}, {hostile}});
  EXPECT_EQ(text.find_first_of("\x1b\r"), std::string::npos);
}

TEST(Report, DoesNotTakeAnInterruptedDownloadForTheWholeRecord) {
  const FakeNode node([](const io::HttpRequest& request) {
    if (!request.target.starts_with("/record")) return response(200, "");
    io::HttpResponse cut{.status = 200};
    cut.parts_bytes = 100;
    cut.body = io::HttpParts([left = std::optional<std::string>("half")]() mutable {
      return std::exchange(left, std::nullopt);
    });
    return cut;
  });
  const CliResult result = run_cli({"report", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.contains("the download was interrupted")) << result.error;
}

TEST(Report, NamesAServerThatKeepsNoRecord) {
  const FakeNode old(error_response(404, "no_route"));
  const CliResult result = run_cli({"report", "--endpoints", old.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.contains("n1 keeps no record")) << result.error;
}

}  // namespace
}  // namespace anchor::cli::report_test
