#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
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

// Writes with the same number keep their order: all pipelined ones of a connection.
inline std::uint64_t line_number(const Sender& sender, Lane lane) {
  return 2 * sender.connection + (sender.unordered && lane == Lane::kLong ? 1 : 0);
}

// Requests that wait for their lane. Senders share each lane fairly. Only the head of each line is
// in its lane.
class WriteQueue {
 public:
  struct Write {
    std::uint64_t id;
    Sender sender;
    Lane lane;
    std::uint64_t work;
  };

  std::size_t size() const { return size_; }
  // Returns about the number of clients for which pop() has a request; zero if there is none.
  std::size_t clients_in(Lane lane) const { return lanes_[lane].client_count(); }
  // Returns whether a new request would overtake another if it did not wait.
  bool is_ahead_of(const Sender& sender, Lane lane) const {
    const std::uint64_t line = line_number(sender, lane);
    return line == paused_ || (size_ > 0 && (!lanes_[lane].empty() || lines_.contains(line)));
  }

  void push(const Write& write);
  // Returns the id of the next request. Requires: clients_in(lane) > 0.
  std::uint64_t pop(Lane lane);
  // Has no effect unless the request waits here.
  void erase(std::uint64_t id, const Sender& sender, Lane lane);
  // Holds back the requests of a line until resume(). Requires: no other line is paused.
  void pause(std::uint64_t line);
  void resume();

 private:
  void leave_lane(Lane lane);
  void enter_lane(const Write& write);
  bool is_head(const Write& write) const;

  std::map<std::uint64_t, std::list<Write>> lines_;
  // A lane may still have erased heads, unless it has no others.
  ByLane<FairQueue<Write>> lanes_;
  ByLane<std::size_t> heads_;
  std::optional<std::uint64_t> paused_;
  std::size_t size_ = 0;
};

}  // namespace anchor
