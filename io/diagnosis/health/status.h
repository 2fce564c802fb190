#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "io/text/json_fields.h"

namespace anchor::monitor {

// What a node says about itself and its cluster. The server fills these types, and its peers and
// anchorctl read them. Each field has one row in answers.cc, which gives its JSON.

enum class Role : std::uint8_t { kLeader, kFollower, kCandidate, kLearner };
// Returns "Leader", for example.
std::string_view name_of(Role role);

// Statistics of clients' requests.
struct Requests {
  std::uint64_t count = 0;  // since the node started
  // Percentiles of the newest requests, from arrival to answer.
  std::uint64_t p50_us = 0;
  std::uint64_t p99_us = 0;
};

// How the leader replicates to a follower.
struct Replication {
  std::string state{};           // "probe", "replicate" or "snapshot"
  std::uint64_t in_flight = 0;   // messages
  std::uint64_t sent_bytes = 0;  // of a snapshot
  std::uint64_t total_bytes = 0;
};

struct Peer {
  std::string id{};
  std::string address{};
  std::string http_address{};
  // As far as the node knows: it knows its own role and the leader, and which others vote.
  Role role = Role::kFollower;
  bool connected = true;
  bool reachable = true;  // it is connected, and has answered a recent ping if it gets any
  bool blocked = false;   // small messages cross the path to it, but large ones do not
  std::optional<std::uint64_t> round_trip_us{};  // nullopt until it was measured
  // Known only to the leader.
  std::optional<std::uint64_t> match_index{};
  std::optional<std::uint64_t> last_contact_ms{};
  std::optional<Replication> replication{};
};

// Why a node knows no leader. Empty until an election has had time to finish.
struct NoLeader {
  std::string reason{};                      // one line
  std::vector<std::string> missing_votes{};  // the voters whose votes it requested in vain

  bool empty() const { return reason.empty(); }
};

// What a node has measured, and how long it waits because of that (core/raft/waits.h).
struct Timing {
  std::uint64_t configured_timeout_ms = 0;
  std::uint64_t election_timeout_ms = 0;
  std::uint64_t vote_wait_ms = 0;
  std::uint64_t loop_lag_us = 0;
  bool starved = false;
  std::uint64_t recent_elections = 0;  // within kRecentElections
};

// Something that a node's log warns of, for as long as it lasts.
struct Warning {
  std::string text{};
  std::string next{};   // the recommended action
  bool chosen = false;  // it follows from the node's options, so it is only information
  friend bool operator==(const Warning&, const Warning&) = default;
};

// A continuous backup, as its agent has last reported it to the cluster.
struct Backup {
  std::string target{};
  std::uint64_t age_ms = 0;  // of the oldest write that the backup may lack
  std::uint64_t age_limit_ms = 0;
  std::uint64_t report_age_ms = 0;
  bool restorable = false;

  bool is_behind() const { return age_ms > age_limit_ms; }
};

struct Scrub {
  std::uint64_t passes = 0;
  std::uint64_t read_bytes = 0;
  std::uint64_t findings = 0;
  std::optional<double> progress{};  // of the current pass
};

// What a node says about damage on its disk.
struct Repairs {
  // What a repair waits for; nullopt if there is none. The node does not vote or serve then.
  std::optional<std::string> ongoing{};
  std::uint64_t recent = 0;  // RepairHistory::recent_count()
  std::optional<std::string> last{};
  bool only_doubts = false;  // the repair is for an incomplete last commit, and ends by itself

