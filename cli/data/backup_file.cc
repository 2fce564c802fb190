#include "cli/data/backup_file.h"

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "cli/input.h"

namespace anchor::cli {
namespace {

std::expected<storage::Snapshot, Failure> read_snapshot(std::istream& from, const std::string& name,
                                                        std::uint64_t size_bytes,
                                                        ProgressBar& bar) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  storage::SnapshotReader reader;
  codec::FrameGatherer frames(storage::kSnapshotFrameBytes);
  std::uint64_t read_bytes = 0;
  std::uint64_t sound_bytes = 0;  // the total size of valid frames
  const auto damaged = [&](const std::string& reason) {
    return std::unexpected(
        Failure{ExitCode::kLocalFile,
                name + ": damaged, or not a snapshot, from byte " + std::to_string(sound_bytes) +
                    " on: " + reason,
                "use another backup, or make one with 'anchorctl snapshot save'"});
  };
  std::string piece(kPieceBytes, '\0');
  while (from) {
    from.read(piece.data(), std::ssize(piece));
    // A directory can be opened, but reading it fails.
    if (from.bad()) return std::unexpected(unreadable(name, errno));
    ByteView rest = as_bytes(std::string_view(piece).substr(0, std::size_t(from.gcount())));
    read_bytes += rest.size();
    while (!rest.empty()) {
      const auto frame = frames.take(rest);
      if (!frame) return damaged(frame.error().message);
      if (!*frame) break;
      if (const auto taken = reader.take((*frame)->view()); !taken) {
        return damaged(taken.error().message);
      }
      sound_bytes += (*frame)->size();
    }
    bar.draw_bytes("verify", read_bytes, size_bytes);
  }
  if (sound_bytes != read_bytes) return damaged("the data ends in the middle of a frame");
  auto snapshot = reader.finish();
  if (!snapshot) return damaged(snapshot.error().message);
  return *std::move(snapshot);
}

}  // namespace

std::expected<storage::Snapshot, Failure> load_snapshot(const std::string& path,
                                                        const Context& context) {
  const bool from_input = path == "-";
  std::ifstream file;
  std::uint64_t size_bytes = 0;
  if (!from_input) {
    file.open(path, std::ios::binary);
    if (!file) return std::unexpected(unreadable(path, errno));
    std::error_code unknown;  // for example, because it is a pipe
    const auto size = std::filesystem::file_size(path, unknown);
    if (!unknown) size_bytes = size;
  }
  ProgressBar bar(context);
  return from_input ? read_snapshot(context.console.in, "standard input", 0, bar)
                    : read_snapshot(file, path, size_bytes, bar);
}

}  // namespace anchor::cli
