#pragma once

// What the threads that serve connections know about etcd's API: the request, its credentials, and
// errors. Nothing here needs the server's state.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/http/http_message.h"
#include "server/requests/api_errors.h"

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

namespace anchor::etcd {

struct Probe;
struct Status;

enum class Method : std::uint8_t {
  kRange,
  kRangeStream,
  kPut,
  kDeleteRange,
  kTxn,
  kCompact,
  kWatch,
  kLeaseGrant,
  kLeaseRevoke,
  kLeaseKeepAlive,
  kLeaseTimeToLive,
  kLeaseLeases,
  kMemberList,
  kMemberAdd,
  kMemberRemove,
  kMemberUpdate,
  kMemberPromote,
  kMoveLeader,
  kHashKv,
  kSnapshot,
  kStatus,
  kAlarm,
  kDefragment,
  kAuthenticate,
  kAuthStatus,
  kUserGet,
  kUserList,
  kRoleGet,
  kRoleList,
  kAuthEnable,  // the first that changes_access()
  kAuthDisable,
  kUserAdd,
  kUserDelete,
  kUserChangePassword,
  kUserGrantRole,
  kUserRevokeRole,
  kRoleAdd,
  kRoleDelete,
  kRoleGrantPermission,
  kRoleRevokePermission,  // the last
  kLock,
  kUnlock,
  kCampaign,
  kProclaim,
  kLeader,
  kObserve,
  kResign,
  kHealthCheck,
  kHealthWatch,
  // These are plain requests of HTTP.
  kVersion,
  kProbe,
  kMetrics,
  kNotFound,
  kUnimplemented,
};

// Returns whether the client sends any number of messages, and receives any number.
inline bool is_stream(Method method) {
  return method == Method::kWatch || method == Method::kLeaseKeepAlive;
}

// Returns whether the client receives any number of messages.
inline bool answers_in_stream(Method method) {
  return is_stream(method) || method == Method::kRangeStream || method == Method::kSnapshot ||
         method == Method::kObserve || method == Method::kHealthWatch;
}
// Returns whether the call waits for other clients.
inline bool waits_in_queue(Method method) {
  return method == Method::kLock || method == Method::kCampaign;
}
inline bool changes_access(Method method) {
  return method >= Method::kAuthEnable && method <= Method::kRoleRevokePermission;
}
inline bool is_plain_get(Method method) {
  return method == Method::kVersion || method == Method::kProbe || method == Method::kMetrics;
}

enum class Form : std::uint8_t { kGrpc, kJson };

// A client's message, in the type that its method takes; or what is wrong with it.
struct Decoded {
  std::shared_ptr<google::protobuf::Message> message{};
  std::shared_ptr<const Status> fault{};
};
// Accepts untrusted bytes. Both fields are null if the method's requests have no fields to read.
Decoded decode_request(Method method, Form form, const Bytes& bytes);

struct Request {
  Method method{};
  Form form{};
  // The client prefers an error to waiting for a leader.
  bool needs_leader = false;
  // The time after which the client no longer waits for the call.
  std::optional<Duration> timeout{};
  // Of a stream, only the fault can be set.
  Decoded body{};
  // All messages of a JSON stream. Those of a gRPC stream arrive later.
  std::vector<Decoded> messages{};
  std::shared_ptr<const Probe> probe{};  // for Method::kProbe
};
// Returns what the audit log says about the call, after its target; nullopt if the call does not
// administer the cluster.
std::optional<std::string> audited_details(const Request& request);

// The gateway's requests have this prefix. With base64, 1.5 MiB need a larger body than usual.
inline constexpr std::string_view kGatewayPrefix = "/v3";
inline constexpr std::size_t kGatewayBodyBytes = 3 << 20;

// Returns the request, or the answer if it is refused.
std::expected<Request, io::HttpResponse> parse_request(Method method,
                                                       const io::HttpRequest& request);
// Returns the request's credentials as the Authorization header of anchor's own API would have
// them; nullopt if there are none. Those of Authenticate are in its body.
Result<std::optional<std::string>> authorization_of(Method method, const io::HttpRequest& request);
io::HttpResponse render_refusal(Method method, const io::HttpRequest& request,
                                const server::ApiError& error);

}  // namespace anchor::etcd
