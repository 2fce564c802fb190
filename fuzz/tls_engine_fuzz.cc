// Connects two TLS engines through a network that splits, changes, drops, repeats and invents
// bytes, during the handshake and after it. Each side must receive a prefix of what the other has
// sent, and all of it if the network has only split the bytes. An error must be final, and a client
// certificate must never open a peer port. An input that begins like a TLS record goes to a server
// as it is instead.
//
// Keys and handshakes are random, so a failing input may need several runs to fail again.

#include <utility>

#include "core/base/assert.h"
#include "fuzz/decisions.h"
#include "io/tls/tls_engine.h"
#include "tests/io/test_authority.h"

namespace anchor::io {
namespace {

struct Side {
  TlsEngine engine;
  std::string sent{};
  std::string received{};
  bool closed = false;
};

void deliver(Side& from, Side& to, std::size_t size = SIZE_MAX) {
  const std::string piece = from.engine.output().substr(0, size);
  from.engine.output().erase(0, size);
  const bool had_failed = to.engine.failed();
  const std::size_t before = to.received.size();
  const Result<void> taken = to.engine.receive(piece, to.received);
  ANCHOR_ASSERT(taken || !taken.error().message.empty());
  ANCHOR_ASSERT(!had_failed || (!taken && to.received.size() == before));
  ANCHOR_ASSERT(from.sent.starts_with(to.received));
  ANCHOR_ASSERT(to.received.empty() || to.engine.established());
}

void tamper(std::string& bytes, std::size_t at, fuzz::Decisions& decisions) {
  std::string invented(decisions.below(256), '\0');
  const std::size_t removed = decisions.coin() ? invented.size() : decisions.below(256);
  if (decisions.coin()) {
    invented = bytes.substr(0, invented.size());
  } else {
    for (char& byte : invented) byte = static_cast<char>(decisions.below(256));
  }
  bytes.replace(at % (bytes.size() + 1), removed, invented);
}

// Returns whether the action has tampered with the bytes.
bool act(Side& from, Side& to, fuzz::Decisions& decisions) {
  const std::uint64_t action = decisions.below(6);
  const std::size_t high = decisions.below(256);
  const std::size_t size = 256 * high + decisions.below(256);
  if (action < 3) {
    deliver(from, to, action == 0 ? high : size);
  } else if (action == 3 && !from.closed) {
    const std::string data(size, static_cast<char>(from.sent.size()));
    from.engine.send(data);
    from.sent += data;
  } else if (action == 4 && from.engine.established() && !std::exchange(from.closed, true)) {
    from.engine.close();
  } else if (action == 5) {
    tamper(from.engine.output(), size, decisions);
  }
  return action == 5;
}

void connect(ByteView input) {
  static const TestAuthority kAuthority;
  static const TlsContext kPeerPort = kAuthority.context(kAuthority.server("a"));
  static const TlsContext kHttpPort =
      kAuthority.context(kAuthority.server("a"), TlsContext::Expects::kOptionalCertificate);
  static const TlsContext kUser = kAuthority.context(kAuthority.client("anna"));

  if (!input.empty() && begins_tls(as_text(input).front())) {
    std::string received;
    TlsEngine server(kHttpPort);
    const Result<void> taken = server.receive(as_text(input), received);
    ANCHOR_ASSERT(taken.has_value() != server.failed() && !server.established() &&
                  received.empty());
    return;
  }

  fuzz::Decisions decisions(input);
  const bool from_user = decisions.coin();
  const bool to_peer_port = decisions.coin();
  Side client{TlsEngine(from_user ? kUser : kPeerPort, "a")};
  Side server{TlsEngine(to_peer_port ? kPeerPort : kHttpPort)};
  bool tampered = false;
  for (int step = 0; step < 64 && decisions.any_left(); ++step) {
    tampered |= decisions.coin() ? act(client, server, decisions) : act(server, client, decisions);
  }
  while (!client.engine.output().empty() || !server.engine.output().empty()) {
    deliver(client, server);
    deliver(server, client);
  }
  if (from_user && to_peer_port) {
    ANCHOR_ASSERT(!server.engine.established());
  } else if (!tampered) {
    ANCHOR_ASSERT(server.received == client.sent && client.received == server.sent);
    ANCHOR_ASSERT(server.engine.input_ended() == client.closed);
  }
}

}  // namespace
}  // namespace anchor::io

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::io::connect(std::as_bytes(std::span(data, size)));
  return 0;
}
