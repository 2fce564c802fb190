#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "core/base/time.h"

namespace anchor::io {

// Writes lines to a descriptor on its own thread, so that logging never waits for the reader of the
// log, even if that is a pipe that is never emptied.
class LineWriter {
 public:
  // Returns the text, with its newline, that reports lost lines. Called on the writer's thread.
  using DescribeLost = std::function<std::string(std::uint64_t line_count)>;
  // Writes whole lines, each with its newline, on the writer's thread. Returns the unwritten rest.
  using Target = std::function<std::string_view(std::string_view lines)>;

  // The writer does not close `descriptor`. While `queue_bytes` wait to be written, new lines are
  // lost.
  LineWriter(int descriptor, std::size_t queue_bytes, DescribeLost describe_lost);
  LineWriter(Target target, std::size_t queue_bytes, DescribeLost describe_lost);
  // Waits up to a second for lines that are not written yet.
  ~LineWriter();
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;

  // Queues a line, given without its newline. Never blocks.
  void write(std::string_view line);
  // Returns true once all lines are written; false if that takes longer than `patience`.
  bool flush(Duration patience);

 private:
  struct Shared {
    const Target target;
    const DescribeLost describe_lost;

    std::mutex mutex{};
    std::condition_variable changed{};
    // Guarded by the mutex:
    std::string waiting{};
    std::uint64_t lost_count = 0;
    bool writing = false;
    bool ended = false;

    bool idle() const { return waiting.empty() && lost_count == 0 && !writing; }
  };

  static void run(Shared& shared);

  const std::size_t queue_bytes_;
  // Shared with the thread, which outlives the writer if a write hangs.
  std::shared_ptr<Shared> shared_;
  std::thread thread_;
};

}  // namespace anchor::io
