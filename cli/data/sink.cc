#include "cli/data/sink.h"

#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <filesystem>

namespace anchor::cli {

bool is_standard_output(const std::string& path) {
  if (path == "-") return true;
  struct stat named{};
  struct stat output{};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(STDOUT_FILENO, &output) == 0 &&
         named.st_dev == output.st_dev && named.st_ino == output.st_ino;
}

std::expected<Sink, Failure> Sink::open(const std::string& path, bool to_output, Console& console) {
  if (to_output) return Sink(&console.out);
  std::error_code unknown;
  const auto status = std::filesystem::status(path, unknown);
  const bool streams = std::filesystem::exists(status) &&
                       !std::filesystem::is_regular_file(status) &&
                       !std::filesystem::is_directory(status);
  if (streams) {
    auto stream = std::make_unique<std::ofstream>(path, std::ios::binary);
    if (!*stream)
      return std::unexpected(unwritable(io::system_error("cannot open " + path, errno)));
    return Sink(std::move(stream));
  }
  auto file = AtomicFile::create(path);
  if (!file) return std::unexpected(unwritable(file.error()));
  return Sink(*std::move(file));
}

}  // namespace anchor::cli
