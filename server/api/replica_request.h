#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "core/kv/commands/command.h"
#include "core/replica/replica_io.h"
#include "io/http/http_message.h"
#include "server/api/entity_tags.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// How to list many keys: in pages, each of which ends at the limit or after a few megabytes.
struct PageOptions {
  std::uint64_t limit = 0;  // zero: no limit
  bool keys_only = false;
  bool count_only = false;
  bool reverse = false;
  // If set, the page has one level of folders below a prefix of this size.
  std::optional<std::size_t> folders_after{};
};

// What the answer to a request under /auth shows.
struct AccessAnswer {
  enum class Subject : std::uint8_t { kStatus, kUsers, kRoles, kChange };
  Subject subject{};
  std::string name{};   // of one user or role; empty for all
  std::string token{};  // a new token, which only this answer contains
};

// What the rendering of an outcome needs to know about the request.
struct AnswerOptions {
  bool writes = false;  // the request may change the store
  bool want_previous = false;
  bool large = false;  // the answer may be large, and is built in one piece
  ErrorStyle error_style = ErrorStyle::kLine;
  // For a read: the entity tags in its If-Match and If-None-Match headers.
  std::optional<EntityTags> required{};
  EntityTags known{};
  // The write is in a transaction that compares the key's revision with several entity tags
  // (key_routes.cc).
  bool compares_tags = false;
  bool sets_level = false;
  // Set if the command needs a new feature level: returns the error for a lower one.
  ApiError (*level_error)() = nullptr;
  kv::LeaseId lease{};  // the one asked about, or the one that such a write gives the key
  PageOptions page{};
  std::shared_ptr<const AccessAnswer> access{};
};

// A request for the replica: to read or write keys, leases, locks, sessions or settings.
struct ReplicaRequest {
  std::variant<kv::Command, Read, kv::LeaseQuery, AcquireLock, ReleaseLock> body;
  AnswerOptions answer;
  // Set if the client prefers a redirect to the leader: the target for it.
  std::optional<std::string> redirect_target{};
  bool expands_values = false;  // and is refused if they do not fit into the memory
};

// Returns a write whose answer and errors are JSON.
ReplicaRequest json_write(kv::CommandBody body,
                          const std::optional<kv::SessionWrite>& session = std::nullopt);

// Renders the outcome of a request. Each kind of outcome has a function render() in the file of its
// route; errors are rendered here.
io::HttpResponse render(const Outcome& outcome, const AnswerOptions& options,
                        const std::optional<LeaderInfo>& leader);
// Renders the answer to a request with a redirect_target on a server that is not the leader.
io::HttpResponse render_redirect(const ReplicaRequest& request,
                                 const std::optional<LeaderInfo>& leader, bool uses_tls = false);

}  // namespace anchor::server
