#include "cli/incidents/evidence_sources.h"

#include <curl/curl.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <future>
#include <optional>
#include <utility>

#include "cli/backup/typed_time.h"
#include "cli/http/client.h"
#include "cli/incidents/bug_report_file.h"
#include "cli/incidents/incident_text.h"
#include "core/base/text.h"
#include "io/diagnosis/health/status.h"
#include "io/diagnosis/incidents/symptoms.h"
#include "io/diagnosis/record/record_reader.h"
#include "io/storage/file.h"
#include "io/system/wall_clock.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

using RecordOrMissing = std::expected<record::Record, MissingRecord>;

template <typename Source, typename Read>
auto read_in_parallel(const std::vector<Source>& sources, Read read) {
  using Outcome = std::invoke_result_t<Read, const Source&>;
  std::vector<std::future<Outcome>> pending;
  for (const Source& source : sources)
    pending.push_back(std::async(std::launch::async, read, std::cref(source)));
  std::vector<Outcome> outcomes;
  for (auto& outcome : pending) outcomes.push_back(outcome.get());
  return outcomes;
}

// --- The period ----------------------------------------------------------------------------------

std::string report_period_text(record::Period period) {
  return "from " + backup::local_time_text(period.from_ms) + " to " +
         backup::local_time_text(period.until_ms);
}

// Durations count back from the end of what is `available`, and "yesterday" from `today_ms`.
std::expected<record::Period, Failure> settle_period(const TypedPeriod& typed,
                                                     record::Period available,
                                                     std::uint64_t today_ms) {
  const auto time_of = [&](const std::string& text, std::uint64_t usual) -> Result<std::uint64_t> {
    if (text.empty()) return usual;
    return backup::parse_typed_time(text,
                                    backup::is_relative_time(text) ? available.until_ms : today_ms);
  };
  const auto from = time_of(typed.since, 0);
  const auto until = time_of(typed.until, UINT64_MAX);
  if (!from || !until)
    return std::unexpected(Failure{ExitCode::kUsage, (from ? until : from).error().message});
  if (*from >= *until) {
    return std::unexpected(Failure{
        ExitCode::kUsage, "--since is not before --until: " + report_period_text({*from, *until})});
  }
  const record::Period period{std::max(*from, available.from_ms),
                              std::min(*until, available.until_ms)};
  if (period.from_ms < period.until_ms) return period;
  return std::unexpected(Failure{
      ExitCode::kUsage,
      available.from_ms == 0
          ? "--since is after the cluster's time, " + backup::local_time_text(available.until_ms)
          : "there are records only " + report_period_text(available),
      "choose another period with --since and --until"});
}

// Narrows the period of records that have ended.
std::expected<void, Failure> narrow_period(const TypedPeriod& typed, Evidence& evidence) {
  const auto period = TRY(settle_period(typed, evidence.period, io::unix_now_ms()));
  if (backup::is_relative_time(typed.since) || backup::is_relative_time(typed.until)) {
    evidence.notes.push_back("durations count back from the end of the records, " +
                             backup::local_time_text(evidence.period.until_ms));
  }
  evidence.period = period;
  return {};
}

// Returns how far the server's clock is ahead of this machine's; zero if the header Date, which has
// whole seconds, shows no difference.
std::optional<std::int64_t> server_ahead_ms(const RecordServer& server, const Context& context) {
  if (!server.status) return std::nullopt;
  const Duration timeout = context.options.timeout;
  const auto asked = static_cast<std::int64_t>(io::unix_now_ms());
  const auto reply = context.client.ask(server.endpoint, {.target = "/livez"}, {timeout, timeout});
  const auto answered = static_cast<std::int64_t>(io::unix_now_ms());
  if (!reply) return std::nullopt;
  const std::string date(reply->header("Date").value_or(""));
  const std::int64_t seconds = curl_getdate(date.c_str(), nullptr);
  if (seconds <= 0 || seconds > UINT32_MAX) return std::nullopt;
  const std::int64_t there = seconds * 1000;
  return there + 2000 >= asked && there <= answered ? 0 : there + 1000 - answered;
}

