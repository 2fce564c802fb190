#include "io/storage/start_guards.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "io/storage/data_directory.h"

namespace anchor::io {
namespace {

// Requires: `file` is in `directory`, or below it.
Result<void> write_with_folders(const std::filesystem::path& directory,
                                const std::filesystem::path& file, ByteView contents) {
  std::error_code error;
  create_directories(file.parent_path(), error);
  if (error)
    return std::unexpected(
        system_error("cannot create " + file.parent_path().string(), error.value()));
  for (auto folder = file.parent_path(); folder != directory; folder = folder.parent_path()) {
    TRY(sync_directory(folder.parent_path()));
  }
  return replace_file(file.parent_path(), file.filename().string(), contents);
}

}  // namespace

StartGuards::StartGuards(std::string directory) : directory_(std::move(directory)) {
  const std::filesystem::path path = directory_;
  for (const auto& file : {path / kForcedFile, path / kUnconfirmedCommitFile,
                           path / "member" / "wal" / kTakeoverMarkFile}) {
    if (const auto contents = read_file(file); contents && *contents)
      guards_.push_back({FilePlace(file), **contents});
  }
}

std::string StartGuards::missing_file() const {
  for (const Guard& guard : guards_) {
    if (guard.place.is_lost()) return guard.place.path();
  }
  return {};
}

Result<void> StartGuards::write_missing_files() const {
  const std::filesystem::path etcd_database = std::filesystem::path(directory_) / "member/snap/db";
  for (const auto& [place, contents] : guards_) {
    if (!place.is_lost()) continue;
    Result<void> done = write_with_folders(directory_, place.path(), contents.view());
    // Without this file, some deployers would add the member again.
    if (done && place.path().ends_with(kTakeoverMarkFile) && FilePlace(etcd_database).is_lost())
      done = write_with_folders(directory_, etcd_database, {});
    if (!done) return done;
  }
  return {};
}

bool StartGuards::release(std::string_view name) {
  return std::erase_if(guards_,
                       [&](const Guard& each) { return each.place.path().ends_with(name); }) > 0;
}

}  // namespace anchor::io
