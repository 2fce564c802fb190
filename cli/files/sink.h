#pragma once

#include <cstdint>
#include <expected>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "cli/command/output.h"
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
  ~AtomicFile() { stop_thread(); }
  AtomicFile(const AtomicFile&) = delete;
  AtomicFile& operator=(const AtomicFile&) = delete;

  Result<void> append(ByteView bytes) { return part_.append(bytes); }
  // Discards what was appended.
  Result<void> restart() { return part_.restart(); }
  // Syncs the new content to disk, then puts it in place. Call once, after all other functions.
  Result<void> finish();

 private:
  explicit AtomicFile(io::StagedFile part);

  // Removes the temporary file and exits if a signal arrives. Runs on its own thread until `done_`.
  void await_signal() const;
  void stop_thread();
  // Replaces the file by renaming the temporary one. Returns false if that is not possible.
  bool take_place();
  Result<void> copy_into_place();

  // Declared first, so that signals wait until the temporary file is removed.
  const SignalQueue signals_;
  io::StagedFile part_;    // its path is that of the file itself, not of a symbolic link to it
  const Descriptor done_;  // readable when the thread must end
  std::thread thread_;
};

// Returns whether the path is "-", or another name of standard output such as /dev/stdout.
bool is_standard_output(const std::string& path);

// Returns the refusal to write a snapshot to a terminal. `other_way` says how to name a file.
inline Failure snapshot_on_terminal(const std::string& other_way) {
  return {ExitCode::kUsage, "a snapshot is binary data, and standard output is a terminal",
          "redirect standard output, or " + other_way};
}

// The destination of a snapshot or an export: a regular file, or a stream, which is a pipe, a
// device or standard output.
class Sink {
 public:
  static std::expected<Sink, Failure> open(const std::string& path, bool to_output,
                                           Console& console);
  // Passes the bytes to a function instead.
  using Take = std::function<Result<void>(std::string_view)>;
  explicit Sink(Take take) : take_(std::move(take)) {}

  Result<void> append(std::string_view bytes) {
    if (file_) return file_->append(as_bytes(bytes));
    streamed_ = true;
    if (take_) return take_(bytes);
    stream_->write(bytes.data(), std::ssize(bytes));
    return written();
  }
  // Discards what was appended. Returns false if that is not possible.
  bool restart() { return file_ ? file_->restart().has_value() : !streamed_; }
  Result<void> finish() {
    if (file_) return file_->finish();
    if (take_) return {};
    stream_->flush();
    return written();
  }

 private:
  explicit Sink(std::ostream* stream) : stream_(stream) {}
  explicit Sink(std::unique_ptr<std::ofstream> stream)
      : opened_(std::move(stream)), stream_(opened_.get()) {}
  explicit Sink(std::unique_ptr<AtomicFile> file) : file_(std::move(file)) {}

  Result<void> written() const {
    if (*stream_) return {};
    return opened_ ? failure("cannot write to the pipe or device") : failure(output_failed().cause);
  }

  Take take_;
  std::unique_ptr<AtomicFile> file_;
  std::unique_ptr<std::ofstream> opened_;
  std::ostream* stream_ = nullptr;
  bool streamed_ = false;
};

}  // namespace anchor::cli
