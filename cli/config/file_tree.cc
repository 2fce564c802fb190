#include "cli/config/file_tree.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <functional>
#include <ranges>

#include "cli/process/descriptor.h"

namespace anchor::cli::config {
namespace {

// A path's last name, and the open folder that has it.
struct Place {
  Descriptor folder;
  std::string name;
};

// With a mode, creates missing folders. On failure, the descriptor is invalid, and errno is set.
Place place_of(const io::File& top, std::string_view path, std::optional<mode_t> mode = {}) {
  Descriptor folder(::fcntl(top.descriptor(), F_DUPFD_CLOEXEC, 0));
  for (std::size_t end = path.find('/'); end != std::string_view::npos && folder.number() >= 0;
       end = path.find('/')) {
    const std::string name(path.substr(0, end));
    path.remove_prefix(end + 1);
    if (mode && !make_folder(folder.number(), name.c_str(), *mode) && errno != EEXIST)
      return {Descriptor(-1), {}};
    folder = Descriptor(
        ::openat(folder.number(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  }
  return {std::move(folder), std::string(path)};
}

Descriptor open_at(const Place& place, int flags) {
  if (place.folder.number() < 0) return Descriptor(-1);
  return Descriptor(::openat(place.folder.number(), place.name.c_str(),
                             flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, io::kOwnerOnly));
}

// `group` is the one that a new file would get from its folder, if there is one.
bool has_content(const Place& place, std::string_view value, mode_t mode,
                 std::optional<gid_t> group) {
  const Descriptor file = open_at(place, O_RDONLY);
  struct stat found{};
  if (::fstat(file.number(), &found) != 0 || found.st_mode != (S_IFREG | mode) ||
      found.st_gid != group.value_or(found.st_gid) ||
      std::cmp_not_equal(found.st_size, value.size()))
    return false;
  std::string bytes(value.size(), '\0');
  return ::read(file.number(), bytes.data(), bytes.size()) == found.st_size && bytes == value;
}

// Returns false and sets errno if that fails.
bool create_file(const Place& place, std::string_view value, mode_t mode, bool syncs) {
  const Descriptor file = open_at(place, O_WRONLY | O_CREAT | O_EXCL);
  if (file.number() < 0) return false;
  while (!value.empty()) {
    const ssize_t written = ::write(file.number(), value.data(), value.size());
    if (written < 0) return false;
    value.remove_prefix(static_cast<std::size_t>(written));
  }
  return ::fchmod(file.number(), mode) == 0 && (!syncs || ::fsync(file.number()) == 0);
}

// Returns the tree's folder and those of its files, each after those in it.
template <typename Range>
std::set<std::string, std::greater<>> folders_of(const std::string& name, const Range& paths) {
  std::set<std::string, std::greater<>> folders{name};
  for (const std::string_view path : paths) {
    for (std::size_t at = path.find('/'); at != std::string_view::npos; at = path.find('/', at + 1))
      folders.insert(name + "/" + std::string(path.substr(0, at)));
  }
  return folders;
}

}  // namespace

mode_t folder_mode_of(mode_t file_mode) {
  const mode_t reads = file_mode & 0444;
  return 0700 | reads | reads >> 2;
}

// No other thread relies on the umask: they create no files.
bool make_folder(int parent, const char* name, mode_t mode) {
  const mode_t mask = ::umask(0);
  const bool is_made = ::mkdirat(parent, name, mode) == 0;
  ::umask(mask);
  return is_made;
}

std::unexpected<Error> failed_at(const char* action, const std::string& path) {
  const int reason = errno;
  return std::unexpected(io::system_error(std::string("cannot ") + action + " " + path, reason));
}

FileTree::Paths FileTree::unchanged_among(const Files& files, mode_t mode,
                                          std::optional<gid_t> group) const {
  Paths unchanged;
  for (const auto& [file, value] : files) {
    if (has_content(place_of(parent_, name_ + "/" + std::string(file)), value, mode, group))
      unchanged.insert(file);
  }
  return unchanged;
}

Result<void> FileTree::write(const Files& files, mode_t mode, const FileTree& earlier,
                             const Paths& unchanged) const {
  // One sync of the whole file system also waits for other programs, but is faster for many files.
  const auto folders = folders_of(name_, files | std::views::keys);
  const bool syncs_each = files.size() - unchanged.size() + folders.size() <= 1000;
  if (!make_folder(parent_.descriptor(), name_.c_str(), folder_mode_of(mode)))
    return failed_at("write in", parent_.path());
  for (const auto& [file, value] : files) {
    const std::string end = "/" + std::string(file);
    const Place place = place_of(parent_, name_ + end, folder_mode_of(mode));
    if (unchanged.contains(file) && place.folder.number() >= 0) {
      const Place old = place_of(earlier.parent_, earlier.name_ + end);
      // Some file systems have no hard links.
      if (::linkat(old.folder.number(), old.name.c_str(), place.folder.number(), place.name.c_str(),
                   0) == 0)
        continue;
    }
    if (!create_file(place, value, mode, syncs_each)) return failed_at("write", path() + end);
  }
  if (!syncs_each)
    return ::syncfs(parent_.descriptor()) == 0 ? Result<void>() : failed_at("sync", path());
  for (const std::string& folder : folders) {
    if (::fsync(place_of(parent_, folder + "/").folder.number()) != 0)
      return failed_at("sync", parent_.path() + "/" + folder);
  }
  return parent_.sync();
}

bool FileTree::remove(const std::vector<std::string>& paths) const {
  const auto remove_one = [this](const std::string& entry, int flags) {
    const Place place = place_of(parent_, entry);
    return (place.folder.number() >= 0 &&
            ::unlinkat(place.folder.number(), place.name.c_str(), flags) == 0) ||
           errno == ENOENT;
  };
  for (const std::string& file : paths) remove_one(std::string(name_).append("/").append(file), 0);
  bool is_gone = true;
  for (const std::string& folder : folders_of(name_, paths))
    is_gone = remove_one(folder, AT_REMOVEDIR);
  return is_gone;
}

}  // namespace anchor::cli::config
