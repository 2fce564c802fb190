#include "cli/config/mirror_folder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <filesystem>
#include <ranges>
#include <utility>

#include "cli/config/file_tree.h"
#include "core/base/text.h"

namespace anchor::cli::config {
namespace {

constexpr const char* kLink = "current";
constexpr const char* kDataLink = "..data";
constexpr const char* kNewLink = "current.new";  // in the store
constexpr const char* kStore = ".anchor-mirror";
constexpr const char* kListSuffix = ".files";

std::string list_name(std::uint64_t number) {
  return std::to_string(number) + kListSuffix;
}
std::string live_name(std::uint64_t number) {
  return ".." + std::to_string(number);
}
std::string staged_name(std::uint64_t number) {
  return std::to_string(number) + ".live";
}
std::string data_path(const std::string& name) {
  return std::string(kDataLink) + "/" + name;
}

std::optional<std::uint64_t> number_after(std::string_view start, std::string_view text) {
  return text.starts_with(start) ? parse_number(text.substr(start.size())) : std::nullopt;
}

std::unexpected<Error> not_made_by_mirror(const std::string& path) {
  return failure(path +
                 " was not made by 'anchorctl mirror'; move it away, or choose another folder");
}

std::vector<std::string> names_in(const io::File& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder.path(), error), end; !error && at != end;
       at.increment(error))
    names.push_back(at->path().filename());
  return names;
}

bool has_entry(const io::File& folder, const std::string& path) {
  struct stat found{};
  return ::fstatat(folder.descriptor(), path.c_str(), &found, AT_SYMLINK_NOFOLLOW) == 0 ||
         errno != ENOENT;
}

// Returns nullopt if nothing has this name, and an empty text if that is not a link.
std::optional<std::string> target_of(const io::File& folder, const std::string& name) {
  std::string target(PATH_MAX, '\0');
  const ssize_t size =
      ::readlinkat(folder.descriptor(), name.c_str(), target.data(), target.size());
  if (size < 0 && errno == ENOENT) return std::nullopt;
  target.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return target;
}

// Returns the number that follows `start` in the link's target; zero if there is no link.
Result<std::uint64_t> linked_number(const io::File& folder, const std::string& link,
                                    const std::string& start) {
  const auto target = target_of(folder, link);
  if (!target) return 0;
  if (const auto number = number_after(start, *target)) return *number;
  return not_made_by_mirror(folder.path() + "/" + link);
}

Result<std::uint64_t> current_generation(const io::File& top) {
  return linked_number(top, kLink, std::string(kStore) + "/");
}

// Returns the generations that have a list.
std::set<std::uint64_t> generations_in(const io::File& store) {
  std::set<std::uint64_t> numbers;
  for (const std::filesystem::path name : names_in(store)) {
    const auto number = parse_number(name.stem().string());
    if (number && name.extension() == kListSuffix) numbers.insert(*number);
  }
  return numbers;
}

// An empty folder is welcome: a container that mounts it may have started first.
Result<io::File> open_live(const std::string& path) {
  auto live = io::File::open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!live)
    return live.error().error_number == ENOTDIR ? not_made_by_mirror(path)
                                                : std::unexpected(live.error());
  const auto is_own = [&](const std::string& name) {
    return number_after("..", name) || target_of(*live, name) == data_path(name);
  };
  // In this order, because another mirror may create its first link meanwhile.
  if (std::ranges::all_of(names_in(*live), is_own) || has_entry(*live, kDataLink)) return live;
  return not_made_by_mirror(path);
}

// Keeps the bit with which a folder passes its group on. Linux clears that bit at any chmod() by a
// user outside the group, so a folder that has the mode is left alone.
Result<void> set_folder_mode(const io::File& folder, mode_t mode) {
  struct stat found{};
  if (::fstat(folder.descriptor(), &found) == 0 &&
      ((found.st_mode & 0777) == mode ||
       ::fchmod(folder.descriptor(), mode | (found.st_mode & S_ISGID)) == 0))
    return {};
  return failed_at("set the mode of", folder.path());
}

