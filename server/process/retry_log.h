#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Logs the failures of attempts that are repeated, and that fail for a while in ordinary operation:
// servers do not start at the same moment, and their names appear late in DNS. A failure is
// information at first, and a warning if attempts still fail after kGracePeriod. The same failure
// is logged once at each level. A subject is what the attempts are for, such as a peer.
class RetryLog {
 public:
  // Longer than name servers in Kubernetes remember that a name does not exist.
  static constexpr Duration kGracePeriod = 60s;

  // `log` must outlive this object.
  explicit RetryLog(Log& log) : log_(log) {}

  void failed(const std::string& subject, const std::string& message, Instant now);
  // The same, but a failure of TLS is a warning immediately: waiting mends no certificate.
  void failed(const std::string& subject, const Error& error, Instant now);
  // Reports the subject's last failure again, if it has one.
  void failed_again(const std::string& subject, Instant now);
  // Reports a failure that is never ordinary, and so is a warning immediately.
  void warn_once(const std::string& subject, const std::string& message);
  // The subject's next failure begins a new grace period.
  void succeeded(const std::string& subject) { subjects_.erase(subject); }
  // Reports the end of a connection, which begins a new grace period. The other side may only be
  // restarting, so this is a warning only from the fourth time in five minutes on.
  void lost(const std::string& subject, const std::string& message, Instant now) {
    succeeded(subject);
    const bool is_rare = losses_.try_emplace(subject, 3, 300s).first->second.admits(now);
    is_rare ? log_.info(message) : log_.warn(message);
  }

 private:
  struct Subject {
    std::optional<Instant> grace_ends{};
    std::string message{};  // the last one that was logged
    bool warned = false;    // whether that was a warning
  };

  Log& log_;
  std::map<std::string, Subject> subjects_;
  std::map<std::string, LogLimit> losses_;
};

}  // namespace anchor::server
