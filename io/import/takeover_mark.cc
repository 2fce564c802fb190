#include "io/import/takeover_mark.h"

#include <string>
#include <system_error>

#include "io/import/etcd_log.h"
#include "io/storage/file.h"

namespace anchor::io {

bool has_takeover_mark(const std::filesystem::path& folder) {
  std::error_code unknown;
  return exists(folder / "wal" / kTakeoverMarkFile, unknown);
}

Result<std::optional<TakeoverMark>> read_takeover_mark(const std::filesystem::path& folder) {
  constexpr std::size_t kMostBytes = 1 << 20;
  if (!has_takeover_mark(folder)) return std::nullopt;
  const std::string path = folder / "wal" / kTakeoverMarkFile;
  const std::string file = TRY(read_small_file(path, kMostBytes));
  const auto data = data_of_foreign_log(file);
  const auto mark = data ? codec::decode_takeover_mark(Bytes::copy_of(as_bytes(*data)))
                         : std::unexpected(data.error());
  if (!mark) return failure(path + " is damaged: " + mark.error().message);
  return *mark;
}

Result<void> write_takeover_mark(const std::filesystem::path& folder,
                                 const std::optional<TakeoverMark>& mark) {
  const std::filesystem::path log = folder / "wal";
  if (mark) {
    const std::string file = foreign_etcd_log(codec::encode_takeover_mark(*mark).text());
    return replace_file(log, kTakeoverMarkFile, as_bytes(file));
  }
  std::error_code error;
  remove(log / kTakeoverMarkFile, error);
  if (!error) return sync_directory(log);
  return std::unexpected(system_error("cannot remove the mark in " + log.string(), error.value()));
}

Result<void> create_marked_folder(const std::filesystem::path& folder) {
  for (const char* name : {"wal", "snap"}) {
    std::error_code error;
    create_directories(folder / name, error);
    if (error)
      return std::unexpected(system_error("cannot create " + folder.string(), error.value()));
  }
  // The mark is the first file: after a crash, the folder has no other file without it.
  Result<void> done = sync_directory(folder.parent_path());
  if (done) done = sync_directory(folder);
  if (done) done = write_takeover_mark(folder, TakeoverMark());
  return done ? replace_file(folder / "snap", "db", {}) : done;
}

}  // namespace anchor::io
