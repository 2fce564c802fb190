#include "server/node/node_snapshots.h"

#include <algorithm>
#include <utility>

#include "server/process/system.h"

namespace anchor::server {
namespace {

// Time until a snapshot that could not be saved is tried again.
constexpr Duration kPause = 5s;
// The same if the worker has found no room. has_room() may be true meanwhile, since it ignores
// running writes.
constexpr Duration kPauseForRoom = 500ms;

}  // namespace

NodeSnapshots::NodeSnapshots(uv_loop_t* loop, const io::SnapshotFiles& files,
                             const Options& options, const Replica& replica, Log& log,
                             Handlers handlers)
    : disk_reserve_bytes_(options.disk_reserve_bytes),
      replica_(replica),
      log_(log),
      handlers_(std::move(handlers)),
      files_(files.of_the_same_directory()),
      worker_(loop, files, replica.raft().state().cluster_id, worker_handlers()),
      scrub_timer_(loop, [this] { worker_.scrub(replica_.store()); }) {
  scrub_timer_.start(options.scrub_interval, options.scrub_interval);
}

void NodeSnapshots::carry_out(Output& output) {
  worker_.rests().set_writing(replica_.raft().state().writes.oldest_began().has_value());
  if (!output.replies.empty()) worker_.rests().note_answer();
  worker_.need_space(replica_.raft().state().shortage.of_disk());
  if (output.snapshot_save) {
    if (has_room()) {
      postponed_.reset();
      begun_ = {output.snapshot_save->store.snapshot_bytes(), output.snapshot_save->position};
      handlers_.begun();
      worker_.save(std::move(*output.snapshot_save));
    } else {
      wait_for_room(boottime_now());
    }
  }
  for (raft::SnapshotChunk& chunk : output.snapshot_chunks) worker_.read(std::move(chunk));
  for (raft::InstallSnapshot& part : output.snapshot_parts) worker_.receive(std::move(part));
  if (output.snapshots_kept) worker_.keep(std::move(*output.snapshots_kept));
}

void NodeSnapshots::wait_for_room(Instant at_least_until) {
  postponed_ = {
      .until = at_least_until, .failed = false, .reason = "not enough disk space for a snapshot"};
  log_.warn(postponed_->reason + "; will retry");
}

// The current state may be much smaller than the postponed one: that may be why there is room now.
void NodeSnapshots::retry_postponed() {
  if (!postponed_ || boottime_now() < postponed_->until) return;
  if (replica_.serves() && has_room()) handlers_.input(SnapshotRetry{});
}

io::SnapshotWorker::Handlers NodeSnapshots::worker_handlers() {
  const auto give = [this](auto input) { handlers_.input(std::move(input)); };
  return {.saved =
              [this, give](SnapshotSaved saved) {
                handlers_.saved();
                give(saved);
              },
          .not_saved =
              [this](const Error& error) {
                log_.warn("cannot save a snapshot; will retry: " + error.message);
                postponed_ = {
                    .until = boottime_now() + kPause, .failed = true, .reason = error.message};
              },
          .no_room = [this] { wait_for_room(boottime_now() + kPauseForRoom); },
          .written = give,
          .received = give,
          .chunk_read = [this](const raft::Message& message) { handlers_.send(message); },
          .damaged =
              [this](const storage::DamagedSnapshot& damaged) {
                log_.warn("received a damaged snapshot; fetching it again: " + damaged.reason);
              },
          .failed = handlers_.disk_failed,
          .state_damaged = handlers_.memory_damaged,
          .write = handlers_.write,
          // The latest check may have been for a much smaller state: replaying the log after a
          // start lets the state grow without any write.
          .fits = [this](std::uint64_t bytes) { return fits(bytes, handlers_.make_room()); }};
}

// The state may shrink while its snapshot is written, such as when a full disk drops the history.
io::NextSnapshot NodeSnapshots::next() const {
  const std::uint64_t bytes = replica_.store().snapshot_bytes();
  if (!writing()) return {.bytes = bytes};
  return {.bytes = std::max(bytes, begun_.bytes), .saving = begun_.saving};
}

bool NodeSnapshots::has_room() const {
  return fits(replica_.store().snapshot_bytes(), handlers_.disk_room());
}

bool NodeSnapshots::fits(std::uint64_t bytes, const io::DiskRoomFound& room) const {
  // After many deletes, a small snapshot is what frees disk space.
  const std::uint64_t rest = std::min(bytes, disk_reserve_bytes_ / 8);
  return !room.short_of_disk || room.free_bytes >= bytes + rest;
}

void NodeSnapshots::close(std::function<void()> closed) {
  scrub_timer_.stop();
  worker_.close(std::move(closed));
}

}  // namespace anchor::server
