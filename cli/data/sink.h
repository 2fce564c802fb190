#pragma once

#include <expected>
#include <fstream>
#include <functional>
#include <memory>
#include <string>

#include "cli/data/atomic_file.h"
#include "cli/output.h"

namespace anchor::cli {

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
