#include "cli/files/new_directory.h"

#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include "cli/process/signal_queue.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

// Returns the names in ascending order.
std::vector<std::string> names_in(const std::filesystem::path& directory, std::error_code& error) {
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error))
    names.push_back(at->path().filename());
  std::ranges::sort(names);
  return names;
}

// An existing directory is filled instead of replaced, since it may be a mount point. raft.db is
// moved last: without it, a server refuses a data directory that a crash has left incomplete.
std::error_code move_contents(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  std::vector<std::string> names = names_in(from, error);
  if (const auto last = std::ranges::find(names, "raft.db"); last != names.end())
    std::iter_swap(last, names.end() - 1);
  std::size_t moved = 0;
  while (!error && moved < names.size()) {
    rename(from / names[moved], to / names[moved], error);
    if (!error) ++moved;
  }
  std::error_code ignored;
  while (error && moved > 0) remove_all(to / names[--moved], ignored);
  return error;
}

Result<void> publish_directory(const std::string& temporary, const std::filesystem::path& path,
                               bool exists) {
  const auto opened = TRY(io::File::open(temporary, O_RDONLY | O_DIRECTORY));
  // One call for the file system is much faster than one for each of many files.
  if (::syncfs(opened.descriptor()) != 0)
    return std::unexpected(io::system_error("cannot sync " + temporary, errno));
  std::error_code error;
  if (exists) {
    error = move_contents(temporary, path);
  } else {
    std::filesystem::rename(temporary, path, error);
  }
  if (error)
    return std::unexpected(io::system_error("cannot create " + path.string(), error.value()));
  return io::sync_directory(exists ? path : path.parent_path());
}

}  // namespace

std::expected<void, Failure> check_vacant(const std::string& path) {
  std::error_code error;
  std::vector<std::string> names = names_in(path, error);
  std::erase(names, "lost+found");  // of a new file system
  if (error && (path.empty() || error != std::errc::no_such_file_or_directory)) {
    return std::unexpected(
        unwritable(io::system_error("cannot use '" + path + "' as a directory", error.value())));
  }
  if (names.empty()) return {};
  return std::unexpected(
      Failure{ExitCode::kLocalFile, path + " is not empty: it contains " + names.front(),
              "nothing was written; move the directory away, or name another one"});
}

std::expected<void, Failure> create_directory_with(const std::string& path,
                                                   const FillDirectory& fill) {
  TRY(check_vacant(path));
  const SignalQueue signals;
  const CheckSignals check_signals = [&]() -> std::expected<void, Failure> {
    if (!signals.ending_signal()) return {};
    return std::unexpected(Failure{ExitCode::kInterrupted, "interrupted; nothing was written"});
  };
  std::error_code error;
  std::filesystem::path target = std::filesystem::absolute(path, error);
  if (!target.has_filename()) target = target.parent_path();
  const bool exists = is_directory(target, error);
  create_directories(target.parent_path(), error);
  std::string temporary = target.string() + (exists ? "/incomplete-" : ".incomplete-") + "XXXXXX";
  if (error || ::mkdtemp(temporary.data()) == nullptr) {
    return std::unexpected(
        unwritable(io::system_error("cannot create " + path, error ? error.value() : errno)));
  }
  auto done = fill(temporary, check_signals);
  if (done) done = check_signals();
  if (done) {
    const Result<void> published = publish_directory(temporary, target, exists);
    if (!published) done = std::unexpected(unwritable(published.error()));
  }
  std::filesystem::remove_all(temporary, error);
  return done;
}

}  // namespace anchor::cli
