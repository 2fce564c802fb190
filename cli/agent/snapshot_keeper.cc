#include "cli/agent/snapshot_keeper.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "cli/backup/typed_time.h"
#include "cli/http/client.h"
#include "cli/process/pause.h"
#include "cli/snapshot/backup_download.h"
#include "core/base/text.h"
#include "core/codec/frame.h"
#include "core/storage/snapshot_codec.h"
#include "io/text/human_text.h"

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
  // Construct it before the snapshot is requested.
  explicit SnapshotUpload(const Work& work)
      : agent_(work.agent),
        progress_(work.progress),
        cluster_id_(work.cluster_id),
        before_(progress_.reached()) {}

  Result<void> append(std::string_view bytes) {
    object_.size_bytes += bytes.size();
    if (upload_) return upload_->append(bytes);
    beginning_ += bytes;
    TRY(scan_.take(as_bytes(bytes)));
    const storage::SnapshotSummary* header = scan_.header();
    if (header == nullptr) return {};
    if (header->cluster_id != cluster_id_) return failure("the server belongs to another cluster");
    object_ = {header->file.position.index.value(), header->revision.value(), progress_.latest_ms(),
               agent_.archive.suffix(), object_.size_bytes};
    // A server without a quorum may send older data.
    object_.complete_ms = object_.revision >= before_.revision ? before_.time_ms : 0;
    object_.layout = layout_of_snapshot(as_bytes(beginning_));
    upload_ = TRY(agent_.archive.create(path_of(cluster_id_, object_), &stored_bytes_));
    return upload_->append(beginning_);
  }

  // The size in the result is that before compression. Requires: the whole snapshot was appended.
  Result<SnapshotObject> finish() {
    const Result<void> finished = upload_->finish();
    return finished ? Result<SnapshotObject>(object_) : std::unexpected(finished.error());
  }
  std::uint64_t stored_bytes() const { return stored_bytes_; }

 private:
  const AgentState& agent_;
  const Progress& progress_;
  const raft::ClusterId cluster_id_;
  const Reached before_;
  storage::SnapshotScan scan_;
  std::string beginning_;
  SnapshotObject object_;
  std::uint64_t stored_bytes_ = 0;
  std::unique_ptr<ObjectStore::Upload> upload_;
};

class SnapshotKeeper {
 public:
  SnapshotKeeper(const Work& work, std::stop_token stop)
      : work_(work), agent_(work.agent), stop_(std::move(stop)) {}

  void run() {
    while (pause_for(std::min<Duration>(agent_.options.interval, 100ms), stop_)) {
      upkeep_.record_jumps();
      if (BootClock::now() >= next_snapshot_ && work_.progress.snapshot_is_due() &&
          work_.claim.await_fresh(stop_) && !work_.reserve.is_in_use())
        take_snapshot();
      if (!stop_.stop_requested() && upkeep_.is_due()) upkeep_.run();
    }
    upkeep_.record_jumps();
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
      work_.progress.stored(*snapshot);
      agent_.log.succeeded(kTask);
      agent_.log.note("stored a snapshot of revision " + std::to_string(snapshot->revision) + ", " +
                      monitor::amount(snapshot->size_bytes) + ", in " +
                      monitor::span_of_time(took));
      if (!stop_.stop_requested()) upkeep_.run();
    } else {
      agent_.log.failed(kTask, snapshot.error().message);
      ++failures_;
    }
    // The upkeep may have found that the target lacks the snapshot.
    const bool counts = snapshot && work_.progress.claim().snapshot > 0;
    back_off_ =
        counts ? Duration() : std::min<Duration>(2 * back_off_ + agent_.options.interval, 600s);
    next_snapshot_ = BootClock::now() + std::max(back_off_, std::min<Duration>(3 * took, 600s));
  }

  Result<SnapshotObject> store_snapshot() {
    GlobalOptions options = agent_.context.options;
    options.quiet = true;
    options.endpoints = agent_.endpoints.get();
    const auto first = static_cast<std::ptrdiff_t>(failures_ % options.endpoints.size());
    std::ranges::rotate(options.endpoints, options.endpoints.begin() + first);
    SnapshotUpload upload(work_);
    Sink sink([&](std::string_view bytes) { return upload.append(bytes); });
    // Other threads use the real console.
    std::stringstream said;
    Console console{.in = said, .out = said, .error = said};
    // A timeout that suits the agent's polls must not keep large data from being saved.
    Client client({.endpoints = options.endpoints,
                   .security = options.security,
                   .timeout = options.timeout,
                   .stretches = true});
    client.stay_with(work_.cluster_id);
    // The object's name says how complete the snapshot is.
    Allowance stale = Allowance::stale();
    stale.is_given = true;
    const auto saved = download_backup(sink, stale, {options, console, client}, stop_);
    if (!said.view().empty()) agent_.log.warn(std::string(trimmed(said.view())));
    auto snapshot = saved ? upload.finish() : failure(saved.error().cause);
    if (snapshot) work_.written.add(*snapshot, upload.stored_bytes());
    return snapshot;
  }

  const Work work_;
  AgentState& agent_;
  const std::stop_token stop_;
  Upkeep upkeep_{work_, stop_};
  std::size_t failures_ = 0;  // each lets another endpoint be asked first
  Duration back_off_{};
  BootClock::time_point next_snapshot_;
};

}  // namespace

void keep_snapshots(const Work& work, const std::stop_token& stop) {
  SnapshotKeeper(work, stop).run();
}

}  // namespace anchor::cli::backup
