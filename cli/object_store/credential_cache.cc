#include "cli/object_store/credential_cache.h"

#include <algorithm>

#include "core/base/time.h"
#include "io/system/wall_clock.h"

namespace anchor::cli::backup {
namespace {

constexpr std::chrono::milliseconds kShortestFetchPause = 100ms;
constexpr std::chrono::milliseconds kLongestPauseAfterFailedFetch = 60s;

}  // namespace

Result<S3Credentials> CredentialCache::get() {
  std::unique_lock fetching(fetching_, std::defer_lock);
  std::unique_lock lock(mutex_);
  if (std::chrono::steady_clock::now() < next_fetch_) return current_;
  if (!fetching.try_lock()) {
    if (is_valid(io::wall_time_now())) return current_;
    lock.unlock();
    fetching.lock();
    lock.lock();
    if (std::chrono::steady_clock::now() < next_fetch_) return current_;
  }
  lock.unlock();
  Result<S3Credentials> fetched = source_.fetch();
  lock.lock();
  remember(std::move(fetched), io::wall_time_now());
  return current_;
}

void CredentialCache::discard(const S3Credentials& refused) {
  const std::lock_guard lock(mutex_);
  if (current_ != refused) return;
  current_ = failure("no credentials");
  next_fetch_ = {};
}

bool CredentialCache::is_valid(WallTime now) const {
  return current_ && (!current_->expiry || now < *current_->expiry);
}

void CredentialCache::remember(Result<S3Credentials> fetched, WallTime now) {
  const bool has_failed = !fetched;
  if (!has_failed || !is_valid(now)) current_ = std::move(fetched);
  std::chrono::milliseconds pause = kShortestFetchPause;
  if (current_ && !current_->expiry) {
    pause = source_.reuse;
  } else if (is_valid(now)) {
    pause = (*current_->expiry - now) / (has_failed ? 4 : 2);
  } else if (current_) {
    // New credentials seem expired if this machine's clock is ahead. S3 decides.
    pause = 1s;
  }
  if (has_failed) pause = std::min(pause, kLongestPauseAfterFailedFetch);
  next_fetch_ = std::chrono::steady_clock::now() + std::max(pause, kShortestFetchPause);
}

}  // namespace anchor::cli::backup
