#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "io/diagnosis/health/known_cluster.h"
#include "io/peer/peer_transport.h"
#include "server/access/known_passwords.h"
#include "server/api/console_routes.h"
#include "server/api/load_routes.h"
#include "server/node/known_backups.h"
#include "server/node/node.h"

namespace anchor::server {

// Asks all members for their reports each second, as `anchorctl top` does, but over the connections
// between servers. The replica learns only the smallest memory from it. The reports also spread the
// known passwords and backups.
class ClusterMonitor final : public io::PeerReporter {
 public:
  static constexpr Duration kTickInterval = 250ms;
  struct Report {
    monitor::Status status;
    std::optional<monitor::Members> members;
    io::PeerReport others;  // the remaining parts
  };
  using MakeReport = std::function<Report(std::uint64_t from_event)>;

  // All references must outlive all calls.
  ClusterMonitor(const Node& node, io::PeerTransport& transport, KnownPasswords& passwords,
                 KnownBackups& backups, MakeReport make_report);

  // Call once in each kTickInterval.
  void tick();

  const monitor::Cluster& cluster() const { return cluster_; }
  // Returns the clients of all servers that answer.
  const ClusterLoad& load();
  // Returns one sample per second of the last two minutes, the oldest first.
  const std::deque<ChartSample>& history() const { return history_; }

 private:
  // io::PeerReporter:
  io::PeerReport own_report(const io::PeerQuestion& question) override;
  void on_report(const raft::ServerId& peer, const std::optional<io::PeerReport>& report) override;

  void take(Report report);
  void ask_all();
  void ask(const std::string& id);
  void add_sample();

  const Node& node_;
  io::PeerTransport& transport_;
  KnownPasswords& passwords_;
  KnownBackups& backups_;
  const MakeReport make_report_;
  monitor::Cluster cluster_;  // its endpoints are the servers' ids
  std::deque<ChartSample> history_;
  // The last report of each server on its clients. Few are ever parsed.
  std::map<std::string, std::string> clients_;
  std::optional<ClusterLoad> load_;  // until the next tick
  // Time is counted in ticks, so that a pause of this server is not blamed on the others.
  std::uint64_t ticks_ = 0;
  std::map<std::string, std::uint64_t> unanswered_since_;
};

}  // namespace anchor::server
