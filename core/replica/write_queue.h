#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <utility>

#include "core/base/fair_queue.h"

namespace anchor {

// Requests for the leader are admitted in lanes, so that short commands do not queue behind long
// ones (UnappliedWork).
enum class Lane : std::uint8_t { kNoCommand, kShort, kLong };
inline constexpr std::array kLanes{Lane::kNoCommand, Lane::kShort, Lane::kLong};

template <typename Value>
struct ByLane {
  Value& operator[](Lane lane) { return values[std::to_underlying(lane)]; }
  const Value& operator[](Lane lane) const { return values[std::to_underlying(lane)]; }

  std::array<Value, kLanes.size()> values{};
};

// Requests that wait for their lane. Senders share each lane fairly. Pipelined writes must keep
// their order, so only the oldest request of a connection is in its lane.
class WriteQueue {
 public:
  struct Write {
    std::uint64_t id;
    Sender sender;
    Lane lane;
    std::uint64_t work;
  };

  std::size_t size() const { return size_; }
  // Returns the number of clients for which pop() has a request.
  std::size_t clients_in(Lane lane) const { return lanes_[lane].client_count(); }
  // Returns whether a new request would overtake another if it did not wait.
  bool is_ahead_of(const Sender& sender, Lane lane) const {
    return size_ > 0 && (!lanes_[lane].empty() || connections_.contains(sender.connection));
  }

  void push(const Write& write);
  // Returns the id of the next request. Requires: clients_in(lane) > 0.
  std::uint64_t pop(Lane lane);
  void erase_if(const std::function<bool(std::uint64_t id)>& is_unwanted);

 private:
  void enter_lane(const Write& write);

  std::map<std::uint64_t, std::list<Write>> connections_;
  ByLane<FairQueue<std::uint64_t>> lanes_;  // of connections
  std::size_t size_ = 0;
};

}  // namespace anchor
