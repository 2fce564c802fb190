#include "cli/object_store/directory_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <random>
#include <utility>

#include "core/base/text.h"
#include "io/storage/file.h"

namespace anchor::cli::backup {
namespace {

namespace fs = std::filesystem;

// An unfinished file has the name of its object, this mark and a random number.
constexpr std::string_view kPartMark = ".part-";

Result<void> create_folder(const fs::path& folder) {
  if (std::error_code missing; fs::is_directory(folder, missing)) return {};
  if (auto created = create_folder(folder.parent_path()); !created) return created;
  if (mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return std::unexpected(io::system_error("cannot create " + folder.string(), errno));
  return io::sync_directory(folder.parent_path());
}

class FileUpload final : public ObjectStore::Upload {
 public:
  FileUpload(fs::path path, io::File part) : path_(std::move(path)), part_(std::move(part)) {}
  ~FileUpload() override { unlink(part_.path().c_str()); }
  FileUpload(const FileUpload&) = delete;
  FileUpload& operator=(const FileUpload&) = delete;

  Result<void> append(std::string_view bytes) override {
    // A server on the same disk would wait for gigabytes that are synced together.
    constexpr std::uint64_t kUnsyncedBytes = 16 << 20;
    const std::uint64_t offset = std::exchange(size_bytes_, size_bytes_ + bytes.size());
    const Result<void> written = part_.write_at(offset, as_bytes(bytes));
    const auto passes = [&](std::uint64_t step) { return offset / step != size_bytes_ / step; };
    // The disk works while the next bytes are encoded. The sync reports any error.
    constexpr std::uint64_t kUnwrittenBytes = 1 << 20;
    if (passes(kUnwrittenBytes)) sync_file_range(part_.descriptor(), 0, 0, SYNC_FILE_RANGE_WRITE);
    return written && passes(kUnsyncedBytes) ? part_.sync() : written;
  }

  Result<void> finish() override {
    if (auto synced = part_.sync(); !synced) return synced;
    const char* part = part_.path().c_str();
    // NFS has only the second way to name a file without replacing another, and SMB the first.
    const bool named = renameat2(AT_FDCWD, part, AT_FDCWD, path_.c_str(), RENAME_NOREPLACE) == 0 ||
                       (errno == EINVAL && link(part, path_.c_str()) == 0);
    if (!named && errno != EEXIST)
      return std::unexpected(io::system_error("cannot create " + path_.string(), errno));
    return io::sync_directory(path_.parent_path());
  }

 private:
  const fs::path path_;
  const io::File part_;
  std::uint64_t size_bytes_ = 0;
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
    const auto file = io::File::open(location(name), O_RDONLY | O_NONBLOCK);
    if (!file) return std::unexpected(file.error());
    Buffer buffer(256 << 10);
    for (std::uint64_t offset = 0;;) {
      const auto size = file->read_at(offset, buffer.span());
      if (!size) return std::unexpected(size.error());
      if (*size == 0) return {};
      if (auto taken = take(as_text(buffer.span().first(*size))); !taken) return taken;
      offset += *size;
    }
  }

  Result<std::unique_ptr<Upload>> create(const std::string& name) override {
    std::error_code error;
    const fs::path path = fs::absolute(location(name), error);
    if (error) return std::unexpected(io::system_error(location(name), error.value()));
    if (auto created = create_folder(path.parent_path()); !created)
      return std::unexpected(created.error());
    auto part = io::File::open(
        path.string() + std::string(kPartMark) + std::to_string(std::random_device()()),
        O_WRONLY | O_CREAT | O_EXCL);
    if (!part) return std::unexpected(part.error());
    return std::make_unique<FileUpload>(path, *std::move(part));
  }

  Result<void> remove(const std::string& name) override {
    if (unlink(location(name).c_str()) == 0 || errno == ENOENT) return {};
    return std::unexpected(io::system_error("cannot remove " + location(name), errno));
  }

  Result<void> remove_unfinished(const std::string& folder,
                                 const std::function<bool(std::string_view)>& obsolete) override {
    const auto parts =
        list_if(folder, SIZE_MAX, [](std::string_view name) { return name.contains(kPartMark); });
    if (!parts) return std::unexpected(parts.error());
    for (const Listed& each : *parts) {
      if (!obsolete(each.name.substr(0, each.name.find(kPartMark)))) continue;
      if (auto removed = remove(folder + each.name); !removed) return removed;
    }
    return {};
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
        return std::unexpected(
            io::system_error("cannot list " + at->path().string(), gone.value()));
      }
    }
    if (!error || error == std::errc::no_such_file_or_directory) return all;
    return std::unexpected(io::system_error("cannot list " + location(folder), error.value()));
  }

  const fs::path root_;
};

}  // namespace

std::unique_ptr<ObjectStore> directory_store(std::string path) {
  return std::make_unique<DirectoryStore>(std::move(path));
}

}  // namespace anchor::cli::backup
