#include "io/storage/snapshot_backups.h"

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

namespace anchor::io {
namespace {

constexpr std::size_t kPieceBytes = 1 << 20;
// After each piece the thread rests this many times as long as the piece took, as for a save: the
// log and the clients need the disk and the processors.
constexpr int kRests = 3;

}  // namespace

struct SnapshotBackups::Verification {
  raft::LogPosition position;
  std::function<void(Result<Opened>)> opened;
  std::optional<File> file{};
  std::uint64_t offset = 0;
  storage::SnapshotScan scan{};
  std::optional<Result<Opened>> outcome{};

  Opened damaged(Error error) const {
    return storage::DamagedSnapshot{storage::snapshot_name(position), std::move(error.message)};
  }
  // Processes the next piece, on a thread.
  void step(const SnapshotFiles& files) {
    if (!file) {
      auto found = files.find(storage::snapshot_name(position));
      if (!found) {
        outcome = std::unexpected(found.error());
      } else if (!*found) {
        outcome = NoSuchSnapshot{};
      }
      if (outcome) return;
      file = *std::move(found);
    }
    Buffer piece(kPieceBytes);
    const Result<std::size_t> size = file->read_at(offset, piece.span());
    if (!size) {
      outcome = std::unexpected(size.error());
      return;
    }
    offset += *size;
    if (auto taken = scan.take(piece.span().first(*size)); !taken) {
      outcome = damaged(std::move(taken.error()));
    } else if (*size < kPieceBytes) {
      finish();
    }
  }
  void finish() {
    auto summary = scan.finish();
    if (!summary) {
      outcome = damaged(std::move(summary.error()));
    } else if (summary->file.position != position) {
      outcome = damaged({"it belongs to another log position"});
    } else {
      outcome = std::make_shared<const Backup>(*summary, *std::move(file));
    }
  }
};

void SnapshotBackups::open(raft::LogPosition position, std::function<void(Result<Opened>)> opened) {
  go_on(std::make_shared<Verification>(position, std::move(opened)));
}

void SnapshotBackups::go_on(const std::shared_ptr<Verification>& verification) {
  lane_.run(
      [this, verification] {
        const auto began = std::chrono::steady_clock::now();
        verification->step(files_);
        std::this_thread::sleep_for(kRests * (std::chrono::steady_clock::now() - began));
      },
      [this, verification] {
        if (!verification->outcome) return go_on(verification);
        verification->opened(*std::move(verification->outcome));
      });
}

void SnapshotBackups::read(std::shared_ptr<const Backup> backup, std::uint64_t offset,
                           std::size_t size, std::function<void(Result<std::string>)> done) {
  auto piece = std::make_shared<Result<std::string>>();
  lane_.run(
      [backup = std::move(backup), offset, size, piece] {
        std::string bytes(size, '\0');
        const auto read = backup->file.read_at(offset, std::as_writable_bytes(std::span(bytes)));
        if (!read) {
          *piece = std::unexpected(read.error());
          return;
        }
        bytes.resize(*read);
        *piece = std::move(bytes);
      },
      [piece, done = std::move(done)] { done(std::move(*piece)); });
}

}  // namespace anchor::io
