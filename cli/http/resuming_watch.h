#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <stop_token>
#include <string>

#include "cli/http/answer.h"
#include "cli/http/client.h"

namespace anchor::cli {

struct WatchQuery {
  std::string key{};
  bool prefix = false;     // all keys that begin with `key`
  bool previous = false;   // changes include the previous key-value
  std::uint64_t from = 1;  // the first revision
  // If not zero, the watch ends after this revision, and `from` may be zero: the oldest change.
  std::uint64_t to = 0;
  // If false, the watch also ends with its connection, and the client turns to another endpoint.
  bool resumes = true;
  // Called whenever a server has sent something. May be empty.
  std::function<void()> heard{};
  // Called after the last change of each revision. May be empty.
  std::function<void(std::uint64_t revision)> completed{};
  // Called when all changes up to `to` have arrived. May be empty.
  std::function<void()> reached_end{};
  // Called when the connection is lost, and when it is restored. May be empty.
  std::function<void(const std::string&)> note{};
  std::stop_token stop{};
};

using WatchGoesOn = std::expected<bool, Failure>;
// Receives "put" or "delete", and the event's data as in the HTTP API.
using TakeChange = std::function<WatchGoesOn(const std::string& type, const Json& change)>;

// Passes each change to `take`, once and in order, until `take` or the stop token ends the watch.
// Once the watch has begun, it continues on any endpoint and waits for an unavailable cluster. It
// fails if another cluster has taken the place of its own.
std::expected<void, Failure> follow_changes(Client& client, const WatchQuery& query,
                                            const TakeChange& take);

}  // namespace anchor::cli
