#pragma once

#include <cstddef>

namespace anchor::etcd {

// Limits the renewals that one stream has handed to the replica. The replica would refuse those
// beyond its own limit, which ends their streams. The others wait in the stream, whose flow control
// then slows the client down.
//
// Busy streams get equal shares of a common room. Each may always have one renewal under way, so it
// never waits for another stream, and each of its answers is the time to hand over more.
class RenewalWindow {
 public:
  struct Room {
    // Half of the requests that may wait in a replica.
    std::size_t size = 5000;
    std::size_t renewals = 0;
    std::size_t busy_streams = 0;
  };

  // `room` must outlive this object.
  explicit RenewalWindow(Room& room) : room_(room) {}
  ~RenewalWindow() {
    while (renewals_ > 0) leave();
  }
  RenewalWindow(const RenewalWindow&) = delete;
  RenewalWindow& operator=(const RenewalWindow&) = delete;

  // Counts another renewal. Returns false if it must wait.
  bool enter() {
    if (renewals_ == 0) {
      ++room_.busy_streams;
    } else if (room_.renewals >= room_.size || renewals_ * room_.busy_streams >= room_.size) {
      return false;
    }
    ++renewals_;
    ++room_.renewals;
    return true;
  }
  // Call when a renewal is answered.
  void leave() {
    --room_.renewals;
    if (--renewals_ == 0) --room_.busy_streams;
  }

 private:
  Room& room_;
  std::size_t renewals_ = 0;
};

}  // namespace anchor::etcd
