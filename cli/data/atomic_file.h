#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include "cli/process/signal_queue.h"
#include "core/base/bytes.h"
#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::cli {

// Replaces the content of a regular file: until finish() the file keeps its old content, and the
// new content is written to a temporary file, PATH.part-... That file is removed if this object is
// destroyed or a signal ends this process. It remains after a kill or a crash, and if finish()
// could write only a part of the new content to PATH.
//
// As with cp(1), symbolic links are followed, and an existing file keeps its mode, owner, extended
// attributes and hard links.
class AtomicFile {
 public:
  // Requires: `path` is a regular file that may be written, or does not exist.
  static Result<std::unique_ptr<AtomicFile>> create(const std::string& path);
  ~AtomicFile();
  AtomicFile(const AtomicFile&) = delete;
  AtomicFile& operator=(const AtomicFile&) = delete;

  Result<void> append(ByteView bytes);
  // Discards what was appended.
  Result<void> restart();
  // Syncs the new content to disk, then puts it in place. Call once, after all other functions.
  Result<void> finish();

 private:
  AtomicFile(std::string path, std::string part_path, io::File part);

  // Removes the temporary file and exits if a signal arrives. Runs on its own thread until `done_`.
  void await_signal() const;
  void stop_thread();
  // Replaces the file by renaming the temporary one. Returns false if that is not possible.
  bool take_place() const;
  Result<void> copy_into_place();

  const std::string path_;       // of the file itself, not of a symbolic link to it
  const std::string part_path_;  // of the temporary file
  io::File part_;
  std::uint64_t size_bytes_ = 0;
  bool keeps_part_ = false;
  const SignalQueue signals_;
  const Descriptor done_;  // readable when the thread must end
  std::thread thread_;
};

}  // namespace anchor::cli
