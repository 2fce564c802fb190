#include "io/system/line_writer.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

// Maximum time for which the end of the process waits for the reader of its log.
constexpr Duration kLastPatience = 1s;
constexpr Duration kPauseAfterFailure = 1s;

// Writes as much as possible. Returns the rest, for example if the disk is full. If the reader of a
// pipe has gone, the rest is dropped.
std::string_view write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t size = ::write(descriptor, text.data(), text.size());
    if (size >= 0) {
      text.remove_prefix(static_cast<std::size_t>(size));
    } else if (errno == EAGAIN) {
      // The descriptor is shared: another process may have made it non-blocking.
      pollfd writable{.fd = descriptor, .events = POLLOUT, .revents = 0};
      ::poll(&writable, 1, -1);
    } else if (errno == EPIPE) {
      return "";
    } else if (errno != EINTR) {
      return text;
    }
  }
  return text;
}

}  // namespace

LineWriter::LineWriter(int descriptor, std::size_t queue_bytes, DescribeLost describe_lost)
    : LineWriter(std::bind_front(write_all, descriptor), queue_bytes, std::move(describe_lost)) {}

LineWriter::LineWriter(Target target, std::size_t queue_bytes, DescribeLost describe_lost)
    : queue_bytes_(queue_bytes),
      shared_(std::make_shared<Shared>(std::move(target), std::move(describe_lost))) {
  // Signals are for the event loop, and a lost reader must not end the process by SIGPIPE.
  sigset_t all{};
  sigset_t before{};
  sigfillset(&all);
  ANCHOR_ASSERT(::pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
  thread_ = std::thread([shared = shared_] { run(*shared); });
  ANCHOR_ASSERT(::pthread_sigmask(SIG_SETMASK, &before, nullptr) == 0);
}

LineWriter::~LineWriter() {
  const bool written = flush(kLastPatience);
  {
    const std::scoped_lock lock(shared_->mutex);
    shared_->ended = true;
  }
  shared_->changed.notify_all();
  if (written) {
    thread_.join();
  } else {
    thread_.detach();
  }
}

void LineWriter::write(std::string_view line) {
  const std::scoped_lock lock(shared_->mutex);
  // Once lines are lost, none may be written before the loss is reported.
  if (shared_->lost_count > 0 || shared_->waiting.size() + line.size() >= queue_bytes_) {
    ++shared_->lost_count;
  } else {
    shared_->waiting.append(line).push_back('\n');
  }
  shared_->changed.notify_all();
}

bool LineWriter::flush(Duration patience) {
  std::unique_lock lock(shared_->mutex);
  return shared_->changed.wait_for(lock, patience, [&] { return shared_->idle(); });
}

void LineWriter::run(Shared& shared) {
  std::unique_lock lock(shared.mutex);
  bool cut = false;  // whether the last line was written only in part
  while (true) {
    const std::size_t cut_before = cut ? 1 : 0;
    shared.changed.wait(lock, [&] { return shared.ended || !shared.idle(); });
    if (shared.ended) return;
    std::string batch = std::exchange(shared.waiting, {});
    const std::uint64_t lost_count = std::exchange(shared.lost_count, 0);
    shared.writing = true;
    lock.unlock();
    // End the line that was written in part, so that it does not spoil the next one.
    if (cut) batch.insert(0, 1, '\n');
    const std::size_t told = batch.size();
    if (lost_count > 0) batch += shared.describe_lost(lost_count);
    const std::string_view unwritten = shared.target(batch);
    lock.lock();
    shared.writing = false;
    shared.changed.notify_all();
    if (unwritten.empty()) {
      cut = false;
      continue;
    }
    const std::size_t written = batch.size() - unwritten.size();
    if (written > 0) cut = batch[written - 1] != '\n';
    // The lost lines are reported later, together with those that could not be written now.
    const std::string_view lines = std::string_view(batch).substr(0, told);
    const std::size_t first = std::min(std::max<std::size_t>(written, cut_before), told);
    shared.lost_count += lost_count + std::ranges::count(lines.substr(first), '\n');
    shared.changed.wait_for(lock, kPauseAfterFailure, [&] { return shared.ended; });
  }
}

}  // namespace anchor::io
