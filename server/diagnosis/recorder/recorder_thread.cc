#include "server/diagnosis/recorder/recorder_thread.h"

#include <utility>

#include "core/base/time.h"

namespace anchor::server {

RecordThread::RecordThread(record::RecordWriter writer, std::function<bool()> has_directory) {
  shared_->has_directory = std::move(has_directory);
  thread_ =
      std::thread([shared = shared_, own = std::move(writer)]() mutable { run(*shared, own); });
}

RecordThread::~RecordThread() {
  const bool is_idle = flush();
  {
    const std::scoped_lock lock(shared_->mutex, shared_->directory_mutex);
    shared_->ended = true;
    shared_->has_directory = [] { return false; };
  }
  shared_->changed.notify_all();
  is_idle ? thread_.join() : thread_.detach();
}

void RecordThread::add(record::Record news) {
  constexpr std::size_t kMostSeconds = 600;
  constexpr std::size_t kMostEvents = 5000;
  const std::lock_guard lock(shared_->mutex);
  if (shared_->waiting.size() >= kMostSeconds) return;
  auto& events = news.runs.front().events;
  if (shared_->waiting_events > kMostEvents)
    news.dropped_events += std::exchange(events, {}).size();
  shared_->waiting_events += events.size();
  shared_->waiting.push_back(std::move(news));
  shared_->changed.notify_all();
}

bool RecordThread::flush() {
  std::unique_lock lock(shared_->mutex);
  return shared_->changed.wait_for(lock, 1s, [this] { return shared_->waiting.empty(); });
}

std::string RecordThread::problem() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->problem;
}

void RecordThread::run(Shared& shared, record::RecordWriter& writer) {
  const auto has_directory = [&] {
    const std::lock_guard lock(shared.directory_mutex);
    return shared.has_directory();
  };
  std::unique_lock lock(shared.mutex);
  while (true) {
    shared.changed.wait(lock, [&] { return shared.ended || !shared.waiting.empty(); });
    if (shared.ended) return;
    record::Record news = std::move(shared.waiting.front());
    shared.waiting_events -= news.runs.front().events.size();
    lock.unlock();
    const Result<void> written = has_directory() ? writer.add(std::move(news)) : Result<void>();
    lock.lock();
    shared.problem = written ? "" : written.error().message;
    shared.waiting.pop_front();
    shared.changed.notify_all();
  }
}

}  // namespace anchor::server