// Returns the median of the servers' clocks. This machine's clock only breaks a tie.
std::uint64_t servers_now_ms(const std::vector<RecordServer>& servers, const Context& context,
                             std::vector<std::string>& notes) {
  std::vector<std::int64_t> offsets;
  for (const auto& offset : read_in_parallel(
           servers, [&](const RecordServer& server) { return server_ahead_ms(server, context); })) {
    if (offset) offsets.push_back(*offset);
  }
  if (offsets.empty()) notes.emplace_back("no server told its time; this machine's clock is used");
  if (offsets.size() % 2 == 0) offsets.push_back(0);
  std::ranges::sort(offsets);
  const std::int64_t ahead = offsets[offsets.size() / 2];
  if (constexpr std::int64_t kNotableMs = 5000; std::abs(ahead) >= kNotableMs) {
    notes.push_back("this machine's clock is " + monitor::span_of_time(std::abs(ahead) * 1ms) +
                    (ahead > 0 ? " behind" : " ahead of") +
                    " the servers' clocks; the report uses theirs");
  }
  return io::unix_now_ms() + static_cast<std::uint64_t>(ahead);
}

// --- The records ---------------------------------------------------------------------------------

record::ReadOptions reading_for(const EvidenceWish& wish, record::Period period) {
  return {.period = period,
          .symptoms = incidents::symptoms_of,
          .metrics = wish.for_bug_report,
          .most_events = 50'000,
          .thins_events = true};
}

RecordOrMissing download_record(const RecordServer& server, const record::ReadOptions& options,
                                const Context& context) {
  using Why = MissingRecord::Why;
  const auto missing = [&](Why why, const std::string& cause) {
    return std::unexpected(MissingRecord{server.member, why, cause});
  };
  const auto failed = [&](const Failure& failure, Why otherwise) {
    return missing(failure.code == ExitCode::kDenied ? Why::kDenied : otherwise, failure.cause);
  };
  if (!server.status) return failed(server.status.error(), Why::kUnreachable);
  record::RecordReader reader(options);
  const auto [from_ms, until_ms] = options.period;
  std::uint64_t announced = 0;
  std::uint64_t received = 0;
  // The timeout ends when the stream begins, so a slow link may take as long as it needs.
  const HttpRequestOut request{
      .target = Target("/record").add("since", from_ms).add("until", until_ms).text(),
      .headers = {"Accept: application/json"},
      .take_body =
          [&](std::string_view bytes) {
            reader.feed(bytes);
            received += bytes.size();
            return true;
          },
      .expect_bytes = [&](std::uint64_t bytes) { announced = bytes; }};
  const Duration timeout = context.options.timeout;
  auto answer = context.client.ask(server.endpoint, request, {timeout, timeout});
  if (answer && answer->status == 404)
    return missing(Why::kKeepsNone, "its version is " + io::text_in(*server.status, "version"));
  const auto reply = reply_or_failure(judge(server.endpoint, request, std::move(answer)));
  if (!reply) return failed(reply.error(), Why::kFailed);
  if (received < announced)
    return missing(Why::kFailed, "the download was interrupted; repeat the report");
  record::Record record = std::move(reader).finish();
  if (record.runs.empty() && record.damaged_bytes == 0)
    return missing(Why::kKeepsNone, "it runs with --record-bytes 0, or cannot write its record");
  record.member = server.member;
  return record;
}

void add_to_evidence(std::vector<RecordOrMissing> outcomes, Evidence& evidence) {
  for (RecordOrMissing& outcome : outcomes) {
    if (outcome) {
      evidence.records.push_back(*std::move(outcome));
    } else {
      evidence.missing.push_back(std::move(outcome).error());
    }
  }
  std::ranges::sort(evidence.records, {}, &record::Record::member);
}

Failure without_records(const Evidence& evidence, ExitCode code, const char* hint) {
  return {code, missing_records_text(evidence), hint};
}

// Requires: the records ascend by member.
Result<void> check_one_cluster(const std::vector<record::Record>& records) {
  const auto twice = std::ranges::adjacent_find(records, {}, &record::Record::member);
  if (twice != records.end()) return failure("two directories belong to " + twice->member);
  const record::Record* first = nullptr;
  for (const record::Record& record : records) {
    if (record.cluster_id.empty() || monitor::is_no_cluster(record.cluster_id)) continue;
    if (first == nullptr) first = &record;
    if (first->cluster_id != record.cluster_id)
      return failure(first->member + " and " + record.member + " belong to different clusters");
  }
  return {};
}

}  // namespace

