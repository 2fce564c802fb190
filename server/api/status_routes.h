#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "io/http/http_message.h"
#include "io/monitor/diagnosis.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /status.
struct StatusRequest {};

// The content of its answer, which the node fills in.
struct NodeStatus {
  enum class Role : std::uint8_t { kLeader, kFollower, kCandidate, kLearner };

  // How the leader replicates its log to a peer.
  struct Replication {
    std::string_view state{};     // "probe", "replicate" or "snapshot"
    std::uint64_t in_flight = 0;  // messages
    // Progress of the snapshot that the peer receives.
    std::uint64_t sent_bytes = 0;
    std::uint64_t total_bytes = 0;
  };

  struct PeerStatus {
    std::string id{};
    std::string address{};
    std::string http_address{};
    // As far as this server knows: it knows its own role and the leader, and which others vote.
    Role role = Role::kFollower;
    bool connected = false;
    // Known to the leader only.
    std::optional<std::uint64_t> match_index{};
    std::optional<std::uint64_t> last_contact_ms{};
    std::optional<Replication> replication{};
  };

  // Statistics of clients' requests.
  struct Requests {
    std::uint64_t count = 0;  // since the process started
    // Percentiles of the newest requests, from arrival to answer.
    std::uint64_t p50_us = 0;
    std::uint64_t p99_us = 0;
  };

  // Why there is no leader, on one line, and the ids of the voters whose votes are missing.
  struct NoLeader {
    std::string reason{};
    std::vector<std::string> missing_votes{};
  };

  struct Tls {
    bool transition = false;
    std::set<std::string> plain_peers{};    // ids
    std::set<std::string> plain_clients{};  // hosts
  };

  std::string node_id{};
  Role role = Role::kFollower;
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  // Nullopt while no leader is known.
  std::optional<std::string> leader_id{};
  std::optional<std::string> leader_http_address{};
  // Set only after an election has had time to finish.
  std::optional<NoLeader> no_leader{};
  std::vector<PeerStatus> peers{};
  // Number of entries that each peer lacks. Filled in only on the leader.
  std::map<std::string, std::uint64_t> replication_lag{};
  std::uint64_t revision = 0;
  std::uint64_t digest = 0;
  // Whether the digest matches the majority's, as far as this server knows (Replica::serves).
  bool state_trusted = true;
  // Whether the leader's log contradicts what this server committed (raft::HistoriesContradict).
  bool history_contradicts = false;
  // Whether the disk, or the memory, is nearly full.
  bool short_of_disk = false;
  bool short_of_memory = false;
  // Why writes have been delayed or refused for more than a moment (WriteTrouble).
  std::optional<std::string_view> write_trouble{};
  bool slow_disk = false;
  std::uint64_t fsync_p99_us = 0;
  // From an entry's append to its commit. Only on the leader.
  std::uint64_t commit_p99_us = 0;
  Requests writes{};
  Requests reads{};
  std::uint64_t keys = 0;
  std::uint64_t store_bytes = 0;
  std::uint64_t quota_bytes = 0;
  std::uint64_t uptime_ms = 0;
  std::string version{};
  std::uint64_t cluster_id = 0;
  std::uint64_t boot = 0;
  std::optional<Tls> tls{};                       // nullopt without TLS
  std::optional<monitor::Diagnosis> diagnosis{};  // nullopt unless the server is a member
};

std::string_view role_name(NodeStatus::Role role);
io::HttpResponse render_status(const NodeStatus& status);

// GET /livez and /readyz.
struct HealthRequest {
  enum class Kind : std::uint8_t { kLive, kReady };
  Kind kind = Kind::kReady;
  std::vector<std::string> excluded{};  // names of checks
};

std::expected<HealthRequest, ApiError> parse_health(const io::HttpRequest& request,
                                                    const HttpTarget& target);

// One line of the answer.
struct HealthCheck {
  std::string name{};
  std::optional<std::string> failure{};  // why the check fails; nullopt if it passes
  // The failure is reported, but the server can still serve requests.
  bool bearable = false;
};

// Returns 503 if a check fails that is neither bearable nor in `excluded`, and 400 if `excluded`
// names an unknown check.
io::HttpResponse render_health(const std::vector<HealthCheck>& checks,
                               const std::vector<std::string>& excluded);

}  // namespace anchor::server
