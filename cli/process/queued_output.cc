#include "cli/process/queued_output.h"

#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <iostream>
#include <string_view>
#include <system_error>
#include <utility>

namespace anchor::cli {

QueuedOutput::QueuedOutput(std::ostream& stream) : stream_(stream), original_(stream.rdbuf()) {
  constexpr std::size_t kQueueBytes = 1 << 20;
  const bool is_data = &stream == &std::cout;
  if (!is_data && &stream != &std::cerr) return;
  const auto describe_lost = [is_data, has_lost = has_lost_](std::uint64_t count) {
    *has_lost = true;
    return is_data ? "" : "warning: " + std::to_string(count) + " lines could not be written\n";
  };
  stream.flush();
  sigset_t before;
  ::pthread_sigmask(SIG_BLOCK, nullptr, &before);
  try {
    writer_.emplace(is_data ? STDOUT_FILENO : STDERR_FILENO, kQueueBytes, describe_lost);
    stream.rdbuf(this);
  } catch (const std::system_error&) {
    // The process may not have another thread, so the stream stays as it is.
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
}

QueuedOutput::~QueuedOutput() {
  if (!writer_) return;
  if (!line_.empty()) writer_->write(line_);
  stream_.rdbuf(original_);
  if (&stream_ == &std::cout && (!writer_->flush(1s) || *has_lost_))
    stream_.setstate(std::ios::badbit);
}

void QueuedOutput::flush() {
  constexpr Duration kPatience = 250ms;
  if (writer_) is_stuck_ = !writer_->flush(is_stuck_ ? Duration::zero() : kPatience);
}

std::streamsize QueuedOutput::xsputn(const char* text, std::streamsize size) {
  const std::scoped_lock lock(mutex_);
  for (const char character : std::string_view(text, static_cast<std::size_t>(size))) {
    if (character != '\n') {
      line_ += character;
    } else if (writer_) {
      writer_->write(std::exchange(line_, {}));
    }
  }
  return size;
}

QueuedOutput::int_type QueuedOutput::overflow(int_type character) {
  const char text = traits_type::to_char_type(character);
  if (character != traits_type::eof()) xsputn(&text, 1);
  return traits_type::not_eof(character);
}

}  // namespace anchor::cli
