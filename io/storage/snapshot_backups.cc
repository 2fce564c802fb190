#include "io/storage/snapshot_backups.h"

#include <utility>

namespace anchor::io {
namespace {

constexpr std::size_t kPieceBytes = 256 << 10;

using BackupPieces = std::function<Result<std::string>()>;
using BackupOutcome = std::optional<Result<SnapshotBackups::Opened>>;

BackupPieces pieces_of_file(std::shared_ptr<const File> file) {
  return [file = std::move(file), offset = std::uint64_t{0}]() mutable -> Result<std::string> {
    std::string bytes(kPieceBytes, '\0');
    const auto read = TRY(file->read_at(offset, std::as_writable_bytes(std::span(bytes))));
    offset += read;
    bytes.resize(read);
    return bytes;
  };
}

BackupPieces pieces_of_state(const storage::SnapshotMeta& meta, const kv::Store& store) {
  return
      [writer = std::make_shared<storage::SnapshotWriter>(meta, store)]() -> Result<std::string> {
        std::string bytes;
        while (bytes.size() < kPieceBytes) {
          const std::optional<Bytes> frame = writer->next();
          if (!frame) break;
          bytes += frame->text();
        }
        return bytes;
      };
}

// Reads a snapshot file to its end.
class FileVerification {
 public:
  FileVerification(const SnapshotFiles& files, raft::LogPosition position)
      : files_(files), position_(position) {}

  BackupOutcome step() {
    if (!verified_) return open();
    const std::string piece = TRY(verified_());
    if (piece.empty()) return finish();
    if (auto taken = scan_.take(as_bytes(piece)); !taken) return damaged(std::move(taken.error()));
    return std::nullopt;
  }

 private:
  BackupOutcome open() {
    auto found = TRY(files_.find(storage::snapshot_name(position_)));
    if (!found) return NoSuchSnapshot{};
    verified_ = sent_ = pieces_of_file(std::make_shared<const File>(*std::move(found)));
    return std::nullopt;
  }
  BackupOutcome finish() {
    auto summary = scan_.finish();
    if (!summary) return damaged(std::move(summary.error()));
    if (summary->file.position != position_) return damaged({"it belongs to another log position"});
    return std::make_shared<const Backup>(*summary, std::move(sent_));
  }
  BackupOutcome damaged(Error error) const {
    return storage::DamagedSnapshot{storage::snapshot_name(position_), std::move(error.message)};
  }

  const SnapshotFiles& files_;
  const raft::LogPosition position_;
  // Two passes over the same bytes: for the verification, and for the client.
  BackupPieces verified_;
  BackupPieces sent_;
  storage::SnapshotScan scan_;
};

// Checks a state in memory, and finds the size of its snapshot.
class StateVerification {
 public:
  StateVerification(storage::SnapshotMeta meta, kv::Store store)
      : meta_(std::move(meta)), store_(std::move(store)) {}

  BackupOutcome step() {
    if (!writer_) return begin();
    if (writer_->next()) return std::nullopt;
    const storage::SnapshotSummary summary{meta_.cluster_id, writer_->file(), store_.revision(),
                                           store_.tree().size(), store_.digest()};
    return std::make_shared<const Backup>(summary, pieces_of_state(meta_, store_));
  }

 private:
  BackupOutcome begin() {
    if (store_.digest() != store_.recomputed_digest())
      return failure("the data in memory is damaged");
    TRY(storage::check_level_for_snapshot(store_));
    writer_.emplace(meta_, store_);
    return std::nullopt;
  }

  const storage::SnapshotMeta meta_;
  const kv::Store store_;
  std::optional<storage::SnapshotWriter> writer_;
};

}  // namespace

struct SnapshotBackups::Preparation {
  Step step;
  std::function<void(Result<Opened>)> opened;
  Sender sender;
  BackupOutcome outcome{};
};

void SnapshotBackups::open(raft::LogPosition position, std::function<void(Result<Opened>)> opened,
                           const Sender& sender) {
  const auto file = std::make_shared<FileVerification>(files_, position);
  go_on(std::make_shared<Preparation>([file] { return file->step(); }, std::move(opened), sender));
}

void SnapshotBackups::open(const storage::SnapshotMeta& meta, const kv::Store& store,
                           std::function<void(Result<Opened>)> opened, const Sender& sender) {
  const auto state = std::make_shared<StateVerification>(meta, store);
  go_on(
      std::make_shared<Preparation>([state] { return state->step(); }, std::move(opened), sender));
}

void SnapshotBackups::go_on(const std::shared_ptr<Preparation>& preparation) {
  lane_.run(
      [this, preparation] {
        // Each job starts a thread, which takes about as long as a piece.
        constexpr Duration kJobTime = 2ms;
        const auto began = Rests::Clock::now();
        do {
          preparation->outcome = preparation->step();
        } while (!preparation->outcome && Rests::Clock::now() - began < kJobTime);
        rests_.rest_after(began, Rests::kLong);
      },
      [this, preparation] {
        if (!preparation->outcome) return go_on(preparation);
        preparation->opened(*std::move(preparation->outcome));
      },
      preparation->sender);
}

void SnapshotBackups::read(std::shared_ptr<const Backup> backup,
                           std::function<void(Result<std::string>)> done, const Sender& sender) {
  auto piece = std::make_shared<Result<std::string>>();
  lane_.run([backup = std::move(backup), piece] { *piece = backup->next_piece(); },
            [piece, done = std::move(done)] { done(std::move(*piece)); }, sender);
}

}  // namespace anchor::io
