#pragma once

#include <poll.h>

#include <map>
#include <optional>
#include <span>
#include <string>

#include "cli/command/context.h"
#include "cli/command/output.h"
#include "cli/http/cluster_probe.h"
#include "cli/http/http_exchange.h"
#include "cli/top/top_model.h"

namespace anchor::cli::top {

// Polls all nodes of the cluster and stores their replies in the model. A node that does not answer
// does not delay the others.
class Poller {
 public:
  // The model must outlive the poller.
  Poller(const GlobalOptions& options, Model& model, bool reads_values);

  // Starts to query nodes whose last query was at least an interval ago, and the visible keys.
  void ask();
  // Starts to query all nodes, regardless of the interval.
  void ask_all();
  // Starts to query nodes that were added to the model since the last query.
  void ask_new_nodes();
  // Waits for a reply, a ready descriptor, or the end of `longest`.
  void wait(std::span<pollfd> descriptors, Duration longest);
  // Returns whether no query is in progress.
  bool settled() const { return exchanges_.count() == 0; }
  // Returns the time until ask() has a node to query.
  Duration until_next() const;

  // Returns a failure if no node shows its status, and one has denied access to it.
  std::optional<Failure> denial() const;

  // Sends a POST request to a node; `done` receives its result.
  void post(const std::string& endpoint, const std::string& target, HttpExchanges::Answered done);

 private:
  // A query that is repeated.
  struct Turn {
    std::string target{};
    Instant began{};
    bool under_way = false;
  };

  bool is_due(const Turn& turn, const std::string& target) const;
  void begin(const std::string& endpoint);
  void take_cluster(const std::string& endpoint, const ShownCluster& shown);
  void take_failure(const std::string& endpoint, const NoReply& problem);
  void ask_status(const std::string& endpoint);
  void ask_readiness(const std::string& endpoint);
  void ask_members(const std::string& endpoint);
  void ask_events(const std::string& endpoint);
  void end(const std::string& endpoint);
  void look_at_clients();
  void look_at_keys();
  void ask_page();
  void ask_value();
  void get(const std::string& endpoint, const std::string& target,
           HttpExchanges::Answered answered);
  void send(const std::string& endpoint, HttpRequestOut request, const HttpTimeouts& timeouts,
            HttpExchanges::Answered answered);

  Model& model_;
  const std::vector<std::string> given_;
  const Security security_;
  HttpTimeouts timeouts_;
  const Duration task_timeout_;
  const bool reads_values_;
  raft::ClusterId cluster_;                       // the first that a given endpoint has shown
  std::map<std::string, raft::ClusterId> shown_;  // by endpoint, at the start of its last turn
  std::map<std::string, Turn> turns_;             // by endpoint
  std::optional<Failure> denial_{};  // the latest one since a node has shown its status
  Turn page_{};
  Turn value_{};
  Turn clients_{};
  HttpExchanges exchanges_;  // last, because its callbacks use the other members
};

}  // namespace anchor::cli::top
