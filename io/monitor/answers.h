#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace anchor::monitor {

// The parts of nodes' replies that are shown. A node may have an older or a newer version than
// this program: missing fields are left empty, and unknown ones are ignored.

struct Requests {
  std::uint64_t count = 0;  // since the node started
  std::uint64_t p50_us = 0;
  std::uint64_t p99_us = 0;
};

// How the leader replicates to a follower.
struct Replication {
  std::string state{};  // "probe", "replicate", "snapshot"
  std::uint64_t in_flight = 0;
  std::uint64_t sent_bytes = 0;  // of a snapshot
  std::uint64_t total_bytes = 0;
};

struct Peer {
  std::string id{};
  std::string http_address{};
  std::string role{};
  std::optional<std::uint64_t> match_index{};  // known only to the leader
  std::optional<std::uint64_t> last_contact_ms{};
  bool connected = true;
  bool reachable = true;  // from older versions, the same as `connected`
  bool blocked = false;   // large messages do not cross the path to it
  std::optional<std::uint64_t> round_trip_us{};
  std::optional<Replication> replication{};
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

// The answer to GET /status. It has many fields because it is a plain record of that answer.
struct Status {
  std::string id{};
  std::string role{};  // "Leader", "Follower", "Candidate" or "Learner"
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t revision = 0;
  std::string digest{};
  std::string leader_id{};  // empty if the node knows none
  // Voters whose votes the node requested but did not get. Empty if the node knows a leader or an
  // election is in progress. Older servers do not report them.
  std::vector<std::string> missing_votes{};
  std::string version{};
  std::string build_commit{};  // empty if the node does not report it
  std::string cluster_id{};    // empty if it is unknown, or the node has none
  std::uint64_t boot = 0;      // changes with each start
  std::uint64_t fsync_p99_us = 0;
  std::vector<Peer> peers{};
  std::optional<Requests> writes{};
  std::optional<Requests> reads{};
  std::optional<std::uint64_t> commit_p99_us{};
  std::optional<std::uint64_t> uptime_ms{};
  std::optional<std::uint64_t> keys{};
  std::optional<std::uint64_t> store_bytes{};
  std::optional<std::uint64_t> quota_bytes{};
  std::optional<std::uint64_t> stored_bytes{};
  std::optional<std::uint64_t> memory_holds_bytes{};
  bool short_of_disk = false;
  bool short_of_memory = false;
  // Why the node has been delaying or refusing writes; empty if it has not.
  std::string write_trouble{};
  // False if the node's data differs from the majority's; it then serves no requests.
  bool state_trusted = true;
  // Whether the node has committed writes that the leader's log contradicts.
  bool history_contradicts = false;
  bool slow_disk = false;
  // How long the disk has not finished a write; zero unless that exceeds an election timeout.
  std::uint64_t disk_stall_ms = 0;
  std::optional<Timing> timing{};
  std::uint64_t leader_priority = 0;
  std::vector<Warning> warnings{};
  // What the repair of the node's damaged data waits for; empty if there is none.
  std::string repair{};
  // The repair is for an incomplete last commit, and ends by itself.
  bool only_doubts = false;
  // What the takeover of etcd's directory waits for; empty if there is none.
  std::string takeover{};
  // False if the node waits to create or join a cluster, or for the first step of a repair.
  bool has_cluster = true;
  // False for a peer of an older version, of which a server knows only the role and the term.
  bool has_figures = true;
  // Set while requests wait long for their turn or are refused: the heaviest client.
  std::string overloaded_by{};
  std::vector<Backup> backups{};

  bool leads() const { return role == "Leader"; }
  // Returns whether both sizes are known, and differ.
  bool is_compressed() const { return store_bytes && stored_bytes && stored_bytes != store_bytes; }
  const Peer* peer(std::string_view peer_id) const;
};

// A membership change in progress.
struct Change {
  std::string kind{};
  std::string phase{};
  std::string id{};
  std::optional<double> progress{};  // 0 to 1
};

struct Member {
  std::string id{};
  std::string address{};
  std::string http_address{};
  bool learner = false;
};

struct Members {
  std::vector<Member> members{};
  std::optional<Change> change{};
  // In a joint configuration a majority of each set is needed. Older servers do not report them.
  std::vector<std::string> old_voters{};
  std::vector<std::string> new_voters{};
  std::string cluster_id{};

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

// Parse the replies of nodes. Nullopt if a reply does not come from a node of anchor.
std::optional<Status> parse_status(std::string_view json);
std::optional<Members> parse_members(std::string_view json);
std::optional<std::vector<Event>> parse_events(std::string_view json);
std::optional<KeyPage> parse_keys(std::string_view json);

// Returns whether the field cluster_id of a status says that the node is in no cluster.
bool is_no_cluster(std::string_view cluster_id);
// Returns the failed checks in the reply of /readyz, whose lines are "[-]name reason". Never empty.
std::string failed_checks(std::string_view lines);

}  // namespace anchor::monitor
