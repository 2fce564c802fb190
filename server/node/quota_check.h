#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "io/diagnosis/health/status.h"
#include "server/options/options.h"

namespace anchor::server {

// In etcd each start sets the quota, but in anchor it is a replicated setting. This class notices
// when a server that stands in for etcd was given another quota than its cluster has.
class QuotaCheck {
 public:
  explicit QuotaCheck(const Options& options) {
    const auto given =
        std::ranges::find(options.first_settings, "quota_bytes", &kv::SettingValue::name);
    if (given != options.first_settings.end() && !options.listen_client_urls.empty())
      given_ = given->value;
  }

  // Takes the cluster's current quota. Returns whether warning() is new.
  bool follow(Instant now, std::uint64_t quota) {
    // The first leader of a new cluster sets its quota a moment after the start.
    constexpr Duration kPatience = 2s;
    if (!given_ || quota == *given_) {
      differs_since_.reset();
      warning_.reset();
      return false;
    }
    if (!differs_since_) differs_since_ = now;
    if (now - *differs_since_ < kPatience) return false;
    const std::string given = std::to_string(*given_);
    const monitor::Warning warning{
        "the cluster's quota is " + std::to_string(quota) + " bytes, not the " + given +
            " of --quota-backend-bytes",
        "that flag counts only in a new, empty cluster: run 'anchorctl settings quota_bytes=" +
            given + "', or change the flag"};
    return std::exchange(warning_, warning) != warning;
  }
  const std::optional<monitor::Warning>& warning() const { return warning_; }

 private:
  std::optional<std::uint64_t> given_;
  std::optional<Instant> differs_since_;
  std::optional<monitor::Warning> warning_;
};

}  // namespace anchor::server
