#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "server/access/authenticator.h"
#include "server/access/etcd_rule_warnings.h"
#include "server/api/event_routes.h"
#include "server/clients/client_port.h"
#include "server/clients/etcd_series.h"
#include "server/clients/replica_calls.h"
#include "server/clients/shared_limits.h"
#include "server/clients/slow_request_log.h"
#include "server/diagnosis/polling/cluster_monitor.h"
#include "server/diagnosis/queries/cluster_history.h"
#include "server/diagnosis/queries/stored_record.h"
#include "server/etcd/service/etcd_service.h"
#include "server/node/node.h"
#include "server/process/server_log.h"
#include "server/routes/routes.h"

namespace anchor::server {

// The HTTP side of the main loop. Answers the parsed requests of clients, or passes them to the
// node.
class HttpService final : public ClientHandler {
 public:
  struct Handlers {
    // Returns the result of each check of this process. The node's checks come first.
    std::function<std::vector<HealthCheck>()> health;
    // Adds the metrics of this process.
    std::function<void(Metrics&)> collect;
    // Returns what /status says about TLS.
    std::function<std::optional<monitor::Tls>()> tls;
    // Returns what needs attention for longer than a moment, and is not in other fields of /status.
    std::function<std::vector<monitor::Warning>()> warnings;
    std::function<monitor::Repairs()> repairs;
    std::function<std::optional<std::string>()> takeover;
    // An administrator accepts insecure peer ports.
    std::function<void(const Caller&)> consents;
  };
  // `loop` and `log` must outlive this object.
  HttpService(uv_loop_t* loop, const ClientPort::Options& port_options, const Options& options,
              std::string id, Log& log, Handlers handlers);

  ClientPort& http() { return http_; }
  // Sets the node once this server is a member of a cluster. The arguments must outlive all
  // requests.
  void set_node(Node& node, io::PeerTransport& transport, const io::DataDirectory& directory);
  // Call if access control is on, and there is no node yet that knows the users.
  void withhold_rights();
  // Call once in each ClusterMonitor::kTickInterval.
  void tick();
  // Returns the state of the cluster; nullopt unless this server is a member of one.
  std::optional<monitor::Diagnosis> diagnosis() const;
  // Returns what /status shows, without the diagnosis.
  monitor::Status status();
  // Returns nullopt unless this server is a member.
  std::optional<SharedLimits> shared_limits() const;
  // Adds the metrics that a user with the `monitor` permission gets, without etcd's series.
  void collect(Metrics& metrics) { collect(metrics, /*with_compression=*/true); }
  // Sends the output of a turn of the loop.
  void turn(Instant now);
  // Returns whether turn() has left work for the next turn.
  bool has_work() const {
    return http_.has_parts_due() || etcd_->has_work() || (member_ && member_->pump.has_work());
  }
  // Refuses new requests, and ends streams and waits. Each answer closes its connection.
  void begin_drain();
  // Aborts all connections. Calls `closed` when no thread works for this object. Requires: the node
  // is closed.
  void close(std::function<void()> closed);

 private:
  // The parts that exist together with the node.
  struct MemberParts {
    MemberParts(HttpService& service, Node& node, io::PeerTransport& transport);

    WatchPump pump;
    WatchStreams watches;
    SnapshotRequests snapshots;
    LogRequests entries;
    PurgeRequests purges;
    ReplicaCalls calls;
    ClusterMonitor monitor;
    ClusterHistory history;
  };

  // ClientHandler:
  void authenticate(AdmissionRequest&& request) override {
    authenticator_.authenticate(std::move(request));
  }
  void audit(std::uint64_t connection, const Caller& by, const AuditText& what,
             Audited subject) override;
  void handle(ParsedRequest&& request, const ClientCall& call) override;
  void stream_message(io::HttpTicket ticket, etcd::Decoded&& message) override {
    etcd_->take_message(ticket, std::move(message));
  }
  void stream_ended(io::HttpTicket ticket) override { etcd_->end_messages(ticket); }
  void streams_exhausted(std::uint64_t connection) override {
    audit_.limit_reached(
        "a connection has reached its limit of watch and keep-alive streams, and its client is "
        "told to open another",
        connection);
  }
  void call_abandoned(io::HttpTicket ticket, bool may_listen) override;
  void carried(const ClientName& client, const io::HttpTraffic& traffic) override;
  void lock_undelivered(kv::LeaseId lease) override { member_->calls.end_lease(lease); }
  void write_failed() override { node_->requests().count_failed_write(); }
  void answered_slowly(const io::HttpAnswered& request, Duration took, UserId user) override;

