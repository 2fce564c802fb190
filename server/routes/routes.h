#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "core/raft/types/admin.h"
#include "io/http/http_message.h"
#include "server/access/admission.h"
#include "server/api/access_routes.h"
#include "server/api/backup_routes.h"
#include "server/api/compression_routes.h"
#include "server/api/console_routes.h"
#include "server/api/event_routes.h"
#include "server/api/load_routes.h"
#include "server/api/member_routes.h"
#include "server/api/quota_routes.h"
#include "server/api/record_routes.h"
#include "server/api/replica_request.h"
#include "server/api/settings_routes.h"
#include "server/api/status_routes.h"
#include "server/api/watch_routes.h"
#include "server/etcd/service/etcd_methods.h"
#include "server/requests/web_origins.h"

namespace anchor::server {

// What a client asks for. The last alternative is the answer itself, such as the error for an
// invalid request.
using ParsedRequest =
    std::variant<ReplicaRequest, WatchRequest, EventsRequest, raft::AdminRequest, MembersRequest,
                 StatusRequest, SettingsRequest, HealthRequest, MetricsRequest, SnapshotRequest,
                 PurgeRequest, LogRequest, AccessRequest, ClusterRequest, ClientsRequest,
                 kv::UsageQuery, CompressionRequest, BackupReportRequest, RetireBackupRequest,
                 ConsoleRequest, RecordRequest, HistoryRequest, OwnAccessRequest, QuotasRequest,
                 etcd::Request, io::HttpResponse>;

Needs needs_of(const io::HttpRequest& request);
// Returns the request's Authorization header, or its equivalent in etcd's API; nullopt if it has
// none, and an error if it has several.
Result<std::optional<std::string>> authorization_of(const io::HttpRequest& request);

// Returns the method of etcd's API that the request is for; nullopt if it is for anchor's own API.
std::optional<etcd::Method> etcd_method_of(const io::HttpRequest& request);
// Does the same for the kind_of() a request. Requires: the request is for etcd's API.
etcd::Method etcd_method_of_kind(std::size_t kind);

// Finds the route of a request, and parses the request with it. Has no side effects.
ParsedRequest parse_request(const io::HttpRequest& request, const WebOrigins& origins = {});
// Returns whether the request is answered even when there are too many connections. Supervisors and
// operators send such requests to find out what is wrong. The answers are small, and immediate.
bool is_answered_when_full(const io::HttpRequest& request);
// Returns beside which requests this one may run: reads beside reads, and writes of keys beside
// each other. If the leader changes meanwhile, such writes may take effect in another order.
io::HttpOverlap overlap_of(const io::HttpRequest& request);
// Requests that are counted together. There are too many keys to count each target.
struct RequestKind {
  std::string_view route;  // such as "/kv/{key}"; "other" for unknown targets
  std::string_view method;
  bool reads_keys = false;
  bool writes_keys = false;
  bool allowed = false;  // the route has this method
  Needs needs{};
  bool of_etcd = false;  // the route is the method's path in gRPC, also for the gateway
};
// Returns the index in request_kinds() of the request's kind.
std::size_t kind_of(const io::HttpRequest& request);
std::vector<RequestKind> request_kinds();

// Renders the answer to a malformed request. `partial` is the part that could be parsed, or null.
io::HttpResponse render_refusal(const io::HttpRefusal& refusal, const io::HttpRequest* partial);

// Renders an error in the form that the request and its route expect.
io::HttpResponse render_refusal(const ApiError& error, const io::HttpRequest& request);

}  // namespace anchor::server
