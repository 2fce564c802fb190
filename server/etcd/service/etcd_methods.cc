#include "server/etcd/service/etcd_methods.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/text.h"
#include "server/access/credentials.h"
#include "server/etcd/handlers/etcd_handlers.h"
#include "server/etcd/handlers/etcd_probes.h"
#include "server/etcd/handlers/etcd_queues.h"
#include "server/etcd/handlers/etcd_scans.h"

namespace anchor::etcd {
namespace {
namespace table {

template <typename... Parameters>
void pass(const HandlerArguments& all, void (*handler)(Parameters...)) {
  handler(std::get<Parameters>(all)...);
}
template <typename Owner, typename... Parameters>
void pass(const HandlerArguments& all, void (Owner::*handler)(Parameters...)) {
  (std::get<Owner&>(all).*handler)(std::get<Parameters>(all)...);
}
// Calls the handler with those arguments whose types it takes.
template <auto handler>
void by(const HandlerArguments& all) {
  pass(all, handler);
}
template <typename Asked>
std::shared_ptr<Message> takes() {
  return std::make_shared<Asked>();
}

using enum Method;
using enum server::Needs;
using enum Audit;
using enum Flow;

// The last row stands for all other methods.
constexpr auto kRows = std::to_array<MethodRow>({
    {kPut, "/etcdserverpb.KV/Put", "/v3/kv/put", kKeys, kNoAudit, kUnary, by<put>,
     takes<pb::PutRequest>},
    {kRange, "/etcdserverpb.KV/Range", "/v3/kv/range", kKeys, kNoAudit, kUnary, by<range>,
     takes<pb::RangeRequest>},
    {kRangeStream, "/etcdserverpb.KV/RangeStream", "", kKeys, kNoAudit, kServerStreams,
     by<&Scans::range_stream>, takes<pb::RangeRequest>},
    {kTxn, "/etcdserverpb.KV/Txn", "/v3/kv/txn", kKeys, kNoAudit, kUnary, by<txn>,
     takes<pb::TxnRequest>},
    {kDeleteRange, "/etcdserverpb.KV/DeleteRange", "/v3/kv/deleterange", kKeys, kNoAudit, kUnary,
     by<delete_range>, takes<pb::DeleteRangeRequest>},
    {kCompact, "/etcdserverpb.KV/Compact", "/v3/kv/compaction", kOperate, kAuditsCall, kUnary,
     by<compact>, takes<pb::CompactionRequest>},
    {kWatch, "/etcdserverpb.Watch/Watch", "/v3/watch", kKeys, kNoAudit, kBothStream,
     by<open_watch_stream>, takes<pb::WatchRequest>},
    {kLeaseGrant, "/etcdserverpb.Lease/LeaseGrant", "/v3/lease/grant", kUser, kNoAudit, kUnary,
     by<lease_grant>, takes<pb::LeaseGrantRequest>},
    {kLeaseKeepAlive, "/etcdserverpb.Lease/LeaseKeepAlive", "/v3/lease/keepalive", kOwner, kNoAudit,
     kBothStream, by<lease_keep_alive>, takes<pb::LeaseId>},
    {kLeaseRevoke, "/etcdserverpb.Lease/LeaseRevoke", "/v3/lease/revoke", kOwner, kNoAudit, kUnary,
     by<lease_revoke>, takes<pb::LeaseId>},
    {kLeaseTimeToLive, "/etcdserverpb.Lease/LeaseTimeToLive", "/v3/lease/timetolive", kOwner,
     kNoAudit, kUnary, by<lease_time_to_live>, takes<pb::LeaseTimeToLiveRequest>},
    {kLeaseLeases, "/etcdserverpb.Lease/LeaseLeases", "/v3/lease/leases", kUser, kNoAudit, kUnary,
     by<lease_leases>},
    {kMemberList, "/etcdserverpb.Cluster/MemberList", "/v3/cluster/member/list", kUser, kNoAudit,
     kUnary, by<member_list>, takes<pb::MemberListRequest>},
    {kMemberAdd, "/etcdserverpb.Cluster/MemberAdd", "/v3/cluster/member/add", kOperate,
     kAuditsFields, kUnary, by<member_add>, takes<pb::MemberAddRequest>},
    {kMemberRemove, "/etcdserverpb.Cluster/MemberRemove", "/v3/cluster/member/remove", kOperate,
     kAuditsFields, kUnary, by<member_change>, takes<pb::MemberRequest>},
    {kMemberUpdate, "/etcdserverpb.Cluster/MemberUpdate", "/v3/cluster/member/update", kOperate,
     kAuditsFields, kUnary, by<member_change>, takes<pb::MemberRequest>},
    {kMemberPromote, "/etcdserverpb.Cluster/MemberPromote", "/v3/cluster/member/promote", kOperate,
     kAuditsFields, kUnary, by<member_change>, takes<pb::MemberRequest>},
    {kMoveLeader, "/etcdserverpb.Maintenance/MoveLeader", "/v3/maintenance/transfer-leadership",
     kOperate, kAuditsFields, kUnary, by<move_leader>, takes<pb::MoveLeaderRequest>},
    {kHashKv, "/etcdserverpb.Maintenance/HashKV", "/v3/maintenance/hashkv", kOperate, kNoAudit,
     kUnary, by<&Scans::hash_kv>, takes<pb::HashKVRequest>},
    {kSnapshot, "/etcdserverpb.Maintenance/Snapshot", "/v3/maintenance/snapshot", kBackup,
     kAuditsCall, kServerStreams, by<&Scans::snapshot>},
    {kStatus, "/etcdserverpb.Maintenance/Status", "/v3/maintenance/status", kUser, kNoAudit, kUnary,
     by<status>},
    {kAlarm, "/etcdserverpb.Maintenance/Alarm", "/v3/maintenance/alarm", kUser, kNoAudit, kUnary,
     by<alarm>, takes<pb::AlarmRequest>},
    {kDefragment, "/etcdserverpb.Maintenance/Defragment", "/v3/maintenance/defragment", kOperate,
     kNoAudit, kUnary, by<defragment>},
    {kAuthenticate, "/etcdserverpb.Auth/Authenticate", "/v3/auth/authenticate", kLogin, kNoAudit,
     kUnary, by<authenticate>},
    {kAuthStatus, "/etcdserverpb.Auth/AuthStatus", "/v3/auth/status", kAnyone, kNoAudit, kUnary,
     by<auth_status>},
    {kAuthEnable, "/etcdserverpb.Auth/AuthEnable", "/v3/auth/enable", kRoot, kAuditsAccess, kUnary,
     by<change_access>},
    {kAuthDisable, "/etcdserverpb.Auth/AuthDisable", "/v3/auth/disable", kRoot, kAuditsAccess,
     kUnary, by<change_access>},
    {kUserAdd, "/etcdserverpb.Auth/UserAdd", "/v3/auth/user/add", kRoot, kAuditsAccess, kUnary,
     by<change_access>, takes<pb::UserAddRequest>},
    {kUserList, "/etcdserverpb.Auth/UserList", "/v3/auth/user/list", kRoot, kNoAudit, kUnary,
     by<read_access>},
    {kUserDelete, "/etcdserverpb.Auth/UserDelete", "/v3/auth/user/delete", kRoot, kAuditsAccess,
     kUnary, by<change_access>, takes<pb::NameRequest>},
    {kUserChangePassword, "/etcdserverpb.Auth/UserChangePassword", "/v3/auth/user/changepw", kRoot,
     kAuditsAccess, kUnary, by<change_access>, takes<pb::NameRequest>},
    {kUserGrantRole, "/etcdserverpb.Auth/UserGrantRole", "/v3/auth/user/grant", kRoot,
     kAuditsAccess, kUnary, by<change_access>, takes<pb::UserGrantRoleRequest>},
    {kUserRevokeRole, "/etcdserverpb.Auth/UserRevokeRole", "/v3/auth/user/revoke", kRoot,
     kAuditsAccess, kUnary, by<change_access>, takes<pb::UserRevokeRoleRequest>},
    {kRoleAdd, "/etcdserverpb.Auth/RoleAdd", "/v3/auth/role/add", kRoot, kAuditsAccess, kUnary,
     by<change_access>, takes<pb::NameRequest>},
    {kRoleList, "/etcdserverpb.Auth/RoleList", "/v3/auth/role/list", kRoot, kNoAudit, kUnary,
     by<read_access>},
    {kRoleDelete, "/etcdserverpb.Auth/RoleDelete", "/v3/auth/role/delete", kRoot, kAuditsAccess,
     kUnary, by<change_access>, takes<pb::RoleRequest>},
    {kRoleGrantPermission, "/etcdserverpb.Auth/RoleGrantPermission", "/v3/auth/role/grant", kRoot,
     kAuditsAccess, kUnary, by<change_access>, takes<pb::RoleGrantPermissionRequest>},
    {kRoleRevokePermission, "/etcdserverpb.Auth/RoleRevokePermission", "/v3/auth/role/revoke",
     kRoot, kAuditsAccess, kUnary, by<change_access>, takes<pb::RoleRequest>},
    // Without the right root, only the caller's own.
    {kUserGet, "/etcdserverpb.Auth/UserGet", "/v3/auth/user/get", kUser, kNoAudit, kUnary,
     by<read_access>, takes<pb::NameRequest>},
    {kRoleGet, "/etcdserverpb.Auth/RoleGet", "/v3/auth/role/get", kUser, kNoAudit, kUnary,
     by<read_access>, takes<pb::RoleRequest>},
    {kLock, "/v3lockpb.Lock/Lock", "/v3/lock/lock", kKeys, kNoAudit, kQueued,
     by<&QueueService::enter>, takes<pb::CampaignRequest>},
    {kUnlock, "/v3lockpb.Lock/Unlock", "/v3/lock/unlock", kKeys, kNoAudit, kUnary, by<unlock>,
     takes<pb::UnlockRequest>},
    {kCampaign, "/v3electionpb.Election/Campaign", "/v3/election/campaign", kKeys, kNoAudit,
     kQueued, by<&QueueService::enter>, takes<pb::CampaignRequest>},
    {kProclaim, "/v3electionpb.Election/Proclaim", "/v3/election/proclaim", kKeys, kNoAudit, kUnary,
     by<act_as_leader>, takes<pb::ProclaimRequest>},
    {kLeader, "/v3electionpb.Election/Leader", "/v3/election/leader", kKeys, kNoAudit, kUnary,
     by<election_leader>, takes<pb::CampaignRequest>},
    {kObserve, "/v3electionpb.Election/Observe", "/v3/election/observe", kKeys, kNoAudit,
     kServerStreams, by<observe>, takes<pb::CampaignRequest>},
    {kResign, "/v3electionpb.Election/Resign", "/v3/election/resign", kKeys, kNoAudit, kUnary,
     by<act_as_leader>, takes<pb::ProclaimRequest>},
    {kHealthCheck, "/grpc.health.v1.Health/Check", "", kAnyone, kNoAudit, kUnary, by<check_health>,
     takes<pb::HealthCheckRequest>},
    {kHealthWatch, "/grpc.health.v1.Health/Watch", "", kAnyone, kNoAudit, kServerStreams,
     by<check_health>, takes<pb::HealthCheckRequest>},
    {kVersion, "/version", "", kNothing, kNoAudit, kPlainGet},
    {kProbe, "/health (etcd)", "", kNothing, kNoAudit, kPlainGet},
    // These two are only for --listen-metrics-urls.
    {kMetrics, "/metrics (etcd)", "", kNothing, kNoAudit, kPlainGet},
    {kNotFound, "other (metrics)", "", kNothing, kNoAudit, kUnary},
    {kUnimplemented, "other (etcd)", "", kNothing, kNoAudit, kUnary},
});
static_assert(kRows.size() == std::to_underlying(kUnimplemented) + 1U &&
                  std::ranges::adjacent_find(kRows, std::greater_equal(), &MethodRow::method) ==
                      kRows.end(),
              "each Method is the index of its row");

}  // namespace table

// Maximum size of a request that is decoded for a client without credentials.
constexpr std::size_t kAnonymousBytes = 8 << 10;

Form form_of(const io::HttpRequest& request) {
  return request.grpc ? Form::kGrpc : Form::kJson;
}

std::string_view token_of(const io::HttpRequest& request) {
  const auto token = request.header(request.grpc ? "token" : "Grpc-Metadata-Token");
  return token && !token->empty() ? *token : request.header("Authorization").value_or("");
}

// The header has up to eight digits and a unit. Returns nullopt if it is missing or malformed.
std::optional<Duration> timeout_of(const io::HttpRequest& request) {
  const std::string_view text = request.header("grpc-timeout").value_or("");
  if (text.size() < 2 || text.size() > 9) return std::nullopt;
  const auto number = parse_number(text.substr(0, text.size() - 1));
  if (!number) return std::nullopt;
  const auto count = static_cast<std::int64_t>(*number);
  switch (text.back()) {
    case 'H':
      return std::chrono::hours(count);
    case 'M':
      return std::chrono::minutes(count);
    case 'S':
      return std::chrono::seconds(count);
    case 'm':
      return std::chrono::milliseconds(count);
    case 'u':
      return Duration(count);
    case 'n':
      return std::chrono::ceil<Duration>(std::chrono::nanoseconds(count));
    default:
      return std::nullopt;
  }
}

void decode_json_stream(const Bytes& body, Request& request) {
  // As many as a gRPC client may send ahead.
  constexpr std::size_t kJsonMessages = 256;
  std::vector<Bytes> messages = split_json_objects(body);
  if (messages.size() > kJsonMessages) {
    request.body.fault = std::make_shared<const Status>(
        Status{Code::kInvalidArgument, "a body has at most 256 requests"});
    return;
  }
  if (messages.empty()) messages.emplace_back();
  for (const Bytes& message : messages) {
    request.messages.push_back(decode_request(request.method, Form::kJson, message));
  }
}

}  // namespace

std::span<const MethodRow> method_rows() {
  return table::kRows;
}

const MethodRow& row_of(Method method) {
  return table::kRows[std::to_underlying(method)];
}

Decoded decode_request(Method method, Form form, const Bytes& bytes) {
  if (row_of(method).new_request == nullptr) return {};
  std::shared_ptr<Message> message = row_of(method).new_request();
  auto fault = decode(bytes.text(), form, *message);
  // The parser's errors quote the body.
  if (fault && (method == Method::kUserAdd || method == Method::kUserChangePassword))
    fault->message = "the request has no valid name and password";
  if (fault) return {.fault = std::make_shared<const Status>(*std::move(fault))};
  return {.message = std::move(message)};
}

std::expected<Request, io::HttpResponse> parse_request(Method method,
                                                       const io::HttpRequest& request) {
  const Form form = form_of(request);
  const auto refuse = [form](const Status& status) {
    return std::unexpected(render_status(status, form));
  };
  if (method == Method::kUnimplemented) {
    return refuse({Code::kUnimplemented, "anchor does not serve " + in_quotes(request.target) +
                                             "; see docs/reference/etcd-api.md"});
  }
  if (method == Method::kNotFound) {
    return refuse({request.grpc ? Code::kUnimplemented : Code::kNotFound,
                   "this port serves only /metrics, /health, /livez and /readyz"});
  }
  const bool reads = row_of(method).flow == Flow::kPlainGet;
  const bool is_read =
      request.method == io::HttpMethod::kGet || request.method == io::HttpMethod::kHead;
  if (reads ? !is_read : request.method != io::HttpMethod::kPost) {
    const std::string allowed = reads ? "GET, HEAD" : "POST";
    io::HttpResponse response = render_status({Code::kUnimplemented, "allowed: " + allowed}, form);
    response.status = 405;
    response.add_header("Allow", allowed);
    return std::unexpected(std::move(response));
  }
  if (row_of(method).needs == server::Needs::kAnyone && request.body.size() > kAnonymousBytes) {
    return refuse(request_too_large());
  }
  if (answers_in_stream(method) && request.version_1_0) {
    return refuse({Code::kInvalidArgument, "a stream needs HTTP/1.1, also from a proxy"});
  }
  const auto leader = request.header(request.grpc ? "hasleader" : "Grpc-Metadata-hasleader");
  Request parsed{method, form, leader == "true", timeout_of(request)};
  parsed.client_streams = is_stream(method);
  if (method == Method::kProbe) {
    parsed.probe = std::make_shared<const Probe>(parse_probe(request));
  } else if (!parsed.client_streams) {
    parsed.body = decode_request(method, form, request.body);
  } else if (form == Form::kJson) {
    decode_json_stream(request.body, parsed);
  }
  return parsed;
}

std::optional<std::string> audited_details(const Request& request, bool with_keys) {
  const Audit audit = row_of(request.method).audit;
  if (audit == Audit::kNoAudit) return std::nullopt;
  if (audit == Audit::kAuditsCall || !request.body.message) return "";
  const std::unique_ptr<Message> shown(request.body.message->New());
  shown->CopyFrom(*request.body.message);
  shown->GetReflection()->MutableUnknownFields(shown.get())->Clear();
  std::vector<const char*> secrets{"password", "hashedPassword"};
  if (!with_keys) secrets.insert(secrets.end(), {"perm", "key", "range_end"});
  for (const char* secret : secrets) {
    const auto* field = shown->GetDescriptor()->FindFieldByName(secret);
    if (field != nullptr) shown->GetReflection()->ClearField(shown.get(), field);
  }
  return " " + shown->ShortDebugString();
}

Result<std::optional<std::string>> authorization_of(Method method, const io::HttpRequest& request) {
  if (method == Method::kAuthenticate) {
    pb::AuthenticateRequest login;
    if (request.body.size() > kAnonymousBytes ||
        decode(request.body.text(), form_of(request), login)) {
      return failure("the request has no valid name and password");
    }
    return server::authorization_with({login.name(), login.password()});
  }
  const std::string_view token = token_of(request);
  if (token.empty()) return std::nullopt;
  return token.contains(' ') ? std::string(token) : "Bearer " + std::string(token);
}

io::HttpResponse render_refusal(Method method, const io::HttpRequest& request,
                                const server::ApiError& error) {
  Status status = status_of(error, !token_of(request).empty());
  if (method == Method::kAuthenticate && error.status == 401 && !error.needs_certificate)
    status = login_failed();
  if (method == Method::kAuthenticate && request.grpc) status = worth_repeating(status);
  return render_status(status, form_of(request));
}

}  // namespace anchor::etcd
