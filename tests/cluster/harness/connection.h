#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/tls/tls_engine.h"
#include "tests/cluster/harness/eventually.h"

namespace anchor::cluster {

// Returns "127.0.0.1", or "::1" in a network without IPv4.
const char* loopback_host();

// The address at which a server listens.
struct Endpoint {
  std::uint16_t port = 0;
  std::string address = loopback_host();

  std::string text() const;
};

// A blocking TCP connection, for bytes of any kind.
class Connection {
 public:
  static Result<Connection> open(std::uint16_t port) { return open(Endpoint{.port = port}); }
  static Result<Connection> open(const Endpoint& endpoint, Duration patience = kPatience);
  Connection(Connection&& other) noexcept;
  Connection& operator=(Connection&& other) noexcept;
  ~Connection();

  // Completes a TLS handshake with a server whose certificate must be valid for `host`. All further
  // data is encrypted.
  Result<void> start_tls(const io::TlsContext& context, const std::string& host);
  // Requires: start_tls() has succeeded.
  const io::Certificate& server_certificate() const { return *tls_->certificate(); }

  // Returns an error if the other side has closed the connection.
  Result<void> send(std::string_view bytes);
  // Returns at least one byte; an empty string if the other side sends no more data.
  Result<std::string> receive(Duration patience = kPatience);
  // Returns all data until the other side closes or resets the connection. Returns an error if it
  // does not.
  Result<std::string> receive_all();
  // Closes the sending side of the connection.
  void finish();

 private:
  explicit Connection(int socket) : socket_(socket) {}

  Result<void> send_to_socket(std::string_view bytes);
  Result<std::string> receive_from_socket(Duration patience);

  int socket_;                          // -1: moved from
  std::unique_ptr<io::TlsEngine> tls_;  // null for a plain connection
};

}  // namespace anchor::cluster