// Returns the group that new files get from the folder, if they get one.
std::optional<gid_t> passed_group(const io::File& folder) {
  struct stat found{};
  if (::fstat(folder.descriptor(), &found) != 0 || (found.st_mode & S_ISGID) == 0)
    return std::nullopt;
  return found.st_gid;
}

// Deletes the last folder first, and stops at one that is not empty.
void remove_empty_folders(const std::vector<std::string>& paths) {
  for (const std::string& path : paths | std::views::reverse) {
    if (::rmdir(path.c_str()) != 0) return;
  }
}

}  // namespace

std::uint64_t MirrorFolder::turns_in(const std::string& path) {
  return MirrorLock::turns_in(path + "/" + kStore);
}

Result<MirrorFolder> MirrorFolder::open(const std::string& path, const MirrorUse& use) {
  TRY(io::check_no_tilde(path));
  std::vector<std::string> made;
  auto folder = create(path, use, made);
  if (!folder) remove_empty_folders(made);
  if (folder) folder->made_ = std::move(made);
  return folder;
}

Result<MirrorFolder> MirrorFolder::create(const std::string& path, const MirrorUse& use,
                                          std::vector<std::string>& made) {
  const auto provide = [&](const std::string& folder) {
    if (!make_folder(AT_FDCWD, folder.c_str(), folder_mode_of(use.mode.value_or(io::kOwnerOnly))))
      return errno == EEXIST;
    made.push_back(folder);
    return true;
  };
  std::filesystem::path above;
  for (const std::filesystem::path& name : std::filesystem::path(path)) {
    above /= name;
    if (!provide(above)) return failed_at("create", above);
  }
  auto top = TRY(io::File::open(path, O_RDONLY | O_DIRECTORY));
  TRY(current_generation(top));
  if (!provide(path + "/" + kLive)) return failed_at("write in", path);
  auto live = TRY(open_live(path + "/" + kLive));
  if (!provide(path + "/" + kStore)) return failed_at("write in", path);
  auto store = TRY(io::File::open(path + "/" + kStore, O_RDONLY | O_DIRECTORY | O_NOFOLLOW));
  // A mirror of version 0.5.0 takes no turns, but locks the whole store.
  if (!store.lock_for_reading())
    return failure("another 'anchorctl mirror' writes to " + path + "; stop it first");
  auto lock = TRY(MirrorLock::open(store.path(), use));
  return MirrorFolder(std::move(top), std::move(store), std::move(live), std::move(lock));
}

void MirrorFolder::remove_if_unused() const {
  if (made_.empty()) return;
  const auto turn = lock_.take_turn();
  if (!turn || lock_.has_running_mirror()) return;
  if (generations_in(store_).empty()) lock_.remove();
  remove_empty_folders(made_);
}

Result<void> MirrorFolder::check_place() const {
  for (const io::File* folder : {&store_, &live_}) {
    if (io::FilePlace(*folder).is_lost())
      return failure(folder->path() + " was moved or deleted", Error::Kind::kMissing);
  }
  return {};
}

Result<MirrorFolder::Linked> MirrorFolder::linked() const {
  const auto current = TRY(current_generation(top_));
  const auto live = TRY(linked_number(live_, kDataLink, ".."));
  return Linked{current, live};
}

bool MirrorFolder::has_files() const {
  return current_generation(top_).value_or(0) != 0;
}

std::set<std::uint64_t> MirrorFolder::earlier() const {
  const Linked now = linked().value_or(Linked());
  std::set<std::uint64_t> numbers = generations_in(store_);
  std::erase_if(numbers,
                [&](std::uint64_t each) { return each >= now.current || each == now.live; });
  return numbers;
}