Result<std::string> checked_report_time(const std::string& text) {
  // Any late date serves to tell a duration from a time, whatever this machine's clock says.
  constexpr std::uint64_t kLateMs = std::uint64_t{UINT32_MAX} * 1000;
  if (backup::parse_typed_time(text + " ago", kLateMs)) return text + " ago";
  TRY(backup::parse_typed_time(text, kLateMs));
  return text;
}

std::expected<Evidence, Failure> evidence_of_servers(const std::vector<RecordServer>& servers,
                                                     const EvidenceWish& wish,
                                                     const Context& context) {
  Evidence evidence;
  Failure failure;
  for (const RecordServer& server : servers) {
    if (server.status) {
      evidence.statuses[server.member] = *server.status;
    } else if (failure.code != ExitCode::kDenied) {
      failure = server.status.error();
    }
  }
  if (evidence.statuses.empty()) {
    if (failure.code == ExitCode::kUnreachable)
      failure.hint += "; for stopped servers, run 'anchorctl report DIR...'";
    return std::unexpected(failure);
  }
  const std::uint64_t now_ms = servers_now_ms(servers, context, evidence.notes);
  const auto period = TRY(settle_period(wish.period, {0, now_ms}, now_ms));
  evidence.period = period;
  if (constexpr std::uint64_t kUsualMs = 86'400'000; wish.period.since.empty())
    evidence.period.from_ms = minus_or_zero(period.until_ms, kUsualMs);
  const auto download = [&](const RecordServer& server) {
    return download_record(server, reading_for(wish, evidence.period), context);
  };
  add_to_evidence(read_in_parallel(servers, download), evidence);
  // The statuses alone are worth a bug report.
  if (!evidence.records.empty() || wish.for_bug_report) return evidence;
  return std::unexpected(
      without_records(evidence, ExitCode::kFailed, "'anchorctl events' shows the recent events"));
}

std::expected<Evidence, Failure> evidence_in_directories(const std::vector<std::string>& paths,
                                                         const EvidenceWish& wish) {
  Evidence evidence{.period = {UINT64_MAX, 0}};
  std::vector<std::string> readable;
  for (const std::string& path : paths) {
    if (const auto span = record::recorded_period(path)) {
      evidence.period = {std::min(evidence.period.from_ms, span->from_ms),
                         std::max(evidence.period.until_ms, span->until_ms + 1)};
      readable.push_back(path);
    } else {
      evidence.missing.push_back({.cause = span.error().message});
    }
  }
  if (auto narrowed = narrow_period(wish.period, evidence); !narrowed && !readable.empty())
    return std::unexpected(narrowed.error());
  const auto read = [&](const std::string& path) -> RecordOrMissing {
    auto found = record::read_directory(path, reading_for(wish, evidence.period));
    if (!found) return std::unexpected(MissingRecord{.cause = found.error().message});
    return *std::move(found);
  };
  add_to_evidence(read_in_parallel(readable, read), evidence);
  const char* hint = "name one data directory (--dir) of each member, or one file for a bug report";
  if (evidence.records.empty())
    return std::unexpected(without_records(evidence, ExitCode::kLocalFile, hint));
  if (const auto one = check_one_cluster(evidence.records); !one)
    return std::unexpected(Failure{ExitCode::kUsage, one.error().message, hint});
  return evidence;
}

std::expected<Evidence, Failure> evidence_in_file(const std::string& path, const TypedPeriod& typed,
                                                  const Console& console) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  if (!file) {
    return std::unexpected(
        Failure{ExitCode::kLocalFile, io::system_error("cannot open " + path, errno).message});
  }
  auto evidence = read_bug_report(path == "-" ? console.in : file);
  if (!evidence) {
    return std::unexpected(Failure{
        ExitCode::kLocalFile, "cannot read " + path + ": " + evidence.error().message,
        evidence.error().kind == Error::Kind::kLimit
            ? "write a new file for a shorter period, with --since and --until"
            : "copy the file again, or write a new one with 'anchorctl report --bug-report FILE'"});
  }
  TRY(narrow_period(typed, *evidence));
  return *std::move(evidence);
}

}  // namespace anchor::cli
