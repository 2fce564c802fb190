#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cli/command/allowance.h"
#include "cli/files/sink.h"
#include "cli/incidents/bug_report_file.h"
#include "cli/incidents/evidence_sources.h"
#include "cli/incidents/incident_page.h"
#include "cli/incidents/incident_text.h"
#include "cli/verbs/cluster_view.h"
#include "cli/verbs/verbs.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

struct ReportVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "report", "show the incidents of the last days, and their likely causes",
      "anchorctl report --since 12h\n"
      "anchorctl report --since 'yesterday 22:00' --until 06:00 --html night.html\n"
      "anchorctl report data/node1 data/node2         from stopped servers\n"
      "anchorctl report --bug-report bug.jsonl.gz     a file without your data\n"
      "anchorctl report bug.jsonl.gz                  reads such a file"};
  void declare(Arguments& arguments) override {
    arguments.words("sources", "FILE|DIR",
                    "data directories, or one file for a bug report (default: ask all members)",
                    sources);
    arguments.parsed("--since", "TIME",
                     "such as 12h, 'yesterday 22:00' or '2026-03-01 14:30' (default: a day before "
                     "the end; all that directories or a file have)",
                     checked_report_time, typed.since);
    arguments.parsed("--until", "TIME", "the end of the period (default: now)", checked_report_time,
                     typed.until);
    arguments.text("--html", "FILE", "write a page with charts, which needs no server", page);
    arguments.text("--bug-report", "FILE",
                   "write records, versions, options and status, without keys, values, "
                   "credentials, messages or clients' names",
                   bug_report);
    partial.declare(arguments, "accept that the record of a member is missing");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (page == "" || bug_report == "") return failure("the name of a file is empty");
    if (page && page == bug_report) return failure("--html and --bug-report name the same file");
    if (!reads_file()) return {};
    std::error_code unknown;
    if (bug_report && std::filesystem::exists(sources[0], unknown))
      return failure("--bug-report needs a cluster or data directories, not a file");
    if (bug_report && sources[0] == "-") return failure("--bug-report cannot read its input");
    if (page && std::filesystem::equivalent(*page, sources[0], unknown))
      return failure("--html would overwrite the file that is read");
    return {};
  }
  bool asks_servers() const override { return sources.empty(); }
  VerbResult run(const Context& context) const override;

  bool reads_file() const {
    std::error_code unknown;
    return sources.size() == 1 && !std::filesystem::is_directory(sources[0], unknown);
  }
  std::expected<Evidence, Failure> gather(const Context& context) const;

  std::vector<std::string> sources;
  TypedPeriod typed;
  std::optional<std::string> page;
  std::optional<std::string> bug_report;
  Allowance partial = Allowance::partial();
};

std::expected<Evidence, Failure> ReportVerb::gather(const Context& context) const {
  const EvidenceWish wish{.period = typed, .for_bug_report = bug_report.has_value()};
  if (reads_file()) return evidence_in_file(sources[0], typed, context.console);
  if (!sources.empty()) return evidence_in_directories(sources, wish);
  std::vector<RecordServer> servers;
  for (NodeView& view : view_cluster(context)) {
    RecordServer& server = servers.emplace_back(view.id, view.endpoint);
    if (view.status && !view.foreign) {
      server.status = *std::move(view.status);
    } else {
      const std::string place = view.endpoint.empty() ? "" : view.endpoint + ": ";
      server.status =
          std::unexpected(view.denial.value_or(unreachable(place + view.problem, view.tls_hint)));
    }
  }
  return evidence_of_servers(servers, wish, context);
}

struct ReportFile {
  std::string path;
  std::string bytes;
};

// Replaces no file until all are written.
std::expected<void, Failure> write_report_files(std::span<const ReportFile> files,
                                                const Context& context) {
  if (files.empty()) return {};
  const auto& [path, bytes] = files.back();
  const bool to_output = is_standard_output(path);
  auto sink = TRY(Sink::open(path, to_output, context.console));
  if (const auto written = sink.append(bytes); !written)
    return std::unexpected(unwritable(written.error()));
  TRY(write_report_files(files.first(files.size() - 1), context));
  if (const auto done = sink.finish(); !done) return std::unexpected(unwritable(done.error()));
  if (!to_output) print_note("wrote " + path + ", " + monitor::amount(bytes.size()), context);
  return {};
}

VerbResult ReportVerb::run(const Context& context) const {
  const bool output_is_taken =
      (page && is_standard_output(*page)) || (bug_report && is_standard_output(*bug_report));
  if (output_is_taken && context.console.out_is_terminal) {
    return std::unexpected(
        Failure{ExitCode::kUsage, "standard output is a terminal", "redirect it, or name a file"});
  }
  const auto evidence = TRY(gather(context));
  const incidents::Findings findings = findings_in(evidence);
  if (output_is_taken) {
    for (const std::string& note : findings.notes) print_note(note, context);
  } else if (context.options.format == OutputFormat::kJson) {
    print_json(report_json(evidence, findings), context);
  } else {
    context.console.out << report_text(evidence, findings) << std::flush;
  }
  if (!context.console.out.flush()) return std::unexpected(output_failed());
  // The author of a file has accepted what it lacks.
  if (!evidence.missing.empty() && !reads_file()) {
    TRY(partial.accept(
        {ExitCode::kFailed, "the report is incomplete: " + missing_records_text(evidence),
         page || bug_report ? "no file was written" : ""},
        context));
  }
  std::vector<ReportFile> files;
  if (page) files.push_back({*page, incident_page(evidence.records, findings, evidence.period)});
  if (bug_report) {
    auto bytes = bug_report_of(evidence);
    if (!bytes) {
      return std::unexpected(Failure{ExitCode::kFailed,
                                     "cannot write " + *bug_report + ": " + bytes.error().message,
                                     "choose a shorter period with --since and --until"});
    }
    files.push_back({*bug_report, *std::move(bytes)});
  }
  TRY(write_report_files(files, context));
  return ExitCode::kOk;
}

}  // namespace

Verbs report_verbs() {
  return make_verbs<ReportVerb>();
}

}  // namespace anchor::cli
