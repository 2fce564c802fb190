#include "cli/agent/snapshot_keeper.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "cli/backup/backup_replay.h"
#include "cli/backup/typed_time.h"
#include "cli/http/client.h"
#include "cli/process/pause.h"
#include "cli/snapshot/backup_download.h"
#include "core/base/text.h"
#include "core/codec/frame.h"
#include "io/monitor/format.h"

namespace anchor::cli::backup {
namespace {

// Requires: the bytes begin with a valid header.
Layout layout_of_snapshot(ByteView beginning) {
  const auto frame = storage::decode_snapshot_frame(
      Bytes::copy_of(beginning.first(codec::stated_frame_bytes(beginning))));
  return layout_at(std::get<storage::SnapshotHeader>(frame->part).state.settings.feature_level);
}

// Passes a snapshot on while it arrives. Its name is known once its header has.
class SnapshotUpload {
 public:
  // `before`: what the cluster had reached before the snapshot was requested.
  SnapshotUpload(const AgentState& agent, raft::ClusterId cluster_id, Reached before)
      : agent_(agent), cluster_id_(cluster_id), before_(before) {}

  Result<void> append(std::string_view bytes) {
    object_.size_bytes += bytes.size();
    if (upload_) return upload_->append(bytes);
    beginning_ += bytes;
    if (auto scanned = scan_.take(as_bytes(bytes)); !scanned) return scanned;
    const storage::SnapshotSummary* header = scan_.header();
    if (header == nullptr) return {};
    if (header->cluster_id != cluster_id_) return failure("the server belongs to another cluster");
    object_ = {header->file.position.index.value(), header->revision.value(),
               agent_.later_clock_ms(), agent_.archive.suffix(), object_.size_bytes};
    // A server without a quorum may send older data.
    object_.complete_ms = object_.revision >= before_.revision ? before_.time_ms : 0;
    object_.layout = layout_of_snapshot(as_bytes(beginning_));
    auto upload = agent_.archive.create(path_of(cluster_id_, object_));
    if (!upload) return std::unexpected(upload.error());
    upload_ = *std::move(upload);
    return upload_->append(beginning_);
  }

  // The size in the result is that before compression. Requires: the whole snapshot was appended.
  Result<SnapshotObject> finish() {
    const Result<void> finished = upload_->finish();
    return finished ? Result<SnapshotObject>(object_) : std::unexpected(finished.error());
  }

 private:
  const AgentState& agent_;
  const raft::ClusterId cluster_id_;
  const Reached before_;
  storage::SnapshotScan scan_;
  std::string beginning_;
  SnapshotObject object_;
  std::unique_ptr<ObjectStore::Upload> upload_;
};

class SnapshotKeeper {
 public:
  SnapshotKeeper(AgentState& agent, raft::ClusterId cluster_id, Progress& progress,
                 const Claim& claim, std::stop_token stop)
      : agent_(agent),
        cluster_id_(cluster_id),
        progress_(progress),
        claim_(claim),
        stop_(std::move(stop)),
        options_(agent.context.options) {
    options_.quiet = true;
  }

  void run() {
    while (pause_for(std::min<Duration>(agent_.options.interval, 100ms), stop_)) {
      if (!claim_.holds()) continue;
      if (BootClock::now() >= next_snapshot_ && progress_.snapshot_is_due()) take_snapshot();
      if (BootClock::now() >= next_expiry_ && !stop_.stop_requested()) expire();
    }
  }

 private:
  // A snapshot costs a server much more than the log does. So a target that is slow or fails gets
  // them ever more rarely.
  void take_snapshot() {
    constexpr const char* kTask = "storing a snapshot";
    const auto began = BootClock::now();
    const auto snapshot = store_snapshot();
    const auto took = std::chrono::floor<Duration>(BootClock::now() - began);
    if (stop_.stop_requested() && !snapshot) return;
    if (snapshot) {
      back_off_ = Duration();
      progress_.stored(*snapshot);
      agent_.log.succeeded(kTask);
      agent_.log.note("stored a snapshot of revision " + std::to_string(snapshot->revision) + ", " +
                      monitor::amount(snapshot->size_bytes) + ", in " +
                      monitor::span_of_time(took));
      next_expiry_ = {};
    } else {
      back_off_ = std::min<Duration>(2 * back_off_ + agent_.options.interval, 600s);
      agent_.log.failed(kTask, snapshot.error().message);
      std::ranges::rotate(options_.endpoints, options_.endpoints.begin() + 1);
    }
    next_snapshot_ = BootClock::now() + std::max(back_off_, std::min<Duration>(3 * took, 600s));
  }

