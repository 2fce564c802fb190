#pragma once

#include <cstdint>
#include <utility>

namespace anchor::io {

// A free port of the loopback interface, reserved as long as this object lives. It is bound but not
// listened on: a server can take it over, and nothing else gets it while that server is down.
class ReservedPort {
 public:
  ReservedPort();
  ~ReservedPort();
  ReservedPort(ReservedPort&& other) noexcept
      : socket_(std::exchange(other.socket_, -1)), number_(other.number_) {}
  ReservedPort& operator=(ReservedPort&&) = delete;

  std::uint16_t number() const { return number_; }
  // Listens on the port, so that it is in use.
  void listen() const;

 private:
  int socket_;
  std::uint16_t number_ = 0;
};

}  // namespace anchor::io
