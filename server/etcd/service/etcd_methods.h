#pragma once

// The table of etcd's methods, and what the threads that serve connections do with it. Only the
// handlers need the server's state.

#include <functional>
#include <span>
#include <string>
#include <tuple>

#include "io/http/http_message.h"
#include "server/access/admission.h"
#include "server/etcd/messages/etcd_request.h"

namespace anchor {
class WatchPump;
}  // namespace anchor

namespace anchor::server {
class Passwords;
struct PreparedValues;
}  // namespace anchor::server

namespace anchor::etcd {

struct Call;
class Calls;
class QueueService;
class Scans;
class Streams;
class WatchSessions;
// What a handler may take as its parameters. The function logs that clients have reached a limit.
using HandlerArguments =
    std::tuple<const Call&, const Request&, const server::PreparedValues&, Calls&, Streams&, Scans&,
               QueueService&, WatchSessions&, WatchPump&, server::Passwords&,
               const std::function<void(const std::string&)>&>;

enum class Audit : std::uint8_t {
  kNoAudit,
  kAuditsCall,
  kAuditsFields,  // the call, and the request's fields except passwords
  kAuditsAccess,  // the same, as a change of users or roles
};
// A queued call is a unary one that waits for other clients.
enum class Flow : std::uint8_t { kUnary, kQueued, kServerStreams, kBothStream, kPlainGet };

struct MethodRow {
  Method method;
  std::string_view path;
  std::string_view gateway_path;
  server::Needs needs;
  Audit audit;
  Flow flow;
  // Null for the plain requests of HTTP, which are answered without a node.
  void (*handle)(const HandlerArguments&) = nullptr;
  // Null if the requests have no fields to read, or only credentials.
  std::shared_ptr<google::protobuf::Message> (*new_request)() = nullptr;
};
std::span<const MethodRow> method_rows();
const MethodRow& row_of(Method method);

// Returns whether the client sends any number of messages, and receives any number.
inline bool is_stream(Method method) {
  return row_of(method).flow == Flow::kBothStream;
}
inline bool answers_in_stream(Method method) {
  return is_stream(method) || row_of(method).flow == Flow::kServerStreams;
}
inline bool waits_in_queue(Method method) {
  return row_of(method).flow == Flow::kQueued;
}

// Accepts untrusted bytes. Both fields are null if the method's requests have no fields to read.
Decoded decode_request(Method method, Form form, const Bytes& bytes);
// Returns what the audit log says about the call, after its target; nullopt if the call does not
// administer the cluster.
std::optional<std::string> audited_details(const Request& request, bool with_keys = true);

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
