#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/sender.h"

namespace anchor {

// How much of a limited room each sender holds, so that those who fill it are refused first.
// Senders are hashed into a fixed number of counters, and may share one.
class Shares {
 public:
  std::uint64_t total() const { return total_; }

  void add(const Sender& sender, std::uint64_t amount) {
    total_ += amount;
    clients_[sender.client % kCounters] += amount;
    connections_[sender.connection % kCounters] += amount;
  }
  void remove(const Sender& sender, std::uint64_t amount) { add(sender, 0 - amount); }

  // Returns by how much the total may exceed `bound` for this sender: by up to a quarter, and the
  // less, the more the sender holds. One that holds half of the bound gets nothing.
  std::uint64_t extra_for(const Sender& sender, std::uint64_t bound) const {
    const std::uint64_t half = bound / 2;
    const auto unused = [half](std::uint64_t held) { return held < half ? half - held : 0; };
    return (7 * unused(clients_[sender.client % kCounters]) +
            unused(connections_[sender.connection % kCounters])) /
           16;
  }
  bool has_room(const Sender& sender, std::uint64_t bound) const {
    return total_ < bound || total_ - bound < extra_for(sender, bound);
  }

 private:
  static constexpr std::size_t kCounters = 512;

  std::uint64_t total_ = 0;
  std::array<std::uint64_t, kCounters> clients_{};
  std::array<std::uint64_t, kCounters> connections_{};
};

}  // namespace anchor
