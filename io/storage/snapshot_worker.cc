#include "io/storage/snapshot_worker.h"

#include <chrono>
#include <memory>
#include <utility>

#include "core/storage/snapshot_directory.h"

namespace anchor::io {

SnapshotWorker::SnapshotWorker(uv_loop_t* loop, const SnapshotFiles& files,
                               raft::ClusterId cluster_id, Handlers handlers)
    : cluster_id_(cluster_id),
      handlers_(std::move(handlers)),
      saving_files_(files.of_the_same_directory()),
      sending_files_(files.of_the_same_directory()),
      receiving_files_(files.of_the_same_directory()),
      saving_(loop),
      sending_(loop),
      receiving_(loop) {}

void SnapshotWorker::rest_after(std::chrono::steady_clock::time_point began) const {
  if (!hurries_.load(std::memory_order_relaxed)) rests_.rest_after(began, Rests::kShort);
}

template <typename Steps>
auto SnapshotWorker::carry_out(Steps& steps, bool saves) -> decltype(steps.step()) {
  // A sleep may take much longer than it should, so it must not follow each tiny step.
  constexpr Duration kLeastWork = 4ms;
  for (auto began = Rests::Clock::now(); !stop_;) {
    if (saves && abandons_save_) {
      return failure("the values that were written meanwhile do not fit into memory");
    }
    auto done = steps.step();
    if (!done || *done) return done;
    if (!saves || Rests::Clock::now() - began < kLeastWork) continue;
    rest_after(began);
    began = Rests::Clock::now();
  }
  return std::nullopt;
}

void SnapshotWorker::free(RemovedFile file) {
  while (!stop_ && !needs_space_ && !part_waits_) {
    const auto began = std::chrono::steady_clock::now();
    if (!file.step()) return;
    rest_after(began);
  }
}

void SnapshotWorker::scrub(kv::Store store) {
  if (saving_.idle()) check_digest(std::move(store));
}

void SnapshotWorker::check_digest(kv::Store store) {
  auto scrubbed = std::make_shared<kv::Store>(std::move(store));
  auto sound = std::make_shared<bool>(true);
  // The job destroys the copy of the state on its thread, as in save().
  saving_.run(
      [scrubbed, sound]() mutable {
        *sound = scrubbed->digest() == scrubbed->recomputed_digest();
        scrubbed.reset();
      },
      [this, sound] {
        if (*sound) return;
        stop_ = true;
        handlers_.state_damaged();
      });
}

void SnapshotWorker::save(SnapshotSave request) {
  abandons_save_ = false;
  check_digest(request.store);
  const raft::LogPosition position = request.position;
  const std::uint64_t bytes = request.store.snapshot_bytes();
  auto save = std::make_shared<storage::SnapshotSave>(
      saving_files_,
      storage::SnapshotMeta{.cluster_id = cluster_id_,
                            .position = position,
                            .configuration_index = request.configuration.index,
                            .configuration = std::move(request.configuration.configuration)},
      std::move(request.store));
  auto file = std::make_shared<Result<std::optional<raft::SnapshotFile>>>();
  auto fits = std::make_shared<bool>(true);
  // The job destroys the copy of the state on its thread, because that may take a while.
  saving_.run(
      [this, save, file, fits, position, bytes]() mutable {
        *fits = handlers_.fits(bytes);
        if (*fits) *file = carry_out(*save, true);
        save.reset();
        // The unfinished file may be what fills the disk.
        if (!*file) {
          static_cast<void>(saving_files_.remove(storage::unfinished_snapshot_name(position)));
        }
      },
      [this, file, fits] {
        if (!*fits) return handlers_.no_room();
        if (!*file) return handlers_.not_saved(file->error());
        if (**file) handlers_.saved(SnapshotSaved{***file});
      });
}

void SnapshotWorker::read(raft::SnapshotChunk chunk) {
  auto message = std::make_shared<raft::Message>(std::move(chunk.message));
  auto read = std::make_shared<Result<std::optional<Bytes>>>();
  sending_.run(
      [this, message, read, max_bytes = chunk.max_bytes] {
        const auto& part = std::get<raft::InstallSnapshot>(message->body);
        *read = storage::read_snapshot(sending_files_, part.file.position, part.offset, max_bytes);
      },
      [this, message, read] {
        if (!*read) return handlers_.failed(read->error());
        // The snapshot has vanished, or was pruned while this job waited.
        if (!**read) return;
        std::get<raft::InstallSnapshot>(message->body).chunk = ***read;
        handlers_.chunk_read(std::move(*message));
      });
}

void SnapshotWorker::receive(raft::InstallSnapshot request) {
  part_waits_ = true;
  auto part = std::make_shared<raft::InstallSnapshot>(std::move(request));
  auto taken = std::make_shared<Result<bool>>(false);
  receiving_.run(
      [this, part, taken] {
        if (!received_ || received_->file != part->file) {
          received_.reset();
          received_.emplace(part->file,
                            storage::SnapshotReceive(receiving_files_, cluster_id_, part->file));
        }
        handlers_.write(part->chunk.size(), [&] {
          *taken = received_->receive.write(part->offset, part->chunk.view());
        });
      },
      [this, part, taken] {
        if (!*taken) return not_received(taken->error());
        handlers_.written(
            SnapshotWritten{part->file, received_->receive.received_bytes(), part->offset});
        if (**taken && received_->receive.complete()) verify();
      });
}

void SnapshotWorker::drop_received() {
  receiving_.run(
      [this] {
        received_.reset();
        // The file seldom exists.
        static_cast<void>(receiving_files_.remove(storage::kReceivedPart));
      },
      [] {});
}

void SnapshotWorker::verify() {
  auto checked = std::make_shared<Result<std::optional<storage::CheckedSnapshot>>>();
  // By then the leader may have begun to send another snapshot.
  receiving_.run(
      [this, checked] {
        if (received_ && received_->receive.complete())
          *checked = carry_out(received_->receive, false);
      },
      [this, checked] {
        if (!*checked) return not_received(checked->error());
        if (**checked) received(*std::move(**checked));
      });
}

// The leader sends the snapshot again, into a new file.
void SnapshotWorker::not_received(const Error& error) {
  const raft::SnapshotFile file = received_->file;
  received_.reset();
  handlers_.failed(error);
  handlers_.written(SnapshotWritten{file, 0});
}

void SnapshotWorker::received(storage::CheckedSnapshot checked) {
  const raft::SnapshotFile file = received_->file;
  received_.reset();
  if (const auto* damaged = std::get_if<storage::DamagedSnapshot>(&checked)) {
    handlers_.damaged(*damaged);
    return handlers_.written(SnapshotWritten{file, 0});
  }
  auto& snapshot = std::get<storage::Snapshot>(checked);
  handlers_.received(SnapshotReceived{
      .file = file,
      .configuration = {snapshot.meta.configuration_index, snapshot.meta.configuration},
      .store = std::move(snapshot.store)});
}

void SnapshotWorker::keep(std::vector<raft::LogPosition> positions) {
  part_waits_ = false;
  auto pruned = std::make_shared<Result<void>>();
  receiving_.run(
      [this, positions = std::move(positions), pruned] {
        Result<std::vector<RemovedFile>> removed = receiving_files_.prune(positions);
        if (!removed) {
          *pruned = std::unexpected(removed.error());
          return;
        }
        for (RemovedFile& file : *removed) free(std::move(file));
      },
      [this, pruned] {
        if (!*pruned) handlers_.failed(pruned->error());
      });
}

void SnapshotWorker::free_later(std::vector<RemovedFile> files) {
  if (files.empty()) return;
  receiving_.run(
      [this, shared = std::make_shared<std::vector<RemovedFile>>(std::move(files))] {
        for (RemovedFile& file : *shared) free(std::move(file));
      },
      [] {});
}

void SnapshotWorker::close(std::function<void()> closed) {
  stop_ = true;
  saving_.stop([this, closed = std::move(closed)]() mutable {
    sending_.stop(
        [this, closed = std::move(closed)]() mutable { receiving_.stop(std::move(closed)); });
  });
}

}  // namespace anchor::io
