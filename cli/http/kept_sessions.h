#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace anchor::cli {

// A session on a server. Writes in a session take effect exactly once (docs/use/consistency.md).
struct WriteSession {
  std::string cluster_id{};  // see ClientOptions::session_scope
  std::uint64_t id = 0;
  std::uint64_t next_sequence = 1;
  std::chrono::steady_clock::time_point expires{};  // earlier than the expiry on the server
};

// Sessions that processes of this user leave to later ones, so that not every `anchorctl put` opens
// a new one (docs/internals/decisions/0024). They are kept in shared memory because it is empty
// after a reboot: with an outdated sequence number, a write would get the reply to an earlier
// write.
class KeptSessions {
 public:
  // `name` is the name of the shared memory. Tests use their own.
  explicit KeptSessions(std::string name = default_name()) : name_(std::move(name)) {}

  // Takes a session of this cluster. No other process gets the session until it is put back, even
  // if this process crashes. Returns nullopt if there is no session or the shared memory cannot be
  // used.
  std::optional<WriteSession> take(const std::string& cluster_id);
  // Returns false if the session could not be stored.
  bool put_back(const WriteSession& session);

 private:
  static std::string default_name();

  std::string name_;
};

}  // namespace anchor::cli
