#include "server/process/log_files.h"

#include <fcntl.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <functional>
#include <memory>
#include <system_error>
#include <utility>

namespace anchor::server {
namespace {

std::unexpected<Error> unwritable_log(const std::string& path, const std::string& cause) {
  return failure("cannot write the log to " + path + ": " + cause + "; give another file");
}

Result<void> check_log_file(const std::string& path) {
  std::error_code unknown;
  const std::filesystem::path file = std::filesystem::absolute(path, unknown);
  if (is_directory(file, unknown)) return unwritable_log(path, "it is a directory");
  std::filesystem::path existing = file;
  while (!exists(existing, unknown) && existing.has_relative_path())
    existing = existing.parent_path();
  const int denied = existing == file ? ::access(file.c_str(), W_OK)
                                      : ::access((existing / ".").c_str(), W_OK | X_OK);
  if (denied != 0) return unwritable_log(path, std::generic_category().message(errno));
  return {};
}

// Returns the lines that were not written.
std::string_view append_to_sink(spdlog::sinks::sink& sink, std::string_view lines) {
  try {
    while (!lines.empty()) {
      const std::size_t end = lines.find('\n');
      sink.log({"", spdlog::level::info, spdlog::string_view_t(lines.data(), end)});
      sink.flush();
      lines.remove_prefix(end + 1);
    }
    return {};
  } catch (const spdlog::spdlog_ex&) {
    return lines;
  }
}

// A file that only its owner and its group may use keeps its mode, which an operator has chosen.
// Returns whether the file exists.
bool withdraw_from_others(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return false;
  if (S_ISREG(file.st_mode) && (file.st_mode & S_IRWXO) != 0)
    ::chmod(path.c_str(), file.st_mode & S_IRWXU);
  return true;
}

// The log names keys and users, and spdlog would create a file that everyone may read. If this
// function fails, spdlog reports the cause.
void create_private_log(const std::string& path) {
  if (withdraw_from_others(path)) return;
  std::error_code unknown;
  create_directories(std::filesystem::path(path).parent_path(), unknown);
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file >= 0) ::close(file);
}

Result<std::shared_ptr<spdlog::sinks::sink>> open_sink(const std::string& path,
                                                       std::uint64_t most_bytes,
                                                       std::uint64_t old_files) {
  // A rotation would rename a symbolic link, or a device such as /dev/null.
  std::error_code unknown;
  const bool rotates = most_bytes > 0 && !std::filesystem::is_other(path, unknown) &&
                       !std::filesystem::is_symlink(path, unknown);
  using Rotating = spdlog::sinks::rotating_file_sink_st;
  for (std::size_t old = 1; withdraw_from_others(Rotating::calc_filename(path, old));) ++old;
  spdlog::file_event_handlers handlers;
  handlers.before_open = create_private_log;
  std::shared_ptr<spdlog::sinks::sink> sink;
  try {
    if (rotates) {
      sink = std::make_shared<Rotating>(path, most_bytes, old_files, false, handlers);
    } else {
      sink = std::make_shared<spdlog::sinks::basic_file_sink_st>(path, false, handlers);
    }
  } catch (const spdlog::spdlog_ex& error) {
    return unwritable_log(path, error.what());
  }
  sink->set_pattern("%v");
  return sink;
}

}  // namespace

Result<void> check_log_files(const Options& options) {
  for (const std::string& path : options.log_files) {
    TRY(check_log_file(path));
  }
  return {};
}

Result<io::LineWriter::Target> open_log_file(const std::string& path, const Options& options,
                                             std::shared_ptr<const Reopenings> requested) {
  const auto open = std::bind_front(open_sink, path, options.log_file_bytes, options.old_log_files);
  const auto first = TRY(open());
  return [open, sink = first, requested = std::move(requested),
          done = std::uint64_t()](std::string_view lines) mutable {
    if (const std::uint64_t count = *requested; count != done) {
      if (const auto next = open()) {
        sink = *next;
        done = count;
      }
    }
    return append_to_sink(*sink, lines);
  };
}

}  // namespace anchor::server
