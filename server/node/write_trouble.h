#pragma once

#include <optional>
#include <string_view>

#include "core/base/time.h"

namespace anchor::server {

// Remembers that writes were delayed or refused, and tells when that has lasted more than a moment.
class WriteTrouble {
 public:
  // The values of "write_trouble" in /status.
  static constexpr std::string_view kLogTooLong = "log_too_long";
  static constexpr std::string_view kOverloaded = "overloaded";
  static constexpr std::string_view kOverQuota = "over_quota";
  // Trouble lasts if it goes on for this long. A pause of this length ends it.
  static constexpr Duration kMoment = 2s;

  // `cause` is one of the constants.
  void note(std::string_view cause, Instant now) {
    if (cause_.empty() || now - last_ > kMoment) first_ = now;
    last_ = now;
    cause_ = cause;
  }

  // Returns the latest cause; nullopt unless the trouble lasts.
  std::optional<std::string_view> lasting(Instant now) const {
    if (last_ - first_ < kMoment || now - last_ > kMoment) return std::nullopt;
    return cause_;
  }

 private:
  std::string_view cause_;
  Instant first_{};
  Instant last_{};
};

}  // namespace anchor::server
