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

HttpRequestOut log_request(std::uint64_t from, const std::stop_token& stop) {
  Target target("/backup/log");
  if (from > 0) target.add("from", from);
  return {.target = target.text(), .headers = {known_level_header()}, .stop = stop};
}

std::expected<Position, Failure> position_in(const std::expected<HttpReplyIn, Failure>& reply,
                                             std::uint64_t asked_ms) {
  if (!reply) return std::unexpected(reply.error());
  const auto cluster_id = parse_cluster_id(reply->header("Anchor-Cluster-Id").value_or(""));
  const auto applied_index = number_header(*reply, "X-Applied-Index");
  const auto revision = number_header(*reply, "Anchor-Revision");
  if (!cluster_id || !applied_index || !revision) return std::unexpected(foreign_reply("log"));
  const auto level = number_header(*reply, "Anchor-Feature-Level");
  if (!level || !reply->header("Anchor-Time"))
    return std::unexpected(Failure{.cause = "the server is older than version 0.5.0: upgrade it"});
  return Position{*cluster_id, *applied_index, *revision, layout_at(*level), asked_ms};
}

// A time from a clock that is ahead would make the backup seem complete, and old objects expired.
std::uint64_t LogFollower::checked_time(std::uint64_t asked_ms, const HttpReplyIn& reply) {
  constexpr const char* kTask = "comparing clocks";
  const std::time_t second =
      curl_getdate(std::string(reply.header("Date").value_or("")).c_str(), nullptr);
  if (second < 0) return asked_ms;
  const std::uint64_t server_ms = 1000 * static_cast<std::uint64_t>(second);
  const std::uint64_t now_ms = agent_.clock.now_ms();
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
  const GlobalOptions& options = agent_.context.options;
  // An answer has up to 4 MiB, and would never arrive over a thin link within a fixed time.
  const auto options_for = [&](const std::vector<std::string>& endpoints) {
    return ClientOptions{.endpoints = endpoints,
                         .security = options.security,
                         .timeout = options.timeout,
                         .stretches = options.default_timeout};
  };
  if (std::vector<std::string> usable = agent_.endpoints.get(); usable != endpoints_) {
    endpoints_ = std::move(usable);
    client_.emplace(options_for(endpoints_)).stay_with(cluster_id_);
  }
  const std::uint64_t asked_ms = agent_.clock.now_ms();
  const HttpRequestOut request = log_request(from);
  auto reply = client_->send(request);
  // Each server cuts its log at another time.
  for (const std::string& endpoint : endpoints_) {
    if (!is_compacted(reply)) break;
    Client client(options_for({endpoint}));
    client.stay_with(cluster_id_);
    if (auto other = client.send(request)) reply = std::move(other);
  }
  auto position = TRY(position_in(reply, asked_ms));
  if (position.cluster_id != cluster_id_)
    return std::unexpected(Failure{.cause = "another cluster has answered"});
  const auto entries = decode_records(cluster_id_, from, Bytes::copy_of(reply->body));
  if (!entries) return std::unexpected(Failure{.cause = entries.error().message});
  position.asked_ms = checked_time(asked_ms, *reply);
  Excerpt excerpt{position, entries->size(), std::move(reply->body),
                  std::string(reply->header("Anchor-Previous-Entry").value_or("")),
                  entries->empty() ? "" : storage::mark_of(entries->back())};
  excerpt.cluster_ms = 1000 * number_header(*reply, "Anchor-Time").value_or(0);
  return excerpt;
}

std::expected<Duration, Failure> LogFollower::step(Progress& progress) {
  const std::uint64_t from = progress.next_index();
  auto excerpt = ask(from);
  const bool lost = !excerpt && excerpt.error().server_code == "compacted";
  if (lost) excerpt = ask(0);
  if (!excerpt) return std::unexpected(excerpt.error());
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

std::expected<void, Failure> LogFollower::follow(Progress& progress, const std::stop_token& stop) {
  for (bool last = false; !last;) {
    last = !progress.wait_for_room(stop);
    const auto began = BootClock::now();
    const auto pause = step(progress);
    if (pause) {
      failing_since_ = kNotFailing;
      agent_.log.succeeded(kReadingTask);
    } else if (pause.error().code == ExitCode::kLocalFile) {
      return std::unexpected(pause.error());
    } else {
      if (failing_since_.load() == kNotFailing) failing_since_ = began;
      agent_.log.failed(kReadingTask, pause.error().cause);
    }
    pause_for(pause.value_or(kIdlePause), stop);
  }
  return {};
}

bool LogFollower::has_failed_for(Duration time) const {
  return failing_since_.load() <= BootClock::now() - time;
}

}  // namespace anchor::cli::backup
