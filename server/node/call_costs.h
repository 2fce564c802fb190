#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "core/base/sender.h"
#include "core/base/time.h"
#include "server/node/key_folder.h"

namespace anchor::server {

// What the latest slow or costly calls have cost, for the log of slow requests.
class CallCosts {
 public:
  struct Cost {
    std::optional<KeyFolder> folder{};
    std::uint64_t work = 0;
    Duration in_cluster{};  // from its turn on this server to its outcome
    bool writes = false;
  };
  // What a call has waited for, beside its turn.
  struct Waits {
    Duration disk{};
    Duration network{};
  };

  // Returns the entry of the call, which may be new. It is valid until the next such call.
  Cost& of(const Sender& sender) {
    constexpr std::size_t kKept = 4096;
    const auto [entry, is_new] = costs_.try_emplace({sender.connection, sender.call});
    if (is_new) order_.push_back(entry->first);
    for (; order_.size() > kKept; order_.pop_front()) costs_.erase(order_.front());
    return entry->second;
  }

  // The core counts work and reads no clock. These functions convert by this machine's speed.
  void measured(std::uint64_t work, Duration took) {
    constexpr double kWeight = 1.0 / 16;
    us_per_unit_ += kWeight * (static_cast<double>(took.count() + 1) / static_cast<double>(work) -
                               us_per_unit_);
  }
  Duration time_of(std::uint64_t work) const {
    return Duration(static_cast<Duration::rep>(static_cast<double>(work) * us_per_unit_));
  }
  std::uint64_t work_of(Duration time) const {
    return static_cast<std::uint64_t>(static_cast<double>(time.count()) / us_per_unit_);
  }

 private:
  using Call = std::pair<std::uint64_t, std::uint64_t>;

  std::map<Call, Cost> costs_;
  std::deque<Call> order_;
  double us_per_unit_ = 0.02;
};

}  // namespace anchor::server