std::vector<std::string> MirrorFolder::listed_paths(std::uint64_t number) const {
  const auto list = store_.open_within(list_name(number), O_RDONLY | O_NOFOLLOW);
  const Bytes bytes = list ? list->read().value_or(Bytes()) : Bytes();
  std::vector<std::string> paths;
  for (const auto part : as_text(bytes.view()) | std::views::split('\0')) {
    std::string path(part.begin(), part.end());
    if (path_problem(path).empty()) paths.push_back(std::move(path));
  }
  return paths;
}

Result<std::uint64_t> MirrorFolder::publish(const Files& files) const {
  const auto old = TRY(linked());
  for (const io::File* folder : {&store_, &live_}) {
    TRY(set_folder_mode(*folder, folder_mode_of(lock_.mode())));
  }
  std::uint64_t last = std::max(old.current, old.live);
  for (const std::filesystem::path name : names_in(store_))
    last = std::max(last, parse_number(name.stem().string()).value_or(0));
  tidy();
  auto number = replace(files, old, last + 1);
  tidy();
  return number;
}

Result<std::uint64_t> MirrorFolder::replace(const Files& files, Linked old,
                                            std::uint64_t number) const {
  const mode_t mode = lock_.mode();
  const FileTree old_current(store_, std::to_string(old.current));
  const FileTree old_live(live_, live_name(old.live));
  const auto in_current = old_current.unchanged_among(files, mode, passed_group(store_));
  const auto in_live = old_live.unchanged_among(files, mode, passed_group(store_));
  if (old.current != 0 && old.current == old.live && in_current.size() == files.size() &&
      in_live.size() == files.size() && listed_paths(old.current).size() == files.size()) {
    TRY(link_names(files));
    return old.current;
  }

  const std::string name = std::to_string(number);
  Result<void> done = write_list(number, files);
  if (done) done = FileTree(store_, name).write(files, mode, old_current, in_current);
  if (done) done = FileTree(store_, staged_name(number)).write(files, mode, old_live, in_live);
  if (done && ::renameat(store_.descriptor(), staged_name(number).c_str(), live_.descriptor(),
                         live_name(number).c_str()) != 0) {
    done = errno == EXDEV
               ? failure(live_.path() + " is a mount point; mount " + top_.path() + " instead")
               : failed_at("write in", live_.path());
  }
  // The links of new names lead nowhere until the switch, which so changes all files together.
  if (done) done = link_names(files);
  if (done) done = live_.sync();
  if (done)
    ::utimensat(store_.descriptor(), list_name(old.current).c_str(), nullptr, AT_SYMLINK_NOFOLLOW);
  if (done) done = set_link(live_, kDataLink, live_name(number));
  if (done) done = set_link(top_, kLink, std::string(kStore) + "/" + name);
  if (!done) return std::unexpected(done.error());
  // If this fails, a loss of power brings back the earlier files, which the next start replaces.
  static_cast<void>(top_.sync());
  return number;
}

Result<void> MirrorFolder::write_list(std::uint64_t number, const Files& files) const {
  std::string paths;
  for (const auto& [path, value] : files) paths.append(path).push_back('\0');
  const auto list =
      TRY(io::File::open(store_.path() + "/" + list_name(number), O_WRONLY | O_CREAT | O_EXCL));
  Result<void> done = list.write_at(0, as_bytes(paths));
  if (done) done = list.sync();
  return done ? store_.sync() : done;
}

Result<void> MirrorFolder::link_names(const Files& files) const {
  for (const auto& [path, value] : files) {
    const std::string name(path.substr(0, path.find('/')));
    const auto target = target_of(live_, name);
    if (target == data_path(name)) continue;
    // `sed -i` and many editors replace the link of a mirrored file. Such edits do not last.
    if (target && !has_entry(live_, data_path(name)))
      return not_made_by_mirror(live_.path() + "/" + name);
    TRY(set_link(live_, name, data_path(name)));
  }
  return {};
}

