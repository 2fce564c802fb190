#include "server/process/retry_log.h"

namespace anchor::server {

void RetryLog::failed(const std::string& subject, const std::string& message, Instant now) {
  Subject& known = subjects_[subject];
  if (!known.grace_ends) known.grace_ends = now + kGracePeriod;
  if (now >= *known.grace_ends) return warn_once(subject, message);
  if (known.message == message) return;
  known.message = message;
  known.warned = false;
  log_.info(message);
}

void RetryLog::failed(const std::string& subject, const Error& error, Instant now) {
  if (error.kind == Error::Kind::kTlsFailed) return warn_once(subject, error.message);
  failed(subject, error.message, now);
}

void RetryLog::failed_again(const std::string& subject, Instant now) {
  const auto known = subjects_.find(subject);
  if (known == subjects_.end() || known->second.message.empty() || known->second.warned) return;
  const std::string message = known->second.message;
  failed(subject, message, now);
}

void RetryLog::warn_once(const std::string& subject, const std::string& message) {
  Subject& known = subjects_[subject];
  if (known.warned && known.message == message) return;
  known.message = message;
  known.warned = true;
  log_.warn(message);
}

}  // namespace anchor::server
