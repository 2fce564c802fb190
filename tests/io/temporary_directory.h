#pragma once

#include <stdlib.h>

#include <filesystem>
#include <string>

namespace anchor::io {

// A new directory, which the destructor removes. It is in memory if possible, because syncing a
// disk takes milliseconds.
class TemporaryDirectory {
 public:
  TemporaryDirectory() : TemporaryDirectory(usual_place()) {}
  explicit TemporaryDirectory(const std::filesystem::path& place) {
    std::string pattern = (place / "anchor-XXXXXX").string();
    path_ = ::mkdtemp(pattern.data());
  }
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  const std::string& path() const { return path_; }
  std::string path_of(const std::string& name) const { return path_ + "/" + name; }

 private:
  static std::filesystem::path usual_place() {
    const std::filesystem::path memory = "/dev/shm";
    std::error_code ignored;
    return std::filesystem::is_directory(memory, ignored) ? memory
                                                          : std::filesystem::temp_directory_path();
  }

  std::string path_;
};

}  // namespace anchor::io
