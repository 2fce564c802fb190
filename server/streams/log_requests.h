#pragma once

#include <uv.h>

#include <cstddef>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "core/base/shares.h"
#include "io/loop/work_lane.h"
#include "server/node/node.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// A backup asks for committed entries.
struct LogRequest {
  std::optional<raft::Index> from{};  // nullopt: no entries, only the position
  std::uint64_t known_level = 0;  // the newest level that the agent reads; zero if it names none
};

struct LogExcerpt {
  raft::ClusterId cluster_id;
  // The last entry that the server had applied, and the revision and the level after it.
  raft::Index applied_index;
  kv::Revision revision;
  std::uint64_t feature_level = 1;
  std::uint64_t time_s = 0;  // NodeClock::Time::reached_s
  // The first entries of the request, as the log stores them.
  std::string records{};
  // storage::mark_of() the entry before them; empty if the log does not have it.
  std::string previous{};
};

// Serves these requests. Reading and encoding run beside the loop. The log is never kept for a
// client, so a slow backup costs no space.
class LogRequests {
 public:
  using Answer = std::expected<LogExcerpt, ApiError>;

  // `node` must outlive all calls.
  LogRequests(uv_loop_t* loop, const Node& node)
      : node_(node), lane_(loop, io::WorkLane::Serves::kClients) {}

  // Calls `answered` once, unless close() comes first.
  void take(const LogRequest& request, const Sender& sender, std::function<void(Answer)> answered);
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  const Node& node_;
  Shares waiting_;
  io::WorkLane lane_;
};

}  // namespace anchor::server
