#include "cli/snapshot/backup_file.h"

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "cli/command/input.h"
#include "cli/files/unpacked_input.h"
#include "cli/formats/import_sources.h"
#include "core/codec/frame.h"
#include "io/import/bolt.h"
#include "io/import/value_check.h"

namespace anchor::cli {
namespace {

constexpr const char* kAnotherBackupHint =
    "use another backup, or make one with 'anchorctl snapshot save'";

Failure foreign_database(const std::string& name, const std::string& more_advice = "") {
  return {ExitCode::kLocalFile,
          name + " is a database of etcd or another program, not a snapshot of anchor",
          "'anchorctl import' reads it" + more_advice};
}

// Returns the failure for a file that does not begin with a valid frame.
Failure not_a_snapshot(const std::string& name, std::string_view start) {
  const auto is = [&](const std::string& what, const char* hint = "") {
    return Failure{ExitCode::kLocalFile, name + " is " + what, hint};
  };
  if (start.empty()) return is("empty", "use another backup");
  if (const auto wrapping = describe_wrapping(start))
    return is(*wrapping, "anchorctl itself unpacks only gzip and zstd; '-' reads from a pipe");
  if (io::Bolt::recognises(start))
    return foreign_database(name, "; a database cannot be read from a pipe");
  if (!start.contains('\0'))
    return is(
        "text, not a snapshot",
        "'anchorctl import' reads exported keys; a failed download may hold an error message");
  return {ExitCode::kLocalFile, name + " does not begin like a snapshot of anchor",
          "if it is encrypted or packed, undo that first; otherwise use another backup"};
}

// Reads a file that anchor has written in etcd's format.
std::expected<storage::Snapshot, Failure> read_etcd_format(const std::string& path,
                                                           std::uint64_t size_bytes,
                                                           const Context& context) {
  io::KeySet keys({});
  keys.allow_compression();
  const Result<void> read = read_sources({{path}, "", {}}, context.console.in, keys);
  if (read && !keys.origin()) return std::unexpected(foreign_database(path));
  auto store = read ? keys.to_store(keys.origin()->settings) : std::unexpected(read.error());
  if (!store) return std::unexpected(Failure{ExitCode::kLocalFile, store.error().message});
  for (const std::string& note : keys.notes()) print_note(note, context);
  const storage::SnapshotMeta& meta = keys.origin()->meta;
  return storage::Snapshot{meta, *std::move(store), {meta.position, size_bytes}};
}

std::expected<storage::Snapshot, Failure> read_snapshot(UnpackedInput& input,
                                                        const std::string& name,
                                                        std::uint64_t size_bytes,
                                                        ProgressBar& bar) {
  const std::string start(input.peek());
  storage::SnapshotReader reader;
  codec::FrameGatherer frames(storage::kSnapshotFrameBytes);
  std::uint64_t read_bytes = 0;
  std::uint64_t sound_bytes = 0;  // the total size of valid frames
  const auto damaged = [&](const std::string& reason) {
    if (input.error())
      return std::unexpected(Failure{ExitCode::kLocalFile, name + ": " + input.error()->message});
    if (sound_bytes == 0 && !starts_with_frame(start))
      return std::unexpected(not_a_snapshot(name, start));
    return std::unexpected(Failure{ExitCode::kLocalFile,
                                   name + ": damaged, or not a snapshot, from byte " +
                                       std::to_string(sound_bytes) + " on: " + reason,
                                   kAnotherBackupHint});
  };
  for (std::string_view piece = input.take(); !piece.empty(); piece = input.take()) {
    ByteView rest = as_bytes(piece);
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
    bar.draw_bytes("verify", input.source_bytes(), size_bytes);
  }
  if (input.error() || sound_bytes != read_bytes)
    return damaged("the data ends in the middle of a frame");
  auto snapshot = reader.finish();
  if (!snapshot) return damaged(snapshot.error().message);
  if (const auto sound = io::check_values(snapshot->store); !sound) {
    return std::unexpected(
        Failure{ExitCode::kLocalFile, name + ": " + sound.error().message, kAnotherBackupHint});
  }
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
  UnpackedInput input(from_input ? context.console.in : file);
  if (size_bytes > 0 && io::Bolt::recognises(input.peek()))
    return read_etcd_format(path, size_bytes, context);
  ProgressBar bar(context);
  return read_snapshot(input, from_input ? "standard input" : path, size_bytes, bar);
}

}  // namespace anchor::cli
