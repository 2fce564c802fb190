#include "server/etcd/etcd_request.h"

#include "core/base/text.h"
#include "server/access/credentials.h"
#include "server/etcd/etcd_encoding.h"
#include "server/etcd/etcd_errors.h"
#include "server/etcd/etcd_probes.h"

namespace anchor::etcd {
namespace {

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

// Returns null unless the method's requests name a user or a role.
std::shared_ptr<Message> new_access_request_of(Method method) {
  switch (method) {
    case Method::kUserAdd:
      return std::make_shared<pb::UserAddRequest>();
    case Method::kUserGet:
    case Method::kUserDelete:
    case Method::kUserChangePassword:
    case Method::kRoleAdd:
      return std::make_shared<pb::NameRequest>();
    case Method::kUserGrantRole:
      return std::make_shared<pb::UserGrantRoleRequest>();
    case Method::kUserRevokeRole:
      return std::make_shared<pb::UserRevokeRoleRequest>();
    case Method::kRoleGet:
    case Method::kRoleDelete:
    case Method::kRoleRevokePermission:
      return std::make_shared<pb::RoleRequest>();
    case Method::kRoleGrantPermission:
      return std::make_shared<pb::RoleGrantPermissionRequest>();
    default:
      return nullptr;
  }
}

// Returns null if the method's requests have no fields to read, or only credentials.
std::shared_ptr<Message> new_request_of(Method method) {
  switch (method) {
    case Method::kRange:
    case Method::kRangeStream:
      return std::make_shared<pb::RangeRequest>();
    case Method::kPut:
      return std::make_shared<pb::PutRequest>();
    case Method::kDeleteRange:
      return std::make_shared<pb::DeleteRangeRequest>();
    case Method::kTxn:
      return std::make_shared<pb::TxnRequest>();
    case Method::kCompact:
      return std::make_shared<pb::CompactionRequest>();
    case Method::kWatch:
      return std::make_shared<pb::WatchRequest>();
    case Method::kLeaseGrant:
      return std::make_shared<pb::LeaseGrantRequest>();
    case Method::kLeaseRevoke:
    case Method::kLeaseKeepAlive:
      return std::make_shared<pb::LeaseId>();
    case Method::kLeaseTimeToLive:
      return std::make_shared<pb::LeaseTimeToLiveRequest>();
    case Method::kMemberList:
      return std::make_shared<pb::MemberListRequest>();
    case Method::kAlarm:
      return std::make_shared<pb::AlarmRequest>();
    case Method::kMemberAdd:
      return std::make_shared<pb::MemberAddRequest>();
    case Method::kMemberRemove:
    case Method::kMemberUpdate:
    case Method::kMemberPromote:
      return std::make_shared<pb::MemberRequest>();
    case Method::kMoveLeader:
      return std::make_shared<pb::MoveLeaderRequest>();
    case Method::kHashKv:
      return std::make_shared<pb::HashKVRequest>();
    case Method::kLock:
    case Method::kCampaign:
    case Method::kLeader:
    case Method::kObserve:
      return std::make_shared<pb::CampaignRequest>();
    case Method::kUnlock:
      return std::make_shared<pb::UnlockRequest>();
    case Method::kProclaim:
    case Method::kResign:
      return std::make_shared<pb::ProclaimRequest>();
    case Method::kHealthCheck:
    case Method::kHealthWatch:
      return std::make_shared<pb::HealthCheckRequest>();
    default:
      return new_access_request_of(method);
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

Decoded decode_request(Method method, Form form, const Bytes& bytes) {
  std::shared_ptr<Message> message = new_request_of(method);
  auto fault = message ? decode(bytes.text(), form, *message) : std::nullopt;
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
                                             "; see docs/use/etcd.md"});
  }
  if (method == Method::kNotFound) {
    return refuse({request.grpc ? Code::kUnimplemented : Code::kNotFound,
                   "this port serves only /metrics, /health, /livez and /readyz"});
  }
  const bool reads = is_plain_get(method);
  const bool is_read =
      request.method == io::HttpMethod::kGet || request.method == io::HttpMethod::kHead;
  if (reads ? !is_read : request.method != io::HttpMethod::kPost) {
    const std::string allowed = reads ? "GET, HEAD" : "POST";
    io::HttpResponse response = render_status({Code::kUnimplemented, "allowed: " + allowed}, form);
    response.status = 405;
    response.add_header("Allow", allowed);
    return std::unexpected(std::move(response));
  }
  const bool anonymous = method == Method::kMemberList || method == Method::kHealthCheck ||
                         method == Method::kHealthWatch;
  if (anonymous && request.body.size() > kAnonymousBytes) {
    return refuse(request_too_large());
  }
  if (answers_in_stream(method) && request.version_1_0) {
    return refuse({Code::kInvalidArgument, "a stream needs HTTP/1.1, also from a proxy"});
  }
  const auto leader = request.header(request.grpc ? "hasleader" : "Grpc-Metadata-hasleader");
  Request parsed{method, form, leader == "true", timeout_of(request)};
  if (method == Method::kProbe) {
    parsed.probe = std::make_shared<const Probe>(parse_probe(request));
  } else if (!is_stream(method)) {
    parsed.body = decode_request(method, form, request.body);
  } else if (form == Form::kJson) {
    decode_json_stream(request.body, parsed);
  }
  return parsed;
}

std::optional<std::string> audited_details(const Request& request) {
  const Method method = request.method;
  const bool changes_members = method >= Method::kMemberAdd && method <= Method::kMoveLeader;
  if (method == Method::kCompact || method == Method::kSnapshot) return "";
  if (!changes_members && !changes_access(method)) return std::nullopt;
  if (!request.body.message) return "";
  const std::unique_ptr<Message> shown(request.body.message->New());
  shown->CopyFrom(*request.body.message);
  shown->GetReflection()->MutableUnknownFields(shown.get())->Clear();
  for (const char* secret : {"password", "hashedPassword"}) {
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
