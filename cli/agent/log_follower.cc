#include "cli/agent/log_follower.h"

#include <curl/curl.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "cli/backup/typed_time.h"
#include "cli/http/answer.h"
#include "cli/process/pause.h"
#include "cli/snapshot/backup_download.h"
#include "core/storage/entry_mark.h"

namespace anchor::cli::backup {
namespace {

constexpr const char* kReadingTask = "reading the cluster's log";
// A busy cluster's log is cut soon after a snapshot, and each request costs it a read.
constexpr Duration kBusyPause = 50ms;
constexpr Duration kIdlePause = 250ms;

bool is_compacted(const std::expected<HttpReplyIn, Failure>& reply) {
  return !reply && reply.error().server_code == "compacted";
}

}  // namespace

LogFollower::LogFollower(AgentState& agent)
    : agent_(agent),
      client_({.endpoints = agent.context.options.endpoints,
               .security = agent.context.options.security,
               .timeout = agent.context.options.timeout}) {}

// A time from a clock that is ahead would make the backup seem complete, and old objects expired.
std::uint64_t LogFollower::checked_time(std::uint64_t asked_ms, const HttpReplyIn& reply) {
  constexpr const char* kTask = "comparing clocks";
  const std::time_t second =
      curl_getdate(std::string(reply.header("Date").value_or("")).c_str(), nullptr);
  if (second < 0) return asked_ms;
  const std::uint64_t server_ms = 1000 * static_cast<std::uint64_t>(second);
  const std::uint64_t now_ms = unix_now_ms();
  agent_.server_ahead_ms = server_ms > now_ms + kClocksDifferMs ? server_ms - now_ms : 0;
  if (asked_ms > server_ms + kClocksDifferMs || agent_.server_ahead_ms > 0) {
    agent_.log.failed(kTask, "a server's clock says " + local_time_text(server_ms) +
                                 "; set its clock or this machine's");
  } else {
    agent_.log.succeeded(kTask);
  }
  return std::min(asked_ms, server_ms + kClocksDifferMs);
}

std::expected<Excerpt, Failure> LogFollower::ask(std::uint64_t from) {
  const std::uint64_t asked_ms = unix_now_ms();
  Target target("/backup/log");
  if (from > 0) target.add("from", from);
  const HttpRequestOut request{.target = target.text(), .headers = {known_level_header()}};
  auto reply = client_.send(request);
  // Each server cuts its log at another time.
  const GlobalOptions& options = agent_.context.options;
  for (const std::string& endpoint : options.endpoints) {
    if (!is_compacted(reply)) break;
    auto other = client_.ask(endpoint, request, {options.timeout, options.timeout});
    if (other && other->status == 200) reply = *std::move(other);
  }
  if (!reply && reply.error().code == ExitCode::kNotFound)
    reply.error().cause += "; the server is too old for a continuous backup";
  if (!reply) return std::unexpected(reply.error());
  const auto cluster_id = parse_cluster_id(reply->header("Anchor-Cluster-Id").value_or(""));
  const auto applied_index = number_header(*reply, "X-Applied-Index");
  const auto revision = number_header(*reply, "Anchor-Revision");
  if (!cluster_id || !applied_index || !revision) return std::unexpected(foreign_reply("log"));
  const auto entries = decode_records(*cluster_id, from, Bytes::copy_of(reply->body));
  if (!entries) return std::unexpected(Failure{.cause = entries.error().message});
  return Excerpt{.cluster_id = *cluster_id,
                 .applied_index = *applied_index,
                 .revision = *revision,
                 .layout = layout_at(number_header(*reply, "Anchor-Feature-Level").value_or(1)),
                 .asked_ms = checked_time(asked_ms, *reply),
                 .entry_count = entries->size(),
                 .records = std::move(reply->body),
                 .previous_mark = std::string(reply->header("Anchor-Previous-Entry").value_or("")),
                 .last_mark = entries->empty() ? "" : storage::mark_of(entries->back())};
}

std::expected<std::optional<Duration>, Failure> LogFollower::step(raft::ClusterId cluster_id,
                                                                  Progress& progress) {
  const std::uint64_t from = progress.next_index();
  auto excerpt = ask(from);
  const bool lost = !excerpt && excerpt.error().server_code == "compacted";
  if (lost) excerpt = position();
  if (!excerpt) return std::unexpected(excerpt.error());
  if (excerpt->cluster_id != cluster_id) return std::nullopt;
  if (!progress.is_continued_by(*excerpt)) {
    return std::unexpected(Failure{ExitCode::kLocalFile,
                                   "the cluster lacks writes that the backup has, up to entry " +
                                       std::to_string(from - 1) +
                                       ": was it started from old copies of its directories?",
                                   "keep this backup, and begin another one at a new URL"});
  }
  if (lost) {
    ++agent_.meters.gaps;
    agent_.log.warn("the backup has a gap, because the servers no longer have entry " +
                    std::to_string(from) + "; it continues with a new snapshot, after revision " +
                    std::to_string(excerpt->revision));
  }
  if (lost || from == 0) {
    progress.skip_to(*excerpt);
    return Duration();
  }
  progress.add(*excerpt);
  if (from + excerpt->entry_count <= excerpt->applied_index) return Duration();
  return std::min(excerpt->entry_count > 0 ? kBusyPause : kIdlePause, agent_.options.interval / 2);
}

std::expected<void, Failure> LogFollower::follow(raft::ClusterId cluster_id, Progress& progress,
                                                 const std::stop_token& stop) {
  failing_since_ = kNotFailing;
  for (bool last = false; !last;) {
    last = !progress.wait_for_room(stop);
    const auto began = BootClock::now();
    const auto pause = step(cluster_id, progress);
    if (pause && !*pause) break;
    if (pause) {
      failing_since_ = kNotFailing;
      agent_.log.succeeded(kReadingTask);
    } else if (pause.error().denied_permanently() || pause.error().code == ExitCode::kLocalFile) {
      return std::unexpected(pause.error());
    } else {
      if (failing_since_.load() == kNotFailing) failing_since_ = began;
      agent_.log.failed(kReadingTask, pause.error().cause);
    }
    pause_for(pause.value_or(kIdlePause).value_or(kIdlePause), stop);
  }
  return {};
}

bool LogFollower::has_failed_for(Duration time) const {
  return failing_since_.load() <= BootClock::now() - time;
}

}  // namespace anchor::cli::backup
