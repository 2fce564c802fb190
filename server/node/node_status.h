#pragma once

// How a node reports on itself and its cluster.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "io/monitor/answers.h"
#include "io/monitor/diagnosis.h"
#include "io/monitor/quota_advice.h"

namespace anchor::server {

class Node;

// The leader, as far as this node knows.
struct LeaderInfo {
  std::string id;
  std::string http_address;  // host:port

  friend bool operator==(const LeaderInfo&, const LeaderInfo&) = default;
};

// What a server says about itself. It has many fields because it is a plain record: one for each
// of GET /status.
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
    // It is connected, and has answered a recent ping if it gets any.
    bool reachable = false;
    // Small messages cross the path to it, but large ones do not.
    bool blocked = false;
    std::optional<std::uint64_t> round_trip_us{};  // nullopt until it was measured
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

  struct Scrub {
    std::uint64_t passes = 0;
    std::uint64_t read_bytes = 0;
    std::uint64_t findings = 0;
    std::optional<double> progress{};  // of the current pass
  };

  // What the server says about damage on its disk.
  struct Repairs {
    // What a repair waits for; nullopt if there is none. The server does not vote or serve then.
    std::optional<std::string> ongoing{};
    std::uint64_t recent = 0;  // RepairHistory::recent_count()
    std::optional<std::string> last{};
    bool only_doubts = false;  // as in repair::Repair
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
  std::optional<std::string> overloaded_by{};  // the heaviest client
  bool slow_disk = false;
  // The age of the oldest unfinished write, if that is more than an election timeout.
  std::optional<std::uint64_t> disk_stall_ms{};
  std::uint64_t fsync_p99_us = 0;
  // From an entry's append to its commit. Only on the leader.
  std::uint64_t commit_p99_us = 0;
  std::optional<monitor::Timing> timing{};  // nullopt unless the server is a member
  std::uint64_t leader_priority = 0;
  Requests writes{};
  Requests reads{};
  std::uint64_t keys = 0;
  std::uint64_t store_bytes = 0;
  std::uint64_t quota_bytes = 0;
  std::uint64_t stored_bytes = 0;
  std::uint64_t memory_holds_bytes = 0;
  std::uint64_t uptime_ms = 0;
  std::string version{};
  std::string build_commit{};
  std::uint64_t cluster_id = 0;
  std::uint64_t boot = 0;
  std::optional<Scrub> scrub{};  // nullopt unless the server is a member
  // What the takeover of etcd's directory waits for, while there is one.
  std::optional<std::string> takeover{};
  Repairs repairs{};
  std::vector<monitor::Backup> backups{};
  std::vector<monitor::Warning> warnings{};
  std::optional<Tls> tls{};                       // nullopt without TLS
  std::optional<monitor::Diagnosis> diagnosis{};  // nullopt unless the server is a member
};

// The members of the cluster, as this server knows them.
struct ClusterMembers {
  struct Member {
    std::string id{};
    std::string address{};
    std::string http_address{};
    bool learner = false;
    bool leader = false;
  };
  // A change of the members that is still in progress.
  struct Change {
    std::string kind{};
    std::string phase{};
    // The member that changes, if it is only one.
    std::optional<std::string> id{};
    // How far a learner has caught up, from 0 to 1. Known only to the leader.
    std::optional<double> progress{};
  };

  std::uint64_t cluster_id = 0;
  std::vector<Member> members{};
  std::optional<Change> change{};
  // While the voters change, each decision needs a majority of both sets. Otherwise both are empty.
  std::vector<std::string> old_voters{};
  std::vector<std::string> new_voters{};
};

inline constexpr const char* kLogBeingReplaced =
    "catching up with a leader, to replace its damaged log";

// One condition of a server's readiness.
struct HealthCheck {
  std::string name{};
  std::optional<std::string> failure{};  // why the check fails; nullopt if it passes
  // The failure is reported, but the server can still serve requests.
  bool bearable = false;
};

// Leaves out what only the whole server knows: requests, repairs, backups, TLS, the uptime and the
// diagnosis.
NodeStatus status_of(const Node& node);
// Returns the quota that suits this server's memory if values compress as they do now.
std::uint64_t memory_holds_bytes(const Node& node);
monitor::HeldData held_data(const Node& node);
ClusterMembers members_of(const Node& node);
std::vector<HealthCheck> health_of(const Node& node);

}  // namespace anchor::server
