#pragma once

#include <chrono>
#include <mutex>
#include <utility>

#include "cli/object_store/s3_credentials.h"

namespace anchor::cli::backup {

// Keeps a source's credentials, and renews them after half of their remaining life. Thread-safe.
class CredentialCache {
 public:
  explicit CredentialCache(CredentialSource source) : source_(std::move(source)) {}

  // Returns an error only if the source fails and no valid credentials are left. While one thread
  // renews valid credentials, the others use them.
  Result<S3Credentials> get();
  // Call when S3 no longer accepts these credentials. The next get() then asks the source.
  void discard(const S3Credentials& refused);

 private:
  // Both require mutex_.
  bool is_valid(WallTime now) const;
  void remember(Result<S3Credentials> fetched, WallTime now);

  const CredentialSource source_;
  std::mutex fetching_;  // taken before mutex_, or only tried
  std::mutex mutex_;
  Result<S3Credentials> current_ = failure("no credentials");
  std::chrono::steady_clock::time_point next_fetch_;  // the wall clock may be set back
};

}  // namespace anchor::cli::backup
