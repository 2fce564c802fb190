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
      : socket_(std::exchange(other.socket_, -1)), host_(other.host_), number_(other.number_) {}
  ReservedPort& operator=(ReservedPort&&) = delete;

  // Returns "127.0.0.1", or "::1" on a machine without IPv4.
  const char* host() const { return host_; }
  std::uint16_t number() const { return number_; }
  // Listens on the port, so that it is in use.
  void listen() const;

 private:
  int socket_ = -1;
  const char* host_ = nullptr;
  std::uint16_t number_ = 0;
};

}  // namespace anchor::io
