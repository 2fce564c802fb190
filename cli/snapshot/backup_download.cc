#include "cli/snapshot/backup_download.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "core/base/text.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

// A server waits this long for a quorum before it sends the data that it has.
constexpr Duration kWaitForQuorum = 4s;

// An endpoint whose data may lack acknowledged writes.
struct OldCopy {
  std::string endpoint;
  std::uint64_t applied_index = 0;
  std::optional<std::uint64_t> age_ms{};

  Failure lack() const {
    return {ExitCode::kNoLeader,
            endpoint +
                " could not confirm its data with a quorum, so its snapshot may lack acknowledged "
                "writes: " +
                (age_ms ? "those of the last " +
                              monitor::span_of_time(std::chrono::milliseconds(*age_ms) + 1s)
                        : "the server has had no leader since its start, so the age of its data is "
                          "unknown"),
            "nothing was saved; name more servers with --endpoints, or save to another file than "
            "your last backup"};
  }
};

class BackupDownload {
 public:
  BackupDownload(Sink& sink, const Allowance& stale, const Context& context, std::stop_token stop)
      : sink_(sink), stale_(stale), context_(context), stop_(std::move(stop)) {}

  std::expected<storage::SnapshotSummary, Failure> save() {
    std::vector<std::string> doubtful = context_.options.endpoints;
    // An election may be in progress.
    const auto end = std::chrono::steady_clock::now() + context_.options.timeout;
    do {
      for (const std::string& endpoint : std::exchange(doubtful, {})) {
        if (over_) break;
        if (!try_if_current(endpoint)) doubtful.push_back(endpoint);
      }
      if (!over_ && !doubtful.empty()) std::this_thread::sleep_for(100ms);
    } while (!over_ && !doubtful.empty() && std::chrono::steady_clock::now() < end);
    if (over_) return *result_;
    for (const OldCopy& copy : old_copies(doubtful)) {
      if (over_) break;
      if (auto accepted = stale_.accept(copy.lack(), context_); !accepted) {
        take(std::unexpected(accepted.error()));
        break;
      }
      take(save_from(copy.endpoint, kWaitForQuorum));
    }
    return *result_;
  }

 private:
  // After a linearizable read, the server has everything that was acknowledged before. Returns
  // false if the server runs, but cannot serve such a read.
  bool try_if_current(const std::string& endpoint) {
    const auto read = ask(endpoint, revision_target().text());
    // A server may wait for a leader for longer than the timeout.
    const bool doubtful = read ? read->status >= 500 || read->status == 429
                               : read.error().maybe_sent && ask(endpoint, "/livez");
    if (doubtful) return false;
    take(read ? save_from(endpoint)
              : std::unexpected(unreachable(endpoint + ": " + read.error().cause,
                                            read.error().tls_hint, read.error().unresolved)));
    return true;
  }

  // Returns the endpoints from the newest data to the oldest.
  std::vector<OldCopy> old_copies(const std::vector<std::string>& endpoints) const {
    const std::string read = revision_target().add("consistency", "stale").text();
    std::vector<OldCopy> copies;
    for (const std::string& endpoint : endpoints) {
      const HttpReplyIn reply = ask(endpoint, read).value_or(HttpReplyIn());
      const auto age_ms = number_header(reply, "Anchor-Age-Ms");
      copies.push_back({endpoint, number_header(reply, "X-Applied-Index").value_or(0),
                        age_ms ? std::optional(*age_ms) : std::nullopt});
    }
    std::ranges::stable_sort(copies, std::greater(), &OldCopy::applied_index);
    return copies;
  }

  std::expected<HttpReplyIn, NoReply> ask(const std::string& endpoint, std::string target) const {
    const Duration timeout = context_.options.timeout;
    return context_.client.ask(endpoint, {.target = std::move(target), .stop = stop_},
                               {timeout, timeout});
  }

  void take(std::expected<storage::SnapshotSummary, Failure> next) {
    if (result_) print_note(result_->error().cause, context_);
    // Another server would not help against a local error or a denial.
    over_ = next || stop_.stop_requested() || next.error().code == ExitCode::kLocalFile ||
            next.error().code == ExitCode::kDenied || !sink_.restart();
    result_ = std::move(next);
  }

  std::expected<storage::SnapshotSummary, Failure> save_from(const std::string& endpoint,
                                                             Duration wait = {});

  Sink& sink_;
  const Allowance& stale_;
  const Context& context_;
  const std::stop_token stop_;
  std::optional<std::expected<storage::SnapshotSummary, Failure>> result_;
  bool over_ = false;
};

std::expected<storage::SnapshotSummary, Failure> BackupDownload::save_from(
    const std::string& endpoint, Duration wait) {
  ProgressBar bar(context_);
  storage::SnapshotScan scan;
  std::optional<Failure> failed;
  std::uint64_t done_bytes = 0;
  std::uint64_t all_bytes = 0;
  const auto unsound = [&](const std::string& reason) {
    return Failure{ExitCode::kFailed,
                   endpoint + ": after " + grouped(done_bytes) + " bytes of a snapshot: " + reason,
                   "nothing was saved; try again, or ask another server"};
  };
  const HttpRequestOut request{
      .target = "/backup",
      .headers = {"Accept: application/octet-stream, application/json", known_level_header()},
      .take_body =
          [&](std::string_view bytes) {
            const auto sound = scan.take(as_bytes(bytes));
            const auto written = sink_.append(bytes);
            if (!sound) failed = unsound(sound.error().message);
            if (!written) failed = unwritable(written.error());
            done_bytes += bytes.size();
            bar.draw_bytes("save", done_bytes, all_bytes);
            return !failed;
          },
      .expect_bytes = [&](std::uint64_t bytes) { all_bytes = bytes; },
      .stop = stop_};
  // Before a server sends a snapshot, it reads the whole snapshot.
  HttpTimeouts timeouts = context_.client.for_long_work(endpoint, stop_);
  timeouts.whole += wait;
  const auto reply =
      reply_or_failure(judge(endpoint, request, context_.client.ask(endpoint, request, timeouts)));
  if (failed) return std::unexpected(*failed);
  if (!reply) return std::unexpected(reply.error());
  const auto summary = scan.finish();
  if (!summary) return std::unexpected(unsound(summary.error().message));
  if (const auto finished = sink_.finish(); !finished) {
    return std::unexpected(unwritable(finished.error()));
  }
  return *summary;
}

}  // namespace

std::expected<storage::SnapshotSummary, Failure> download_backup(Sink& sink, const Allowance& stale,
                                                                 const Context& context,
                                                                 const std::stop_token& stop) {
  return BackupDownload(sink, stale, context, stop).save();
}

}  // namespace anchor::cli
