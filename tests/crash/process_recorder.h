#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "tests/crash/recorded_operation.h"

namespace anchor::crash {

// A file or directory in the data directory, or a socket.
struct Target {
  enum class Kind { kFile, kDirectory, kSocket };

  Kind kind = Kind::kFile;
  std::string path{};  // as in a record
  std::uint64_t inode = 0;
};

// Writes the recording of the process that has preloaded it.
class Recorder {
 public:
  // Holds back all other recorded operations of the process, so that an operation and its record
  // are one step.
  class Turn {
   public:
    explicit Turn(Recorder& recorder);
    // Appends a record, and kills the process if that was requested. Preserves errno.
    void record(Operation operation, const Target& target, std::uint64_t offset = 0,
                std::string_view data = {}) const;

   private:
    Recorder& recorder_;
    std::scoped_lock<std::mutex> lock_;
    std::uint64_t time_;
  };

  // Aborts if the environment names no data directory, or the recording cannot be opened.
  Recorder();

  // Both return nullopt for anything that is not recorded.
  std::optional<Target> target_of(int descriptor) const;
  std::optional<Target> target_at(const char* path) const;

 private:
  std::optional<std::string> recorded_path(const std::string& absolute) const;
  void kill_if_requested(Operation operation, std::string_view path) const;

  std::string directory_;
  std::string parent_;
  int recording_ = -1;
  int kill_request_ = -1;
  std::mutex mutex_;
};

}  // namespace anchor::crash
