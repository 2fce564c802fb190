#include "server/diagnosis/recorder/host_watch.h"

#include <pthread.h>

#include <utility>

#include "server/process/system.h"

namespace anchor::server {

HostWatch::HostWatch() : thread_([this] { run(); }) {}

HostWatch::~HostWatch() {
  {
    const std::lock_guard lock(mutex_);
    stops_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void HostWatch::ask() {
  {
    const std::lock_guard lock(mutex_);
    asked_ = true;
    reading_.reset();
  }
  wake_.notify_one();
}

std::optional<HostWatch::Reading> HostWatch::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(reading_, std::nullopt);
}

void HostWatch::run() {
  ::pthread_setname_np(::pthread_self(), "host");
  io::HostCounters counters;
  counters.read();
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return asked_ || stops_; });
    if (stops_) return;
    asked_ = false;
    lock.unlock();
    const Reading reading{counters.read(), boottime_now()};
    lock.lock();
    if (!asked_) reading_ = reading;
  }
}

}  // namespace anchor::server