Result<void> MirrorFolder::set_link(const io::File& folder, const std::string& name,
                                    const std::string& target) const {
  ::unlinkat(store_.descriptor(), kNewLink, 0);
  if (::symlinkat(target.c_str(), store_.descriptor(), kNewLink) == 0 &&
      ::renameat(store_.descriptor(), kNewLink, folder.descriptor(), name.c_str()) == 0)
    return {};
  return failed_at("create the link", folder.path() + "/" + name);
}

void MirrorFolder::tidy() const {
  const auto now = linked();
  if (!now) return;
  ::unlinkat(store_.descriptor(), kNewLink, 0);
  std::vector<std::uint64_t> copies;
  for (const std::string& name : names_in(live_)) {
    const auto number = number_after("..", name);
    if (number && *number != now->live) copies.push_back(*number);
    if (target_of(live_, name) == data_path(name) && !has_entry(live_, data_path(name)))
      ::unlinkat(live_.descriptor(), name.c_str(), 0);
  }
  for (const std::uint64_t number : copies) remove_live_copy(number);
  for (const std::uint64_t number : generations_in(store_)) {
    if (number > now->current && number != now->live) remove_generation(number);
  }
}

std::optional<std::string> MirrorFolder::remove_live_copy(std::uint64_t number) const {
  const std::string name = live_name(number);
  if (has_entry(live_, name)) {
    // The switch must be durable first. The move keeps readers from finding a part of the copy.
    static_cast<void>(live_.sync());
    ::renameat(live_.descriptor(), name.c_str(), store_.descriptor(), staged_name(number).c_str());
  }
  const FileTree copy =
      has_entry(live_, name) ? FileTree(live_, name) : FileTree(store_, staged_name(number));
  return copy.remove(listed_paths(number)) ? std::nullopt : std::optional(copy.path());
}

std::optional<std::string> MirrorFolder::remove_generation(std::uint64_t number) const {
  auto left = remove_live_copy(number);
  const FileTree tree(store_, std::to_string(number));
  if (!tree.remove(listed_paths(number))) left = tree.path();
  ::unlinkat(store_.descriptor(), list_name(number).c_str(), 0);
  return left;
}

std::vector<std::string> MirrorFolder::prune(Duration age) const {
  constexpr std::size_t kEarlierMost = 16;
  const std::set<std::uint64_t> numbers = earlier();
  std::size_t count = numbers.size();
  std::vector<std::string> left;
  for (const std::uint64_t number : numbers) {
    std::error_code missing;
    const auto replaced =
        std::filesystem::last_write_time(store_.path() + "/" + list_name(number), missing);
    // The clock may have been set back.
    const bool is_old =
        missing || std::chrono::abs(std::chrono::file_clock::now() - replaced) >= age;
    if (!is_old && count <= kEarlierMost) continue;
    --count;
    // The switch must be durable first, and its writer may have been killed before its sync.
    static_cast<void>(top_.sync());
    if (auto path = remove_generation(number)) left.push_back(*std::move(path));
  }
  return left;
}

std::string MirrorFolder::access_problem() const {
  struct stat top{};
  if (::fstat(top_.descriptor(), &top) != 0) return "";
  const mode_t enters = folder_mode_of(lock_.mode()) & (S_IXGRP | S_IXOTH);
  if (enters != 0 && (top.st_mode & (S_IXGRP | S_IXOTH)) == 0 && top.st_uid == ::geteuid()) {
    return "only its owner can enter " + top_.path() + "; run: chmod " +
           ((enters & S_IXOTH) != 0 ? "go+rx " : "g+rx ") + shell_word(top_.path());
  }
  const auto group = passed_group(top_);
  if (!group || (enters & S_IXGRP) == 0) return "";
  if (passed_group(store_) == group && passed_group(live_) == group) return "";
  return "the files do not get the group of " + top_.path() + "; give " + store_.path() + " and " +
         live_.path() + " that group and g+s too";
}

}  // namespace anchor::cli::config
