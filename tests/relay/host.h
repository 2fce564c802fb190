#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace anchor::relay {

// A machine as the network sees it: a network namespace with a loopback and the interface wire0,
// whose packets this program carries.
class Host {
 public:
  // The host has the address 10.77.0.`number`. Requires: 1 <= number <= 254; may_make_hosts().
  explicit Host(std::uint8_t number);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  const std::string& address() const { return address_; }
  // Returns a non-blocking descriptor. Each read or write transfers one packet.
  int wire() const { return wire_; }
  // Returns a descriptor for setns(2).
  int network_namespace() const { return namespace_; }
  // From now on the calling thread creates its sockets on this host.
  void enter() const;

 private:
  std::string address_;
  int wire_ = -1;
  int namespace_ = -1;
};

// Returns whether this process may make hosts. If necessary, the process becomes root in a user
// namespace of its own. Requires: no thread has been started yet.
bool may_make_hosts();

}  // namespace anchor::relay
