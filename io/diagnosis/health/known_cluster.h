#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/released_texts.h"
#include "core/base/time.h"
#include "io/diagnosis/health/status.h"
#include "io/system/wall_clock.h"

namespace anchor::monitor {

using io::WallTime;

// A time by the monotonic clock and by the wall clock.
struct Moment {
  Instant now{};
  WallTime wall{};
};
Moment present_moment();

// How long a node's samples are kept for its history graph.
inline constexpr Duration kHistory = 60s;

// The leader hears a healthy follower many times within this period.
inline constexpr std::uint64_t kSilentMs = 2000;

// The period over which a node counts elections.
inline constexpr Duration kRecentElections = std::chrono::minutes(5);

// A node's activity at one time.
struct Sample {
  Instant at{};
  // Per second; nullopt if the node did not answer, or not twice yet.
  std::optional<double> operations{};
  bool answered = false;
};

struct Node {
  std::string endpoint{};  // empty if unknown
  std::string id{};        // empty if the node was not reached yet and no other node names it
  bool given = false;      // named by the user; such a node is always shown
  // The node's latest replies, which may be old.
  std::optional<Status> status{};
  std::optional<Members> members{};
  std::optional<Instant> answered{};  // when `status` was received
  std::optional<Instant> failed{};    // when the last request failed
  // Why the last request failed; empty if it succeeded or none was sent yet.
  std::string problem{};
  std::string not_ready{};        // the failed readiness checks; empty if there are none
  bool foreign = false;           // belongs to another cluster; `problem` says so
  std::string foreign_cluster{};  // the id of that cluster
  std::optional<double> writes_per_second{};
  std::optional<double> reads_per_second{};
  std::map<std::string, double> snapshot_rates{};  // bytes per second, by receiving node
  std::deque<Sample> samples{};                    // of the last minute
  std::uint64_t next_event = 1;

  bool answers() const { return status.has_value() && problem.empty(); }
  bool is_empty() const { return answers() && !status->has_cluster(); }
  // Returns whether the node was a member and reports that it was removed.
  bool removed() const { return answers() && released_text::says_removed(not_ready); }
  std::optional<double> operations_per_second() const;
  const std::string& name() const { return id.empty() ? endpoint : id; }
};

// The known state of a cluster. It is updated with each reply of a node, and keeps the last replies
// of nodes that stop answering.
class Cluster {
 public:
  explicit Cluster(const std::vector<std::string>& endpoints, std::string scheme = "",
                   std::string observer = "anchorctl");

  // Returns who asks the nodes.
  const std::string& observer() const { return observer_; }
  // Returns the scheme to put before endpoints in commands; empty if they need none.
  const std::string& scheme() const { return scheme_; }

  const std::vector<Node>& nodes() const { return nodes_; }
  // Returns the events of all nodes, ordered by time.
  const std::vector<Event>& events() const { return events_; }
  // Returns the node with this ID; null if there is none.
  const Node* node(std::string_view id) const;
  // Returns the leader with the highest term that answers; null if there is none.
  const Node* leader() const;
  // Returns the members as the leader reports them or, without a leader, the most up-to-date node.
  // Null if they are unknown.
  const Members* members() const;

  // Record replies. Those of endpoints that are no longer queried are ignored.
  void take(const std::string& endpoint, Status status, Moment moment);
  void take(const std::string& endpoint, Members members);
  void take(const std::string& endpoint, std::vector<Event> events);
  void take_readiness(const std::string& endpoint, std::string not_ready);
  void take_failure(const std::string& endpoint, const std::string& problem, Moment moment);
  void take_foreign(const std::string& endpoint, const std::string& cluster_id, Moment moment);

 private:
  Node* at(const std::string& endpoint);
  Node* settle(const std::string& endpoint, const std::string& id);
  bool is_foreign(const std::string& endpoint, const Status& status) const;
  void note(const Node& node, std::string level, std::string message, WallTime when);
  void add(std::vector<Event> events);
  void follow_members(const Members& members);

  std::string scheme_;
  std::string observer_;
  std::vector<Node> nodes_;
  std::vector<Event> events_;
  std::uint64_t last_serial_ = 0;
};

// Returns how many entries the node's log is behind the leader's commit index; nullopt if unknown.
std::optional<std::uint64_t> match_lag(const Cluster& cluster, const Node& node);
// From this lag on, a node is reported as behind.
inline constexpr std::uint64_t kMuchLag = 10'000;

}  // namespace anchor::monitor
