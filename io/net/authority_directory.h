#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

namespace anchor::io {

// Returns the paths of the files with CAs in a directory: those named *.crt or *.pem, unless they
// are hidden. Returns nullopt if `path` is not a directory that can be read.
inline std::optional<std::vector<std::string>> authority_files_in(const std::string& path) {
  std::error_code error;
  std::vector<std::string> files;
  for (std::filesystem::directory_iterator each(path, error), end; !error && each != end;
       each.increment(error)) {
    const std::string name = each->path().filename().string();
    if (!name.starts_with('.') && (name.ends_with(".crt") || name.ends_with(".pem")))
      files.push_back(each->path().string());
  }
  if (error) return std::nullopt;
  return files;
}

}  // namespace anchor::io