  bool empty() const { return !ongoing && !last; }
};

struct Tls {
  bool transition = false;
  std::set<std::string> plain_peers{};    // ids
  std::set<std::string> plain_clients{};  // hosts
};

// Returns whether the field cluster_id of a status says that the node is in no cluster.
bool is_no_cluster(std::string_view cluster_id);

// The answer to GET /status, without its diagnosis.
struct Status {
  std::string id{};
  Role role = Role::kFollower;
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::string leader_id{};  // empty if the node knows none
  std::optional<std::string> leader_http_address{};
  NoLeader no_leader{};
  std::vector<Peer> peers{};
  // The number of entries that each peer lacks. Known only to the leader.
  std::map<std::string, std::uint64_t> replication_lag{};
  std::uint64_t revision = 0;
  // In hexadecimal digits, like the cluster's id: some JSON parsers do not hold 64 bits exactly.
  std::string digest{};
  // False if the node's data differs from the majority's; it then serves no requests.
  bool state_trusted = true;
  // Whether the node has committed writes that the leader's log contradicts.
  bool history_contradicts = false;
  bool short_of_disk = false;
  bool short_of_memory = false;
  // Why the node has been delaying or refusing writes (WriteTrouble); empty if it has not.
  std::string write_trouble{};
  // Set while requests wait long for their turn or are refused: the heaviest client.
  std::string overloaded_by{};
  bool slow_disk = false;
  // How long the disk has not finished a write; zero unless that exceeds an election timeout.
  std::uint64_t disk_stall_ms = 0;
  std::uint64_t fsync_p99_us = 0;
  std::uint64_t commit_p99_us = 0;  // from an entry's append to its commit; only on the leader
  std::optional<Timing> timing{};   // nullopt unless the node is a member
  std::uint64_t leader_priority = 0;
  Requests writes{};
  Requests reads{};
  std::uint64_t keys = 0;
  std::uint64_t store_bytes = 0;
  std::uint64_t quota_bytes = 0;
  std::uint64_t stored_bytes = 0;
  std::uint64_t memory_holds_bytes = 0;  // zero unless the node is a member
  std::uint64_t uptime_ms = 0;
  std::string version{};
  std::string build_commit{};
  std::string cluster_id{};
  std::uint64_t boot = 0;        // changes with each start
  std::optional<Scrub> scrub{};  // nullopt unless the node is a member
  // What the takeover of etcd's directory waits for, while there is one.
  std::optional<std::string> takeover{};
  Repairs repairs{};
  std::vector<Backup> backups{};
  std::vector<Warning> warnings{};
  std::optional<Tls> tls{};  // nullopt without TLS

  bool leads() const { return role == Role::kLeader; }
  // False if the node waits to create or join a cluster, or for the first step of a repair.
  bool has_cluster() const { return !is_no_cluster(cluster_id); }
  // Returns the id of the node's cluster; empty if it has none.
  std::string cluster() const { return has_cluster() ? cluster_id : ""; }
  bool is_compressed() const { return stored_bytes != store_bytes; }
  const Peer* peer(std::string_view peer_id) const;
};

// A membership change in progress.
struct Change {
  std::string kind{};
  std::string phase{};
  std::string id{};  // of the member that changes; empty unless it is only one
  // How far a learner has caught up, from 0 to 1. Known only to the leader.
  std::optional<double> progress{};
};

struct Member {
  std::string id{};
  std::string address{};
  std::string http_address{};
  bool learner = false;
  bool leader = false;
};

// The answer to GET /members.
struct Members {
  std::string cluster_id{};
  std::vector<Member> members{};
  std::optional<Change> change{};
  // While the voters change, each decision needs a majority of both sets. Otherwise both are empty.
  std::vector<std::string> old_voters{};
  std::vector<std::string> new_voters{};

  const Member* member(std::string_view id) const;
};

struct Event {
  std::uint64_t serial = 0;  // assigned by this program: from 1, in order of arrival
  std::uint64_t number = 0;  // assigned by the node
  std::string time{};        // "2026-01-01T00:00:00.000Z"
  std::string level{};       // "info", "warn" or "error"
  std::string node{};
  std::string message{};
  std::string fields{};  // the other fields: "name=value ..."
};

struct KeyValue {
  std::string key{};
  std::uint64_t mod_revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;
};

struct KeyPage {
  std::uint64_t revision = 0;
  std::uint64_t count = 0;
  bool more = false;
  std::vector<KeyValue> keys{};
};

io::Json status_json(const Status& status);
io::Json members_json(const Members& members);
// Returns the field `backups` of a status.
io::Json backups_json(const std::vector<Backup>& backups);
// Returns the fields of a status that a file for a bug report may contain.
std::vector<io::SharedField> shared_status_fields();

// Parse the replies of nodes. Nullopt if a reply does not come from a node of anchor. A node may
// have another version than this program: missing fields are left empty, and unknown ones ignored.
std::optional<Status> parse_status(std::string_view json);
std::optional<Members> parse_members(std::string_view json);
std::optional<std::vector<Event>> parse_events(std::string_view json);
std::optional<KeyPage> parse_keys(std::string_view json);

// Returns the failed checks in the reply of /readyz, whose lines are "[-]name reason". Never empty.
std::string failed_checks(std::string_view lines);

}  // namespace anchor::monitor
