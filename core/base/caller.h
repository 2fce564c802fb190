#pragma once

#include <cstdint>

#include "core/base/sender.h"
#include "core/base/strong.h"

namespace anchor {

struct UserIdTag;
// Never reused, not even for a new user with the same name. Zero means no user.
using UserId = Strong<UserIdTag>;

// On whose behalf a request is made. The server that receives the request fills this in; the rights
// are checked where the request is decided. The default is an anonymous client.
struct Caller {
  enum class Kind : std::uint8_t {
    kClient,
    kLock,    // a server takes or releases a client's lock; `write` then also allows reading
    kServer,  // a server's own request, which needs no rights
  };

  // `cause` is the client in whose turn the request runs.
  static constexpr Caller server(const Sender& cause = {}) {
    return {.kind = Kind::kServer, .sender = cause};
  }
  bool is_server() const { return kind == Kind::kServer; }

  UserId user{};
  // The number of the token or password that the client has presented. For a certificate, the
  // user's id.
  std::uint64_t credential = 0;
  Kind kind = Kind::kClient;
  // Not a part of the identity: it is neither compared nor encoded.
  Sender sender{};

  friend bool operator==(const Caller& a, const Caller& b) {
    return a.user == b.user && a.credential == b.credential && a.kind == b.kind;
  }
};

}  // namespace anchor
