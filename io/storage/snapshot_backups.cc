#include "io/storage/snapshot_backups.h"

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

namespace anchor::io {
namespace {

constexpr std::size_t kPieceBytes = 256 << 10;
// After each piece the thread rests this many times as long as the piece took, as for a save: the
// log and the clients need the disk and the processors.
constexpr int kRests = 3;

using BackupPieces = std::function<Result<std::string>()>;

BackupPieces pieces_of_file(std::shared_ptr<const File> file) {
  return [file = std::move(file), offset = std::uint64_t{0}]() mutable -> Result<std::string> {
    std::string bytes(kPieceBytes, '\0');
    const auto read = file->read_at(offset, std::as_writable_bytes(std::span(bytes)));
    if (!read) return std::unexpected(read.error());
    offset += *read;
    bytes.resize(*read);
    return bytes;
  };
}

BackupPieces pieces_of_state(const storage::SnapshotMeta& meta, const kv::Store& store) {
  return
      [writer = std::make_shared<storage::SnapshotWriter>(meta, store)]() -> Result<std::string> {
        return std::string(writer->next().value_or(Bytes()).text());
      };
}

}  // namespace

struct SnapshotBackups::Verification {
  raft::LogPosition position;
  std::function<void(Result<Opened>)> opened;
  Sender sender;
  // Two passes over the same bytes: for the verification, and for the client.
  BackupPieces verified{};
  BackupPieces sent{};
  std::optional<kv::Store> unchecked_state{};
  storage::SnapshotScan scan{};
  std::optional<Result<Opened>> outcome{};

  Opened damaged(Error error) const {
    return storage::DamagedSnapshot{storage::snapshot_name(position), std::move(error.message)};
  }
  void open_file(const SnapshotFiles& files) {
    auto found = files.find(storage::snapshot_name(position));
    if (!found) {
      outcome = std::unexpected(found.error());
    } else if (!*found) {
      outcome = NoSuchSnapshot{};
    } else {
      verified = sent = pieces_of_file(std::make_shared<const File>(**std::move(found)));
    }
  }
  // Processes the next piece, on a thread.
  void step(const SnapshotFiles& files) {
    if (!verified) return open_file(files);
    if (const auto state = std::exchange(unchecked_state, std::nullopt)) {
      if (state->digest() != state->recomputed_digest())
        outcome = failure("the data in memory is damaged");
      return;
    }
    const Result<std::string> piece = verified();
    if (!piece) {
      outcome = std::unexpected(piece.error());
    } else if (piece->empty()) {
      finish();
    } else if (auto taken = scan.take(as_bytes(*piece)); !taken) {
      outcome = damaged(std::move(taken.error()));
    }
  }
  void finish() {
    auto summary = scan.finish();
    if (!summary) {
      outcome = damaged(std::move(summary.error()));
    } else if (summary->file.position != position) {
      outcome = damaged({"it belongs to another log position"});
    } else {
      outcome = std::make_shared<const Backup>(*summary, std::move(sent));
    }
  }
};

void SnapshotBackups::open(raft::LogPosition position, std::function<void(Result<Opened>)> opened,
                           const Sender& sender) {
  go_on(std::make_shared<Verification>(position, std::move(opened), sender));
}

void SnapshotBackups::open(const storage::SnapshotMeta& meta, const kv::Store& store,
                           std::function<void(Result<Opened>)> opened, const Sender& sender) {
  go_on(std::make_shared<Verification>(meta.position, std::move(opened), sender,
                                       pieces_of_state(meta, store), pieces_of_state(meta, store),
                                       store));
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
      },
      verification->sender);
}

void SnapshotBackups::read(std::shared_ptr<const Backup> backup,
                           std::function<void(Result<std::string>)> done, const Sender& sender) {
  auto piece = std::make_shared<Result<std::string>>();
  lane_.run([backup = std::move(backup), piece] { *piece = backup->next_piece(); },
            [piece, done = std::move(done)] { done(std::move(*piece)); }, sender);
}

}  // namespace anchor::io
