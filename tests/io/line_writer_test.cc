#include "io/system/line_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <optional>
#include <sstream>
#include <string>

namespace anchor::io::line_writer_test {
namespace {

constexpr Duration kPatience = 60s;

// A pipe that the test reads explicitly.
class Pipe {
 public:
  Pipe() { EXPECT_EQ(::pipe(ends_.data()), 0); }
  ~Pipe() {
    close_reader();
    ::close(ends_[1]);
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  int writer() const { return ends_[1]; }
  void close_reader() {
    if (ends_[0] >= 0) ::close(ends_[0]);
    ends_[0] = -1;
  }
  // Reads up to and including a line that ends with `end`.
  std::string read_until(const std::string& end) const {
    std::string all;
    std::array<char, 4096> some{};
    while (!all.ends_with(end + "\n")) {
      const ssize_t size = ::read(ends_[0], some.data(), some.size());
      if (size <= 0) break;
      all.append(some.data(), static_cast<std::size_t>(size));
    }
    return all;
  }

 private:
  std::array<int, 2> ends_{-1, -1};
};

std::string lost(std::uint64_t count) {
  return std::to_string(count) + " lost\n";
}

TEST(LineWriter, WritesLinesInOrder) {
  const Pipe pipe;
  LineWriter writer(pipe.writer(), 1000, lost);
  writer.write("one");
  writer.write("two");
  EXPECT_TRUE(writer.flush(kPatience));
  EXPECT_EQ(pipe.read_until("two"), "one\ntwo\n");
}

TEST(LineWriter, DestructorWritesPendingLines) {
  const Pipe pipe;
  {
    LineWriter writer(pipe.writer(), 1 << 20, lost);
    for (int i = 0; i < 1000; ++i) writer.write("line " + std::to_string(i));
  }
  EXPECT_TRUE(pipe.read_until("line 999").starts_with("line 0\nline 1\n"));
}

TEST(LineWriter, CountsDroppedLinesWithoutBlocking) {
  const Pipe pipe;
  std::optional<LineWriter> writer(std::in_place, pipe.writer(), 100'000, lost);
  constexpr std::uint64_t kLines = 10'000;
  const std::string line(99, 'x');
  for (std::uint64_t i = 0; i < kLines; ++i) writer->write(line);
  EXPECT_FALSE(writer->flush(1ms));

  // Each line is either written or counted as lost. There may be several such counts.
  std::uint64_t written = 0;
  std::uint64_t counted = 0;
  while (written + counted < kLines) {
    std::istringstream lines(pipe.read_until(""));
    for (std::string text; std::getline(lines, text);) {
      if (text == line) {
        ++written;
      } else {
        ASSERT_TRUE(text.ends_with(" lost")) << text;
        counted += std::stoull(text);
      }
    }
  }
  EXPECT_EQ(written + counted, kLines);
  EXPECT_GT(counted, 0U);
  // After the pipe was read, lines are written again.
  EXPECT_TRUE(writer->flush(kPatience));
  writer->write("after");
  EXPECT_EQ(pipe.read_until("after"), "after\n");
}

TEST(LineWriter, DestructorDoesNotWaitForHangingReader) {
  static Pipe& pipe = *new Pipe;  // never destroyed: the hanging thread still uses it
  {
    LineWriter writer(pipe.writer(), 1 << 20, lost);
    writer.write(std::string(1 << 19, 'x'));
  }
  SUCCEED();
}

TEST(LineWriter, ContinuesWithoutReader) {
  Pipe pipe;
  pipe.close_reader();
  LineWriter writer(pipe.writer(), 1000, lost);
  writer.write("unread");
  EXPECT_TRUE(writer.flush(kPatience));
}

TEST(LineWriter, ReportsLinesLostToFullDisk) {
  const int place = ::open("/dev/full", O_WRONLY);
  const Pipe pipe;
  std::atomic<bool> full = true;
  // Space returns only after a write has failed, however late the writer's thread runs.
  LineWriter writer(place, 1000, [&](std::uint64_t count) {
    if (!full) ::dup2(pipe.writer(), place);
    return lost(count);
  });
  writer.write("one");
  writer.write("two");
  EXPECT_FALSE(writer.flush(100ms));
  full = false;
  // The second line survives if it was queued while the first one was being written.
  const std::string written = pipe.read_until("lost");
  EXPECT_TRUE(written == lost(2) || written == "two\n" + lost(1)) << written;
  writer.write("three");
  EXPECT_EQ(pipe.read_until("three"), "three\n");
  ::close(place);
}

}  // namespace
}  // namespace anchor::io::line_writer_test
