#include "sim/world/snapshot_disk.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/random.h"

namespace anchor::sim {
namespace {

// Returns the value of the result. Virtual files do not fail here.
template <typename T>
T certain(Result<T> result) {
  ANCHOR_ASSERT(result.has_value(), result.error().message);
  return *std::move(result);
}

}  // namespace

SnapshotDisk SnapshotDisk::durable_copy() const {
  SnapshotDisk copy(cluster_id_);
  copy.files_ = files_.durable_copy();
  copy.newest_ = newest_;
  return copy;
}

void SnapshotDisk::begin_save(SnapshotSave request, std::uint64_t fails_after) {
  ANCHOR_ASSERT(!saving_);
  saving_position_ = request.position;
  operations_left_ = fails_after;
  saving_.emplace(
      files_,
      storage::SnapshotMeta{.cluster_id = cluster_id_,
                            .position = request.position,
                            .configuration_index = request.configuration.index,
                            .configuration = std::move(request.configuration.configuration)},
      std::move(request.store));
}

std::uint64_t SnapshotDisk::receive(const raft::InstallSnapshot& part) {
  if (!receiving_ || receiving_->file != part.file) {
    receiving_.reset();
    receiving_.emplace(part.file, storage::SnapshotReceive(files_, cluster_id_, part.file));
  }
  certain(receiving_->receive.write(part.offset, part.chunk.view()));
  return receiving_->receive.received_bytes();
}

std::vector<SnapshotDisk::Done> SnapshotDisk::step() {
  std::vector<Done> done;
  if (saving_ && operations_left_-- == 0) {
    saving_.reset();
    // The file may not exist yet, or may have its final name.
    static_cast<void>(files_.remove(storage::unfinished_snapshot_name(saving_position_)));
    done.emplace_back(NotSaved{});
  } else if (saving_) {
    if (const auto file = certain(saving_->step())) {
      saving_.reset();
      durable(file->position);
      done.emplace_back(SnapshotSaved{*file});
    }
  }
  if (!verifying()) return done;
  auto checked = certain(receiving_->receive.step());
  if (!checked) return done;
  const raft::SnapshotFile file = receiving_->file;
  receiving_.reset();
  if (auto* snapshot = std::get_if<storage::Snapshot>(&*checked)) {
    durable(file.position);
    done.emplace_back(SnapshotReceived{
        .file = file,
        .configuration = {snapshot->meta.configuration_index, snapshot->meta.configuration},
        .store = std::move(snapshot->store)});
  } else {
    done.emplace_back(Damaged{file});
  }
  return done;
}

std::optional<Bytes> SnapshotDisk::read(const raft::InstallSnapshot& part,
                                        std::uint64_t max_bytes) {
  auto piece = certain(storage::read_snapshot(files_, part.file.position, part.offset, max_bytes));
  ANCHOR_ASSERT(piece || lacks(part.file.position), "a snapshot that is being sent must be kept");
  return piece;
}

std::uint64_t SnapshotDisk::digest() {
  const auto found = certain(storage::recover_snapshots(files_, cluster_id_));
  return (found.newest ? found.newest->store : kv::Store()).digest();
}

void SnapshotDisk::prune(const std::vector<raft::LogPosition>& keep) {
  const Result<void> pruned = storage::prune_snapshots(files_, keep);
  ANCHOR_ASSERT(pruned.has_value());
}

void SnapshotDisk::rot(const Decay& decay) {
  const std::string name = storage::snapshot_name(newest_);
  const std::uint64_t bit = mix64(decay.place) % (8 * certain(files_.size_bytes(name)));
  if (decay.harm == Decay::Harm::kFlipped) return files_.flip_bit(name, bit);
  if (decay.harm == Decay::Harm::kCut) return files_.cut(name, bit / 8);
  ANCHOR_ASSERT(files_.remove(name) && files_.sync_directory());
}

void SnapshotDisk::vanish() {
  receiving_.reset();
  for (const std::string& name : certain(files_.list())) {
    if (const auto position = storage::parse_snapshot_name(name)) vanished_.insert(position->index);
  }
  files_ = {};
}

void SnapshotDisk::crash(bool power_lost, const VirtualFiles::Choose& choose) {
  saving_.reset();
  receiving_.reset();
  vanished_.clear();
  if (power_lost) files_.crash(choose);
}

void SnapshotDisk::durable(raft::LogPosition position) {
  vanished_.erase(position.index);
  if (position.index > newest_.index) newest_ = position;
}

}  // namespace anchor::sim
