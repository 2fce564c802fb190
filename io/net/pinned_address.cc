#include "io/net/pinned_address.h"

namespace anchor::io {
namespace {

// Returns the position of the '@' in a pinned address; npos for any other text.
std::size_t pin_position(const std::string& address) {
  const std::size_t at = address.find('@');
  const bool pinned = at > 0 && at < address.find_first_of(":[") && address.contains(':');
  return pinned ? at : std::string::npos;
}

}  // namespace

std::string pinned_address(const HostPort& name, const std::string& ip) {
  return name.host + "@" + to_text(HostPort{ip, name.port});
}

std::string dialled_address(const std::string& address) {
  const std::size_t at = pin_position(address);
  return at == std::string::npos ? address : address.substr(at + 1);
}

std::string named_address(const std::string& address) {
  const std::size_t at = pin_position(address);
  if (at == std::string::npos) return address;
  return address.substr(0, at) + address.substr(address.rfind(':'));
}

}  // namespace anchor::io
