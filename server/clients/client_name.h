#pragma once

#include <cstdint>
#include <string>

#include "core/base/caller.h"
#include "core/base/hash.h"
#include "io/serving/http_server.h"

namespace anchor::server {

// A client is its user, or without one the name in its certificate, or else its host.
struct ClientName {
  UserId user{};
  std::string certificate{};
  std::string host{};

  static ClientName of(const io::HttpPeer& peer) {
    return {.certificate = peer.certificate ? peer.certificate->common_name : "",
            .host = peer.host()};
  }

  // Returns the number for Sender::client.
  std::uint64_t number() const {
    if (user != UserId()) return user.value();
    return certificate.empty() ? hash_bytes(as_bytes(host)) : hash_bytes(as_bytes(certificate), 1);
  }
};

}  // namespace anchor::server
