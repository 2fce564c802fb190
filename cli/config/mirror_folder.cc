#include "cli/config/mirror_folder.h"

#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <ranges>
#include <utility>

#include "cli/process/descriptor.h"
#include "core/base/text.h"

namespace anchor::cli::config {
namespace {

constexpr const char* kLink = "current";
constexpr const char* kNewLink = "current.new";  // in the store
constexpr const char* kStore = ".anchor-mirror";
constexpr const char* kListSuffix = ".files";

// Those who may read the files may enter the folders. Only the owner may change those.
mode_t folder_mode_of(mode_t file_mode) {
  const mode_t reads = file_mode & 0444;
  return 0700 | reads | reads >> 2;
}

std::unexpected<Error> failed_at(const char* action, const std::string& path) {
  const int reason = errno;
  return std::unexpected(io::system_error(std::string("cannot ") + action + " " + path, reason));
}

// Keeps the bit with which a folder passes its group on. Linux clears that bit at any chmod() by a
// user outside the group, so a folder that has the mode is left alone.
bool set_folder_mode(int parent, const char* name, mode_t mode) {
  struct stat found{};
  return ::fstatat(parent, name, &found, 0) == 0 &&
         ((found.st_mode & 0777) == mode ||
          ::fchmodat(parent, name, mode | (found.st_mode & S_ISGID), 0) == 0);
}

// Returns false and sets errno if there is no such folder afterwards. Ignores the umask, which no
// other thread relies on: they create no files.
bool make_folder(int parent, const char* name, mode_t mode) {
  const mode_t mask = ::umask(0);
  const bool exists = ::mkdirat(parent, name, mode) == 0 || errno == EEXIST;
  ::umask(mask);
  return exists;
}

// A path's last name, and the open folder that has it.
struct Place {
  Descriptor folder;
  std::string name;
};

// Follows no symbolic link, which could lead out of the mirror. With a mode, creates missing
// folders. On failure, the descriptor is invalid, and errno is set.
Place place_of(const io::File& top, std::string_view path, std::optional<mode_t> mode = {}) {
  Descriptor folder(::fcntl(top.descriptor(), F_DUPFD_CLOEXEC, 0));
  for (std::size_t end = path.find('/'); end != std::string_view::npos && folder.number() >= 0;
       end = path.find('/')) {
    const std::string name(path.substr(0, end));
    path.remove_prefix(end + 1);
    if (mode && !make_folder(folder.number(), name.c_str(), *mode)) return {Descriptor(-1), {}};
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

// Returns the generation and the folders of its files, each after those in it.
template <typename Paths>
std::set<std::string, std::greater<>> folders_of(const std::string& name, const Paths& paths) {
  std::set<std::string, std::greater<>> folders{name};
  for (const std::string_view path : paths) {
    for (std::size_t at = path.find('/'); at != std::string_view::npos; at = path.find('/', at + 1))
      folders.insert(name + "/" + std::string(path.substr(0, at)));
  }
  return folders;
}

// Returns the generation that the link leads to; nullopt if there is no link.
Result<std::optional<std::uint64_t>> linked_generation(const io::File& top) {
  std::string target(64, '\0');
  const ssize_t size = ::readlinkat(top.descriptor(), kLink, target.data(), target.size());
  if (size < 0 && errno == ENOENT) return std::nullopt;
  target.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  const std::string start = std::string(kStore) + "/";
  const auto number =
      target.starts_with(start) ? parse_number(target.substr(start.size())) : std::nullopt;
  if (number) return number;
  return failure(top.path() + "/" + kLink +
                 " was not made by 'anchorctl mirror'; move it away, or choose another folder");
}

}  // namespace

Result<MirrorFolder> MirrorFolder::open(const std::string& path, mode_t mode) {
  if (const auto expanded = io::check_no_tilde(path); !expanded)
    return std::unexpected(expanded.error());
  std::filesystem::path made;
  for (const std::filesystem::path& name : std::filesystem::path(path)) {
    made /= name;
    if (!make_folder(AT_FDCWD, made.c_str(), folder_mode_of(mode)))
      return failed_at("create", made);
  }
  auto top = io::File::open(path, O_RDONLY | O_DIRECTORY);
  if (!top) return std::unexpected(top.error());
  if (const auto linked = linked_generation(*top); !linked) return std::unexpected(linked.error());
  if (!make_folder(top->descriptor(), kStore, folder_mode_of(mode)))
    return failed_at("write in", path);
  auto store = io::File::open(path + "/" + kStore, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!store) return std::unexpected(store.error());
  if (::flock(store->descriptor(), LOCK_EX | LOCK_NB) != 0) {
    return errno == EWOULDBLOCK ? failure("another 'anchorctl mirror' writes to " + path)
                                : failed_at("lock", store->path());
  }
  if (!set_folder_mode(top->descriptor(), kStore, folder_mode_of(mode)))
    return failed_at("set the mode of", store->path());
  MirrorFolder folder(*std::move(top), *std::move(store), mode);
  if (const auto read = folder.find_generations(); !read) return std::unexpected(read.error());
  return folder;
}

Result<void> MirrorFolder::find_generations() {
  const auto linked = linked_generation(top_);
  if (!linked) return std::unexpected(linked.error());
  current_ = *linked;
  last_number_ = current_.value_or(0);
  std::error_code error;
  for (std::filesystem::directory_iterator at(store_.path(), error), end; !error && at != end;
       at.increment(error)) {
    const auto number = parse_number(at->path().stem().string());
    last_number_ = std::max(last_number_, number.value_or(0));
    if (number && number != current_ && at->path().extension() == kListSuffix)
      earlier_.insert(*number);
  }
  if (!error) return {};
  return std::unexpected(io::system_error("cannot list " + store_.path(), error.value()));
}

std::vector<std::string> MirrorFolder::listed_paths(std::uint64_t number) const {
  const auto list = store_.open_within(std::to_string(number) + kListSuffix, O_RDONLY | O_NOFOLLOW);
  const Bytes bytes = list ? list->read().value_or(Bytes()) : Bytes();
  std::vector<std::string> paths;
  for (const auto part : as_text(bytes.view()) | std::views::split('\0')) {
    std::string path(part.begin(), part.end());
    if (path_problem(path).empty()) paths.push_back(std::move(path));
  }
  return paths;
}

std::set<std::string_view> MirrorFolder::unchanged_among(const Files& files) const {
  std::set<std::string_view> unchanged;
  if (!current_) return unchanged;
  const std::string start = std::to_string(*current_) + "/";
  struct stat store{};
  const bool passes_group =
      ::fstat(store_.descriptor(), &store) == 0 && (store.st_mode & S_ISGID) != 0;
  const auto group = passes_group ? std::optional(store.st_gid) : std::nullopt;
  for (const auto& [path, value] : files) {
    if (has_content(place_of(store_, start + std::string(path)), value, mode_, group))
      unchanged.insert(path);
  }
  return unchanged;
}

Result<bool> MirrorFolder::publish(const Files& files) {
  if (io::FilePlace(store_).is_lost())
    return failure(store_.path() + " was moved or deleted", Error::Kind::kMissing);
  const auto linked = linked_generation(top_);
  if (!linked) return std::unexpected(linked.error());
  const std::set<std::string_view> unchanged = unchanged_among(files);
  if (current_ && *linked == current_ && unchanged.size() == files.size() &&
      listed_paths(*current_).size() == files.size())
    return false;
  const std::uint64_t number = ++last_number_;
  Result<void> done = write_generation(std::to_string(number), files, unchanged);
  if (done) done = link_to(std::to_string(number));
  if (!done) {
    remove_generation(number);
    return std::unexpected(done.error());
  }
  if (const auto replaced = std::exchange(current_, number)) {
    earlier_.insert(*replaced);
    ::utimensat(store_.descriptor(), (std::to_string(*replaced) + kListSuffix).c_str(), nullptr,
                AT_SYMLINK_NOFOLLOW);
  }
  // If this fails, a loss of power brings back the earlier files, which the next start replaces.
  static_cast<void>(top_.sync());
  return true;
}

Result<void> MirrorFolder::write_generation(const std::string& name, const Files& files,
                                            const std::set<std::string_view>& unchanged) const {
  // One sync of the whole file system also waits for other programs, but is faster for many files.
  const auto folders = folders_of(name, files | std::views::keys);
  const bool syncs_each = files.size() - unchanged.size() + folders.size() <= 1000;
  std::string list;
  for (const auto& [path, value] : files) list.append(path).push_back('\0');
  if (!create_file(place_of(store_, name + kListSuffix), list, io::kOwnerOnly, /*syncs=*/true) ||
      ::fsync(store_.descriptor()) != 0 ||
      !make_folder(store_.descriptor(), name.c_str(), folder_mode_of(mode_)))
    return failed_at("write in", store_.path());
  for (const auto& [path, value] : files) {
    const std::string end = "/" + std::string(path);
    const Place place = place_of(store_, name + end, folder_mode_of(mode_));
    if (current_ && unchanged.contains(path) && place.folder.number() >= 0) {
      const Place old = place_of(store_, std::to_string(*current_) + end);
      // Some file systems have no hard links.
      if (::linkat(old.folder.number(), old.name.c_str(), place.folder.number(), place.name.c_str(),
                   0) == 0)
        continue;
    }
    if (!create_file(place, value, mode_, syncs_each))
      return failed_at("write", store_.path() + "/" + name + end);
  }
  if (!syncs_each)
    return ::syncfs(store_.descriptor()) == 0 ? Result<void>() : failed_at("sync", store_.path());
  for (const std::string& folder : folders) {
    if (::fsync(place_of(store_, folder + "/").folder.number()) != 0)
      return failed_at("sync", store_.path() + "/" + folder);
  }
  return store_.sync();
}

Result<void> MirrorFolder::link_to(const std::string& name) const {
  ::unlinkat(store_.descriptor(), kNewLink, 0);
  const std::string target = std::string(kStore) + "/" + name;
  if (::symlinkat(target.c_str(), store_.descriptor(), kNewLink) == 0 &&
      ::renameat(store_.descriptor(), kNewLink, top_.descriptor(), kLink) == 0)
    return {};
  return failed_at("create the link", top_.path() + "/" + kLink);
}

bool MirrorFolder::remove_generation(std::uint64_t number) const {
  const std::string name = std::to_string(number);
  const auto remove = [this](const std::string& path, int flags) {
    const Place place = place_of(store_, path);
    return ::unlinkat(place.folder.number(), place.name.c_str(), flags) == 0 || errno == ENOENT;
  };
  const std::vector<std::string> paths = listed_paths(number);
  for (const std::string& path : paths) remove(std::string(name).append("/").append(path), 0);
  bool is_gone = true;
  for (const std::string& folder : folders_of(name, paths)) is_gone = remove(folder, AT_REMOVEDIR);
  remove(name + kListSuffix, 0);
  return is_gone;
}

std::vector<std::string> MirrorFolder::prune(Duration age) {
  constexpr std::size_t kEarlierMost = 16;
  // Someone may have turned the link back by hand.
  const auto linked = linked_generation(top_);
  std::vector<std::string> left;
  for (const std::uint64_t number : std::vector(earlier_.begin(), earlier_.end())) {
    const std::string path = store_.path() + "/" + std::to_string(number);
    std::error_code missing;
    const auto replaced = std::filesystem::last_write_time(path + kListSuffix, missing);
    // The clock may have been set back.
    const bool is_old =
        missing || std::chrono::abs(std::chrono::file_clock::now() - replaced) >= age;
    if ((!is_old && earlier_.size() <= kEarlierMost) || (linked && *linked == number)) continue;
    earlier_.erase(number);
    if (!remove_generation(number)) left.push_back(path);
  }
  return left;
}

std::string MirrorFolder::access_problem() const {
  struct stat top{};
  struct stat store{};
  if (::fstat(top_.descriptor(), &top) != 0 || ::fstat(store_.descriptor(), &store) != 0) return "";
  const mode_t enters = folder_mode_of(mode_) & (S_IXGRP | S_IXOTH);
  if (enters != 0 && (top.st_mode & (S_IXGRP | S_IXOTH)) == 0 && top.st_uid == ::geteuid()) {
    return "only its owner can enter " + top_.path() + "; run: chmod " +
           ((enters & S_IXOTH) != 0 ? "go+rx " : "g+rx ") + shell_word(top_.path());
  }
  const bool passes_group = (store.st_mode & S_ISGID) != 0 && store.st_gid == top.st_gid;
  if ((top.st_mode & S_ISGID) == 0 || (enters & S_IXGRP) == 0 || passes_group) return "";
  return "the files do not get the group of " + top_.path() + "; give " + store_.path() +
         " that group and g+s too";
}

}  // namespace anchor::cli::config