  Result<SnapshotObject> store_snapshot() {
    SnapshotUpload upload(agent_, cluster_id_, progress_.reached());
    Sink sink([&](std::string_view bytes) { return upload.append(bytes); });
    // Other threads use the real console.
    std::stringstream said;
    Console console{.in = said, .out = said, .error = said};
    Client client({.endpoints = options_.endpoints,
                   .security = options_.security,
                   .timeout = options_.timeout});
    const auto saved = download_backup(sink, {options_, console, client}, stop_);
    if (!said.view().empty()) agent_.log.warn(std::string(trimmed(said.view())));
    return saved ? upload.finish() : failure(saved.error().cause);
  }

  void expire() {
    constexpr const char* kTask = "removing expired objects";
    const Result<void> done = expire_objects();
    done ? agent_.log.succeeded(kTask) : agent_.log.failed(kTask, done.error().message);
    const Duration window = agent_.options.retention.window.value_or(Duration::max());
    next_expiry_ =
        BootClock::now() + std::min({window / 4, (done ? 600 : 20) * agent_.options.interval});
  }

  Result<void> expire_objects() {
    ObjectStore& store = *agent_.archive.store;
    const ClaimObject stored = progress_.claim();
    auto catalog = read_recent_catalog(store, cluster_id_);
    if (!catalog) return std::unexpected(catalog.error());
    const std::vector<Span> spans = catalog->spans();
    if (stored.snapshot > 0 && (spans.empty() || spans.back().last_index < stored.last))
      progress_.forget_snapshot();
    for (const std::string& missing : catalog->missing())
      agent_.log.warn(store.location(catalog->folder()) + ": " + missing);
    const auto is_sound = [&](const SnapshotObject& snapshot) {
      const auto scanned = scan_snapshot(agent_.archive, cluster_id_, snapshot);
      if (!scanned) agent_.log.failed("checking a snapshot", scanned.error().message);
      if (!scanned && snapshot.name() == catalog->snapshots.back().name())
        progress_.forget_snapshot();
      return scanned.has_value();
    };
    const auto may_remove = [&] { return claim_.holds() && !stop_.stop_requested(); };
    // This time was compared with a server's clock.
    const std::uint64_t now_ms = std::min(progress_.reached().time_ms, unix_now_ms());
    const std::vector<SnapshotObject> kept =
        choose_kept(*catalog, agent_.options.retention, now_ms, is_sound);
    if (!kept.empty() && progress_.allows_expiry_up_to(kept.back()) && may_remove()) {
      if (auto recorded = record_kept(store, *catalog, kept); !recorded) return recorded;
      catalog = read_recent_catalog(store, cluster_id_);
      if (!catalog) return std::unexpected(catalog.error());
      agent_.log.note("the log before revision " + std::to_string(kept.back().revision) +
                      " has expired");
    }
    return remove_expired(store, *catalog, may_remove);
  }

  AgentState& agent_;
  const raft::ClusterId cluster_id_;
  Progress& progress_;
  const Claim& claim_;
  const std::stop_token stop_;
  GlobalOptions options_;  // the first endpoint is asked first
  Duration back_off_{};
  BootClock::time_point next_snapshot_;
  BootClock::time_point next_expiry_;
};

}  // namespace

void keep_snapshots(AgentState& agent, raft::ClusterId cluster_id, Progress& progress,
                    const Claim& claim, const std::stop_token& stop) {
  SnapshotKeeper(agent, cluster_id, progress, claim, stop).run();
}

}  // namespace anchor::cli::backup
