#include "cli/object_store/directory_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "core/base/bytes.h"
#include "io/storage/file.h"

namespace anchor::cli::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kPartMark = io::StagedFile::kPartMark;

Error::Kind store_kind_of(int error_number) {
  switch (error_number) {
    case EACCES:
    case EPERM:
    case EROFS:
      return Error::Kind::kDenied;
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
    case EISDIR:
    case ESPIPE:
    case EINVAL:
    case ENAMETOOLONG:
      return Error::Kind::kOther;
    default:
      return Error::Kind::kUnreachable;
  }
}

// Gives the error of a file the kind that it has in a store.
std::unexpected<Error> store_failure(Error error) {
  error.kind = store_kind_of(error.error_number);
  return std::unexpected(std::move(error));
}

std::unexpected<Error> file_failure(const char* action, const fs::path& path,
                                    int error_number = errno) {
  return store_failure(
      io::system_error(std::string("cannot ") + action + " " + path.string(), error_number));
}

// A bad sector or checksum concerns only this file, unless its folder has failed too.
std::unexpected<Error> read_failure(const Error& error, const fs::path& path) {
  const int number = error.error_number;
  std::error_code of_folder;
  const fs::directory_iterator folder(path.parent_path(), of_folder);
  if (!of_folder && (number == EIO || number == EBADMSG || number == EUCLEAN))
    return failure(error.message);
  return store_failure(error);
}

Result<void> sync_folder(const fs::path& folder) {
  const Result<void> synced = io::sync_directory(folder);
  if (synced || io::file_system_lacks_call(synced.error().error_number)) return {};
  return file_failure("sync", folder, synced.error().error_number);
}

Result<void> create_folder(const fs::path& folder) {
  if (std::error_code missing; fs::is_directory(folder, missing)) return {};
  TRY(create_folder(folder.parent_path()));
  if (mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST) return file_failure("create", folder);
  return sync_folder(folder.parent_path());
}

class FileUpload final : public ObjectStore::Upload {
 public:
  explicit FileUpload(io::StagedFile part) : part_(std::move(part)) {}

  Result<void> append(std::string_view bytes) override {
    // A server on the same disk would wait for gigabytes that are synced together.
    constexpr std::uint64_t kUnsyncedBytes = 16 << 20;
    const std::uint64_t offset = part_.size_bytes();
    if (auto written = part_.append(as_bytes(bytes)); !written)
      return store_failure(written.error());
    const auto passes = [&](std::uint64_t step) {
      return offset / step != part_.size_bytes() / step;
    };
    // The disk works while the next bytes are encoded. The sync reports any error.
    constexpr std::uint64_t kUnwrittenBytes = 1 << 20;
    if (passes(kUnwrittenBytes))
      sync_file_range(part_.file().descriptor(), 0, 0, SYNC_FILE_RANGE_WRITE);
    return passes(kUnsyncedBytes) ? sync() : Result<void>();
  }

  Result<void> finish() override {
    TRY(sync());
    if (auto closed = part_.file().close(); !closed) return store_failure(closed.error());
    const Result<void> placed = part_.place_if_absent();
    if (!placed && placed.error().error_number != EEXIST) return store_failure(placed.error());
    return sync_folder(fs::path(part_.path()).parent_path());
  }

 private:
  Result<void> sync() {
    if (auto synced = part_.file().sync(); !synced) return store_failure(synced.error());
    return {};
  }

  io::StagedFile part_;
};

class DirectoryStore final : public ObjectStore {
 public:
  explicit DirectoryStore(std::string path) : root_(std::move(path)) {}

  Result<std::vector<Listed>> list(const std::string& folder, const NameRange& range) override {
    return list_if(folder, range.most, [&](std::string_view name) {
      return range.contains(name) && !name.contains(kPartMark);
    });
  }

  Result<void> read(const std::string& name, const TakeBytes& take) override {
    const fs::path path = location(name);
    const auto file = io::File::open(path, O_RDONLY | O_NONBLOCK);
    if (!file && file.error().error_number == ENOENT) return std::unexpected(file.error());
    if (!file) return read_failure(file.error(), path);
    Buffer buffer(256 << 10);
    for (std::uint64_t offset = 0;; offset += buffer.size()) {
      const Result<std::size_t> size = file->read_at(offset, buffer.span());
      if (!size) return read_failure(size.error(), path);
      if (*size == 0) return {};
      auto taken = take(as_text(buffer.span().first(*size)));
      if (!taken || *size < buffer.size()) return taken;
    }
  }

  Result<std::unique_ptr<Upload>> create(const std::string& name) override {
    std::error_code error;
    const fs::path path = fs::absolute(location(name), error);
    if (error) return file_failure("create", location(name), error.value());
    TRY(create_folder(path.parent_path()));
    auto part = io::StagedFile::create(path, io::StagedFile::part_path(path));
    if (!part) return store_failure(part.error());
    return std::make_unique<FileUpload>(*std::move(part));
  }

  Result<void> remove(const std::string& name) override {
    const fs::path path = location(name);
    if (unlink(path.c_str()) == 0 || errno == ENOENT) return {};
    return file_failure("remove", path);
  }

  Result<void> remove_unfinished(const std::string& folder,
                                 const std::function<bool(std::string_view)>& obsolete) override {
    const auto parts = TRY(
        list_if(folder, SIZE_MAX, [](std::string_view name) { return name.contains(kPartMark); }));
    for (const Listed& each : parts) {
      if (!obsolete(each.name.substr(0, each.name.find(kPartMark)))) continue;
      TRY(remove(folder + each.name));
    }
    return {};
  }

  std::string title() const override {
    std::error_code unknown;
    const fs::path path = fs::absolute(root_, unknown).lexically_normal();
    return path.has_filename() ? path : path.parent_path();
  }

  std::string location(const std::string& name) const override {
    return name.empty() ? root_.string() : (root_ / name).string();
  }

 private:
  Result<std::vector<Listed>> list_if(const std::string& folder, std::size_t most,
                                      const std::function<bool(std::string_view)>& wanted) const {
    std::vector<Listed> all;
    std::error_code error;
    for (fs::directory_iterator at(root_ / folder, error), end;
         !error && at != end && all.size() < most; at.increment(error)) {
      std::error_code gone;
      const std::string name = at->path().filename();
      if (!wanted(name)) continue;
      if (at->is_directory(gone)) {
        all.push_back({name + "/"});
      } else if (const std::uint64_t size_bytes = at->file_size(gone); !gone) {
        all.push_back({name, size_bytes});
      } else if (gone != std::errc::no_such_file_or_directory) {
        // An object that is left out could be taken for expired.
        return file_failure("list", at->path(), gone.value());
      }
    }
    if (!error || error == std::errc::no_such_file_or_directory) return all;
    return file_failure("list", location(folder), error.value());
  }

  const fs::path root_;
};

}  // namespace

std::unique_ptr<ObjectStore> directory_store(std::string path) {
  return std::make_unique<DirectoryStore>(std::move(path));
}

}  // namespace anchor::cli::backup
