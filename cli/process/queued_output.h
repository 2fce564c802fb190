#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <ostream>
#include <streambuf>
#include <string>

#include "io/system/line_writer.h"

namespace anchor::cli {

// While this object exists, a write to std::cout or std::cerr neither waits nor fails, and raises
// no signal: a thread writes the lines, and drops them if its queue is full or a write fails. Any
// other stream is left as it is. Thread-safe.
class QueuedOutput final : private std::streambuf {
 public:
  explicit QueuedOutput(std::ostream& stream);
  // Waits a moment for the last lines. If lines for std::cout were lost, that stream fails.
  ~QueuedOutput() override;
  QueuedOutput(const QueuedOutput&) = delete;
  QueuedOutput& operator=(const QueuedOutput&) = delete;

  // Waits a moment until the lines are written, unless the previous call has waited in vain.
  void flush();

 private:
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int_type overflow(int_type character) override;

  std::ostream& stream_;
  std::streambuf* const original_;
  // Shared with the writer's thread, which may outlive this object.
  const std::shared_ptr<std::atomic<bool>> has_lost_ = std::make_shared<std::atomic<bool>>();
  std::optional<io::LineWriter> writer_;
  bool is_stuck_ = false;
  std::mutex mutex_;
  std::string line_;  // has no end yet
};

}  // namespace anchor::cli
