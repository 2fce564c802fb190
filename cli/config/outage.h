#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/process/failure.h"

namespace anchor::cli::config {

// Decides when a long run warns that its calls fail. An ordinary outage ends by itself, so one
// warning is enough. If another cluster answers or access is denied, the user may have to act, so
// that warning is repeated.
class Outage {
 public:
  // Records a failed call. Returns the text to warn of, if a warning is due.
  std::optional<std::string> failed(const Failure& failure) {
    const bool is_new = !std::exchange(is_on_, true);
    if (!failure.met_other_cluster() && failure.code != ExitCode::kDenied)
      return is_new ? std::optional(failure.cause) : std::nullopt;
    const auto now = std::chrono::steady_clock::now();
    if (!is_new && now < next_warning_) return std::nullopt;
    next_warning_ = now + std::chrono::seconds(10);
    return failure.cause + (failure.hint.empty() ? "" : "; ") + failure.hint;
  }
  // Records a successful call. Returns whether that has ended an outage.
  bool ended() { return std::exchange(is_on_, false); }

 private:
  bool is_on_ = false;
  std::chrono::steady_clock::time_point next_warning_;
};

}  // namespace anchor::cli::config