  // Answer a request, or pass it to the node.
  void answer(ReplicaRequest&& request, const ClientCall& call);
  void answer(const WatchRequest& request, const ClientCall& call);
  void answer(const EventsRequest& request, const ClientCall& call);
  void answer(const raft::AdminRequest& request, const ClientCall& call);
  void answer(MembersRequest request, const ClientCall& call);
  void answer(StatusRequest request, const ClientCall& call);
  void answer(SettingsRequest request, const ClientCall& call);
  void answer(CompressionRequest request, const ClientCall& call);
  void answer(const HealthRequest& request, const ClientCall& call);
  void answer(MetricsRequest request, const ClientCall& call);
  void answer(const SnapshotRequest& request, const ClientCall& call);
  void answer(PurgeRequest request, const ClientCall& call);
  void answer(const LogRequest& request, const ClientCall& call);
  void answer(const BackupReportRequest& request, const ClientCall& call);
  void answer(const RetireBackupRequest& request, const ClientCall& call);
  void answer(const AccessRequest& request, const ClientCall& call);
  void answer(ClusterRequest request, const ClientCall& call);
  void answer(const RecordRequest& request, const ClientCall& call);
  void answer(HistoryRequest request, const ClientCall& call);
  void answer(OwnAccessRequest request, const ClientCall& call);
  void answer(ClientsRequest request, const ClientCall& call);
  void answer(const QuotasRequest& request, const ClientCall& call);
  void answer(const kv::UsageQuery& request, const ClientCall& call);
  void answer(const ConsoleRequest& request, const ClientCall& call);
  void answer(const etcd::Request& request, const ClientCall& call) {
    etcd_->handle(request, call);
  }
  void answer(io::HttpResponse response, const ClientCall& call);
  // Logs that the replica has refused a request, and returns the error for the client.
  ApiError deny(io::HttpTicket ticket, const Caller& caller, const kv::Denied& denied);
  // Returns an empty string if there is no such user.
  std::string name_of(UserId user) const;
  void collect(Metrics& metrics, bool with_compression);
  ClusterHistory::Handlers history_handlers(io::PeerTransport& transport);
  ClusterMonitor::Report report(std::uint64_t from_event);
  bool is_member() const { return node_ != nullptr && !node_->removed(); }
  ApiError not_a_member() const;
  // Return why this server cannot take a request now, or one with a large answer; nullopt if it
  // can.
  std::optional<ApiError> takes_no_requests() const;
  std::optional<ApiError> takes_no_large_request(const ClientCall& call) const;
  void change_access(const AccessRequest& request, const ClientCall& call);
  // Answers with the error as JSON.
  void refuse(const ClientCall& call, const ApiError& error) {
    http_.respond(call.ticket, render_error(error, ErrorStyle::kJson));
  }
  std::optional<LeaderInfo> leader() const { return node_ ? node_->leader() : std::nullopt; }

  uv_loop_t* const loop_;
  const std::string id_;
  const bool serves_console_;
  const Instant started_;
  Log& log_;
  const Handlers handlers_;
  Node* node_ = nullptr;
  bool draining_ = false;
  Instant accounted_at_ = started_;
  std::optional<KnownBackups> backups_;  // set before member_, whose first report shows them
  const StoredRecord stored_record_;
  // These four outlive the answers that http_ holds.
  RecordReads record_{loop_, stored_record_};
  std::optional<MemberParts> member_;
  EventFeed events_{log_.events()};
  std::optional<etcd::Service> etcd_;
  ClientPort http_;
  Passwords passwords_;
  AuditLog audit_{log_, http_};
  SlowRequestLog slow_requests_{log_};
  Authenticator authenticator_;
  EtcdRuleWarnings rule_warnings_;
  PutCounter puts_;
};

}  // namespace anchor::server
