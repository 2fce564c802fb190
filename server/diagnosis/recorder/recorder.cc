#include "server/diagnosis/recorder/recorder.h"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <ranges>
#include <utility>

#include "core/base/program_version.h"
#include "io/system/wall_clock.h"
#include "server/process/log_events.h"

namespace anchor::server {
namespace {

constexpr Duration kRecordedMetricsEvery = 30s;
// The text of a verdict may have figures that change all the time.
constexpr Duration kRecordedVerdictEvery = 10s;

// Returns the value of the field `ending`, and the words for it.
std::pair<std::string_view, std::string> describe_ending(const record::Run& run) {
  using record::Ending;
  switch (run.ending) {
    case Ending::kStopped:
      return {"stopped", "was stopped on request"};
    case Ending::kFailed:
      return {"failed", "exited with code " + std::to_string(run.code)};
    case Ending::kCrashed:
      return {"crashed", "crashed with signal " + std::to_string(run.code)};
    case Ending::kKilled:
      return {"killed", "was killed, for example by kill -9 or for lack of memory"};
    case Ending::kMachineRestarted:
      return {"machine_restarted",
              "was not stopped, and the machine has restarted since, or is another one"};
    case Ending::kUnknown:
      break;
  }
  return {"unknown", "has left a damaged record, as after a loss of power"};
}

void log_previous_run(const record::Run& run, Log& log) {
  const auto [ending, words] = describe_ending(run);
  Fields fields;
  fields.add("event", log_event::kLastRun).add("ending", ending);
  if (run.last_ms > 0) fields.add("last_seen", rfc3339_of(run.last_ms));
  if (run.ending == record::Ending::kStopped) return log.info("the last run " + words, fields);
  log.warn("the last run " + words + "; see 'anchorctl report'", fields);
}

record::RecordWriter open_record(const Options& options, const std::string& id,
                                 const std::string& directory, std::uint64_t now_ms, Log& log) {
  record::Run run{.started_ms = now_ms,
                  .version = std::string(program_version()),
                  .options = options.given,
                  .id = fresh_seed()};
  std::ifstream("/proc/sys/kernel/random/boot_id") >> run.machine_boot;
  record::RecordWriter writer(directory, options.record_bytes, id, std::move(run));
  if (const auto& previous = writer.previous_run()) log_previous_run(*previous, log);
  return writer;
}

std::map<std::string, double> values_in_metrics(std::string_view text) {
  std::map<std::string, double> values;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    const std::size_t space = line.rfind(' ');
    if (line.starts_with('#') || space == std::string_view::npos) continue;
    std::from_chars(line.data() + space + 1, line.data() + line.size(),
                    values[std::string(line.substr(0, space))]);
  }
  return values;
}

}  // namespace

RecordKeeper::RecordKeeper(const Options& options, const std::string& id,
                           const io::DataDirectory& directory, Log& log, Collect collect)
    : log_(log),
      collect_(std::move(collect)),
      sampled_ms_(io::unix_now_ms()),
      thread_(open_record(options, id, directory.path(), sampled_ms_, log),
              [&directory] { return directory.is_at_its_path(); }) {
  log_.set_exit_handler([this](int code) {
    news_.ending = record::Ending::kFailed;
    news_.code = code;
    hand_over();
    thread_.flush();
  });
  hand_over();
  // The server does not serve yet. A crash in its first step needs the file for its last word.
  thread_.flush();
}

RecordKeeper::~RecordKeeper() {
  log_.set_exit_handler({});
  news_.ending = record::Ending::kStopped;
  hand_over();
}

std::uint64_t RecordKeeper::time_of(Instant instant) const {
  return sampled_ms_ + static_cast<std::uint64_t>((instant - sampled_at_) / 1ms);
}

void RecordKeeper::add(record::Sample sample, std::vector<record::LeaderChange> changes,
                       std::uint64_t now_ms) {
  sampled_at_ = boottime_now();
  sampled_ms_ = now_ms;
  news_.samples.push_back(std::move(sample));
  news_.leader_changes = std::move(changes);
  if (sampled_at_ >= metrics_due_) {
    metrics_due_ = sampled_at_ + kRecordedMetricsEvery;
    Metrics metrics;
    collect_(metrics);
    news_.metrics.push_back({sampled_ms_, values_in_metrics(metrics.text())});
  }
  hand_over();
  if (const std::string problem = thread_.problem();
      !problem.empty() && problems_.admits(sampled_at_))
    log_.warn("the record for 'anchorctl report' may get a gap: " + problem);
}

void RecordKeeper::follow(const monitor::Diagnosis& diagnosis) {
  const Instant now = boottime_now();
  const std::string_view health = monitor::name_of(diagnosis.health);
  if (health == verdict_.health &&
      (now < verdict_at_ + kRecordedVerdictEvery || diagnosis.verdict() == verdict_.text))
    return;
  verdict_ = {0, std::string(health), diagnosis.verdict()};
  verdict_at_ = now;
  news_.verdicts = {verdict_};
}

void RecordKeeper::hand_over() {
  const RecentEvents& events = log_.events();
  record::Record news{.cluster_id = cluster_id_,
                      .dropped_events = minus_or_zero(events.first_id(), next_event_)};
  for (next_event_ += news.dropped_events; next_event_ < events.next_id(); ++next_event_) {
    const RecentEvents::Kept& event = events.kept(next_event_);
    news_.events.push_back({time_of(event.at), event.level, event.kind, event.json});
  }
  for (record::Verdict& verdict : news_.verdicts) verdict.time_ms = time_of(verdict_at_);
  news_.last_ms = time_of(boottime_now());
  news.runs.push_back(std::exchange(news_, {}));
  thread_.add(std::move(news));
}

}  // namespace anchor::server
