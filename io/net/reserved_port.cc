#include "io/net/reserved_port.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

#include "core/base/assert.h"
#include "io/net/socket_address.h"

namespace anchor::io {

ReservedPort::ReservedPort() {
  for (const char* host : {"127.0.0.1", "::1"}) {
    const sockaddr_storage address = *numeric_address({host, 0});
    socket_ = ::socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ANCHOR_ASSERT(socket_ >= 0);
    // Two sockets may share a port if both set this option and neither listens yet.
    const int yes = 1;
    ANCHOR_ASSERT(::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) == 0);
    if (::bind(socket_, reinterpret_cast<const sockaddr*>(&address), size_of(address)) == 0) {
      host_ = host;
      number_ = local_port(socket_);
      return;
    }
    ANCHOR_ASSERT(errno == EADDRNOTAVAIL);
    ::close(socket_);
  }
  ANCHOR_ASSERT(host_ != nullptr, "the loopback interface has no address");
}

ReservedPort::~ReservedPort() {
  if (socket_ >= 0) ::close(socket_);
}

void ReservedPort::listen() const {
  ANCHOR_ASSERT(::listen(socket_, 1) == 0);
}

}  // namespace anchor::io
