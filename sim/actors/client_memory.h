#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/replica/replica_io.h"

namespace anchor::sim {

// What a client knows from its answers.
struct ClientMemory {
  // Call with each outcome that is neither a refusal nor unknown.
  void learn(const Outcome& outcome);

  std::uint64_t ordinal = 0;
  // The last revision of each key that the client has seen.
  std::map<std::string, kv::Revision> seen{};
  std::string key{};
  // The highest revision of the store that the client has seen.
  kv::Revision newest{1};
  // Zero if no session is open. `sequence` is the number of its last answered write.
  kv::SessionId session{};
  std::uint64_t sequence = 0;
  bool in_session = false;     // whether the request in flight is the session's next write
  bool foreign = false;        // whether its answer tells nothing about the client's own affairs
  kv::LeaseId lease{};         // zero if the client has none
  kv::LeaseId last_lease{};    // the last that it has seen, which may have ended
  std::string lock{};          // that the client holds or requests
  LockAcquired locked{};       // token zero if the client holds none
  ReleaseLock last_release{};  // of the last lock that it held
  std::optional<RequestBody> old_request{};
  std::optional<kv::Revision> listed{};  // of which the client wants to read more

 private:
  void learn(const kv::CommandResult& result);
};

// Return the key's or the store's revision if the outcome reports it.
std::optional<kv::Revision> key_revision_in(const Outcome& outcome);
std::optional<kv::Revision> store_revision_in(const Outcome& outcome);

}  // namespace anchor::sim
