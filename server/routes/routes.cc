#include "server/routes/routes.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "server/api/key_routes.h"
#include "server/api/lease_routes.h"
#include "server/api/lock_routes.h"
#include "server/api/session_routes.h"
#include "server/api/transaction_routes.h"
#include "server/etcd/handlers/etcd_probes.h"
#include "server/options/written_text.h"
#include "server/requests/request_parts.h"

// To add a route, write its parser and its answer in server/api/NAME_routes.cc, and add it to the
// table below. If the request is not for the replica, give it a type of its own in ParsedRequest,
// and answer it in server/clients/http_service.cc.
namespace anchor::server {
namespace {

using io::HttpMethod;
using io::HttpResponse;

constexpr std::array kMethods = {HttpMethod::kGet,  HttpMethod::kHead,   HttpMethod::kPut,
                                 HttpMethod::kPost, HttpMethod::kDelete, HttpMethod::kOther};
using MethodSet = std::uint32_t;
constexpr MethodSet set_of(HttpMethod method) {
  return MethodSet{1} << static_cast<unsigned>(method);
}
constexpr MethodSet kNone = 0;
constexpr MethodSet kGet = set_of(HttpMethod::kGet);
constexpr MethodSet kReads = kGet | set_of(HttpMethod::kHead);
constexpr MethodSet kPut = set_of(HttpMethod::kPut);
constexpr MethodSet kPost = set_of(HttpMethod::kPost);
constexpr MethodSet kDelete = set_of(HttpMethod::kDelete);
constexpr MethodSet kAll = kReads | kPut | kPost | kDelete;

using Parsed = std::expected<ParsedRequest, ApiError>;

// What the requests of a route may have, and how they are treated.
struct Rules {
  MethodSet with_body = kNone;
  MethodSet with_session = kNone;
  std::string_view parameter{};  // the one that is allowed; "*": the parser checks them
  bool administers = false;
  bool answered_when_full = false;
};
constexpr std::string_view kAnyParameter = "*";

// Requests that break the rules are refused before they are parsed.
struct Route {
  std::string_view pattern;  // "/lease/{id}": any text may replace the braces
  MethodSet methods;
  Needs needs;
  Parsed (*parse)(const io::HttpRequest&, const HttpTarget&);
  Rules rules{};
};

// Parses with the function of a route, which returns the route's own type of request.
template <auto parser>
Parsed by(const io::HttpRequest& request, const HttpTarget& target) {
  auto parsed = TRY(parser(request, target));
  return Parsed(std::in_place, std::move(parsed));
}
// For requests in which there is nothing to parse.
template <auto request>
Parsed always(const io::HttpRequest& /*request*/, const HttpTarget& /*target*/) {
  return request;
}

Parsed parse_settings(const io::HttpRequest& request, const HttpTarget& target) {
  if (request.method != HttpMethod::kPut) return SettingsRequest{};
  return by<parse_change_settings>(request, target);
}

Parsed parse_report(const io::HttpRequest& request, const HttpTarget& target) {
  if (request.method == HttpMethod::kDelete) return by<parse_retire_backup>(request, target);
  if (!target.parameters.empty())
    return std::unexpected(unknown_parameter(target.parameters[0], "a report"));
  return by<parse_backup_report>(request, target);
}

Parsed parse_metrics(const io::HttpRequest& request, const HttpTarget& /*target*/) {
  return MetricsRequest{.with_etcd_series = request.port == io::HttpPort::kAsEtcd};
}

Parsed parse_own_access(const io::HttpRequest& request, const HttpTarget& target) {
  if (target.parameters.empty() || target.parameters[0].value == "linearizable")
    return by<parse_access_read>(request, target);
  if (target.parameters[0].value == "stale") return OwnAccessRequest{};
  return std::unexpected(bad_parameter("consistency must be linearizable or stale"));
}

template <auto change_parser>
Parsed read_or(const io::HttpRequest& request, const HttpTarget& target) {
  const bool reads = (kReads & set_of(request.method)) != 0;
  return reads ? by<parse_access_read>(request, target) : by<change_parser>(request, target);
}

constexpr Rules kAdminRules{.with_body = kPost, .administers = true};
constexpr Rules kHealthRules{.parameter = "exclude", .answered_when_full = true};
constexpr Rules kJsonRules{.with_body = kPut | kPost};
constexpr Rules kKeyRules{.with_body = kAll, .with_session = kAll, .parameter = kAnyParameter};
constexpr Rules kReportRules{.with_body = kPost, .parameter = "target"};
// The credentials of this route are in its body.
constexpr std::string_view kOwnPassword = "/auth/password";
using enum Needs;

// All routes, and the right that each needs. The first pattern that fits a path counts.
constexpr auto kRoutes = std::to_array<Route>({
    {"/kv/", kAll, kKeys, by<parse_key_request>, kKeyRules},
    {"/kv/{key}", kAll, kKeys, by<parse_key_request>, kKeyRules},
    {"/txn", kPost, kKeys, by<parse_transaction>, {.with_body = kPost, .with_session = kPost}},
    {"/watch", kGet, kKeys, by<parse_watch_request>, {.parameter = kAnyParameter}},
    {"/lease", kReads | kPost, kUser, by<parse_leases>, {.parameter = "ttl"}},
    {"/lease/owner/{id}", kDelete, kRoot, by<parse_revoke_all>},
    {"/lease/{id}/keepalive", kPost, kOwner, by<parse_keep_alive>},
    {"/lease/{id}", kReads | kDelete, kOwner, by<parse_one_lease>},
    {"/lock/{name}", kPost | kDelete, kKeys, by<parse_lock_request>, {.parameter = kAnyParameter}},
    {"/session", kPost, kUser, by<parse_open_session>},
    {"/session/{id}", kDelete, kOwner, by<parse_close_session>},
    {"/settings",
     kReads | kPut,
     kOperate,
     parse_settings,
     {.with_body = kPut, .parameter = "force"}},
    {"/quotas", kReads, kUser, by<parse_quotas_request>, {.parameter = "writers_of"}},
    {"/quotas/prefix", kPost, kOperate, by<parse_prefix_quota>, kJsonRules},
    {"/quotas/user", kPost, kOperate, by<parse_user_quota>, kJsonRules},
    {"/compact", kPost, kOperate, by<parse_compact>, {.parameter = "revision"}},
    {"/compression", kReads, kMonitor, always<CompressionRequest{}>},
    {"/compression/excluded", kPut | kPost, kOperate, by<parse_change_excluded>, kJsonRules},
    {"/compression/retire", kPost, kOperate, by<parse_retire_dictionaries>},
    {"/join", kPost, kOperate, by<parse_join>, kAdminRules},
    {"/remove", kPost, kOperate, by<parse_remove>, kAdminRules},
    {"/promote", kPost, kOperate, by<parse_promote>, kAdminRules},
    {"/transfer", kPost, kOperate, by<parse_transfer>, kAdminRules},
    {"/members", kReads, kUser, always<MembersRequest{}>},
    {"/snapshot", kPost, kOperate, always<SnapshotRequest{}>},
    {"/purge", kPost, kOperate, always<PurgeRequest{}>},
    {"/backup", kGet, kBackup, by<parse_backup_request>},
    {"/backup/log", kGet, kBackup, by<parse_log_request>, {.parameter = "from"}},
    {"/backup/report", kPost | kDelete, kBackup, parse_report, kReportRules},
    {"/auth", kReads, kUserOrAsking, parse_own_access, {.parameter = "consistency"}},
    {"/auth/enable", kPost, kRootEvenIfOff, by<parse_access_switch>, kJsonRules},
    {"/auth/disable", kPost, kRoot, by<parse_access_switch>, kJsonRules},
    {kOwnPassword, kPost, kUserEvenIfOff, by<parse_own_change>, kJsonRules},
    {"/auth/token", kPost, kUserEvenIfOff, by<parse_own_change>},
    {"/auth/users", kReads, kRoot, by<parse_access_read>},
    {"/auth/users/{name}/tokens", kPost, kRoot, by<parse_token_change>},
    {"/auth/users/{name}/tokens/{id}", kDelete, kRoot, by<parse_token_change>},
    {"/auth/users/{name}", kAll, kRoot, read_or<parse_user_change>, kJsonRules},
    {"/auth/roles", kReads, kRoot, by<parse_access_read>},
    {"/auth/roles/{name}", kReads | kPut | kDelete, kRoot, read_or<parse_role_change>, kJsonRules},
    {"/status", kReads, kMonitor, always<StatusRequest{}>, {.answered_when_full = true}},
    {"/metrics", kReads, kMonitor, parse_metrics, {.answered_when_full = true}},
    {"/events", kGet, kMonitor, by<parse_events_request>, {.parameter = "from"}},
    {"/record", kGet, kMonitor, by<parse_record_request>, {.parameter = kAnyParameter}},
    {"/record/events", kGet, kMonitor, by<parse_record_request>, {.parameter = kAnyParameter}},
    {"/record/history", kGet, kMonitor, by<parse_history_request>, {.parameter = "period"}},
    {"/cluster", kReads, kMonitor, by<parse_cluster_request>, {.parameter = "events_after"}},
    {"/clients", kReads, kMonitor, always<ClientsRequest{}>, {.answered_when_full = true}},
    {"/usage", kReads, kKeys, by<parse_usage_request>, {.parameter = kAnyParameter}},
    {"/console", kReads, kNothing, by<parse_console_request>},
    {"/console/{file}", kReads, kNothing, by<parse_console_request>},
    {"/livez", kReads, kNothing, by<parse_health>, kHealthRules},
    {"/readyz", kReads, kNothing, by<parse_health>, kHealthRules},
    {"/health", kReads, kNothing, by<parse_health>, kHealthRules},
});
// The target of "OPTIONS *": the server as a whole, which has no content.
constexpr Route kServer{"*", kAll, kNothing, nullptr};

using Rpc = etcd::Method;

// The kinds of etcd's methods follow those of the routes above and of unknown targets.
constexpr std::size_t kFirstEtcdKind = (kRoutes.size() + 1) * kMethods.size();

// Returns the path as the table of etcd's methods has it; nullopt if it is not a path of the
// gateway.
std::optional<std::string> gateway_path_of(std::string_view path) {
  for (const std::string_view version : {"/v3/", "/v3beta/", "/v3alpha/"}) {
    if (!path.starts_with(version)) continue;
    path.remove_prefix(version.size());
    // Older clients know the routes of leases under this name.
    if (path.starts_with("kv/lease/")) path.remove_prefix(3);
    // Up to etcd 3.5, HashKV has this path.
    if (path == "maintenance/hash") path = "maintenance/hashkv";
    return "/v3/" + std::string(path);
  }
  return std::nullopt;
}

bool fits(const Route& route, std::string_view path) {
  const std::size_t brace = route.pattern.find('{');
  if (brace == std::string_view::npos) return path == route.pattern;
  const std::string_view ending = route.pattern.substr(route.pattern.find('}') + 1);
  if (!path.starts_with(route.pattern.substr(0, brace))) return false;
  // A second pair of braces ends its pattern.
  if (ending.ends_with('}')) return path.substr(brace).contains(ending.substr(0, ending.find('{')));
  return path.substr(brace).ends_with(ending);
}

// Returns null if the target has no route.
const Route* find_route(std::string_view target) {
  if (target == kServer.pattern) return &kServer;
  const std::string_view path = target.substr(0, target.find('?'));
  const auto found =
      std::ranges::find_if(kRoutes, [&](const Route& route) { return fits(route, path); });
  return found == kRoutes.end() ? nullptr : &*found;
}

// Avoids the search if the request's kind is known.
const Route* route_of(const io::HttpRequest& request) {
  const std::size_t place = request.kind ? *request.kind / kMethods.size() : kRoutes.size();
  if (place > kRoutes.size()) return nullptr;
  return place < kRoutes.size() ? &kRoutes[place] : find_route(request.target);
}

HttpResponse refused(const ApiError& error, const Route* route, const io::HttpRequest& request) {
  if (const auto method = etcd_method_of(request))
    return etcd::render_refusal(*method, request, error);
  if (route != nullptr && route->rules.administers) return render_admin_error(error);
  return render_error(error, error_style(request));
}

HttpResponse not_allowed(const Route& route, const io::HttpRequest& request) {
  std::string allowed;
  for (const HttpMethod method : kMethods) {
    if ((route.methods & set_of(method)) == 0) continue;
    if (!allowed.empty()) allowed += ", ";
    allowed += io::method_name(method);
  }
  HttpResponse response = refused(method_not_allowed(allowed), &route, request);
  response.add_header("Allow", allowed);
  return response;
}

std::optional<ApiError> check_parameters(const Route& route, const HttpTarget& target) {
  if (route.rules.parameter == kAnyParameter) return std::nullopt;
  for (const QueryParameter& parameter : target.parameters) {
    if (!route.rules.parameter.empty() && parameter.name == route.rules.parameter) continue;
    return bad_parameter("the parameter " + in_quotes(parameter.text) + " is unknown");
  }
  return std::nullopt;
}

// Returns what is wrong with the headers that describe a body; nullopt if nothing is. A value is
// stored as it is sent, and returned without the client's headers. So a part must not replace a
// whole value, and a compressed value must not be taken for the original.
std::optional<ApiError> check_content(const io::HttpRequest& request) {
  if (request.header("Content-Range")) {
    return bad_request(
        "Content-Range is not supported: values are written as a whole, not in parts; nothing was "
        "applied. Send the whole value without this header");
  }
  const auto coding = request.header("Content-Encoding");
  if (!coding || coding->empty() || io::equals_ignoring_case(*coding, "identity")) {
    return std::nullopt;
  }
  return unsupported_content("Content-Encoding " + in_quotes(*coding) +
                             " is not supported: readers would get the value without that header. "
                             "Send it uncompressed, or without the header to store these bytes");
}

Parsed parse(const Route& route, const io::HttpRequest& request) {
  const auto target = TRY(parse_target(request.target));
  if (auto error = check_parameters(route, target)) return std::unexpected(*std::move(error));
  const MethodSet method = set_of(request.method);
  if ((route.rules.with_body & method) == 0 && !request.body.empty()) {
    return std::unexpected(bad_request("this request must not have a body"));
  }
  if ((route.rules.with_body & (kPut | kPost) & method) != 0) {
    if (auto error = check_content(request)) return std::unexpected(*std::move(error));
  }
  if ((route.rules.with_session & method) == 0) {
    const auto session = TRY(session_write_of(request));
    if (session) return std::unexpected(bad_request("Anchor-Session is for writes of keys"));
  }
  return route.parse(request, target);
}

}  // namespace

std::optional<etcd::Method> etcd_method_of(const io::HttpRequest& request) {
  if (request.kind) {
    if (*request.kind < kFirstEtcdKind) return std::nullopt;
    return etcd_method_of_kind(*request.kind);
  }
  if (request.target.starts_with("/kv/") && request.port == io::HttpPort::kUsual && !request.grpc)
    return std::nullopt;
  const auto find = [rows = etcd::method_rows()](std::string_view wanted, auto field) {
    const auto row = std::ranges::find(rows, wanted, field);
    return row == rows.end() ? Rpc::kUnimplemented : row->method;
  };
  const std::string_view path = request.target.substr(0, request.target.find('?'));
  if (!request.grpc && etcd::is_probe(request)) return Rpc::kProbe;
  if (request.port == io::HttpPort::kMetrics)
    return path == "/metrics" && !request.grpc ? Rpc::kMetrics : Rpc::kNotFound;
  // A gRPC path may contain a space, like the names of the rows that have no path.
  if (path.contains(' ')) return Rpc::kUnimplemented;
  if (request.grpc || path == "/version") return find(path, &etcd::MethodRow::path);
  const auto gateway_path = gateway_path_of(path);
  if (!gateway_path) return std::nullopt;
  return find(*gateway_path, &etcd::MethodRow::gateway_path);
}

ParsedRequest parse_request(const io::HttpRequest& request, const WebOrigins& origins) {
  const Route* route = route_of(request);
  if (const auto error = origins.refuse(request)) return refused(*error, route, request);
  if (auto preflight = origins.answer_preflight(request)) return *std::move(preflight);
  if (const auto method = etcd_method_of(request)) {
    auto parsed = etcd::parse_request(*method, request);
    if (parsed && method == Rpc::kMetrics) return MetricsRequest{.with_etcd_series = true};
    return parsed ? ParsedRequest(*std::move(parsed)) : std::move(parsed.error());
  }
  if (is_browser_at_root(request)) return redirect_to_console();
  if (route == nullptr) return refused(route_not_found(), nullptr, request);
  if ((route->methods & set_of(request.method)) == 0) return not_allowed(*route, request);
  Parsed parsed = parse(*route, request);
  if (!parsed) return refused(parsed.error(), route, request);
  return *std::move(parsed);
}

Needs needs_of(const io::HttpRequest& request) {
  // No route has such a method, and browsers send their preflights without credentials.
  if (request.method == HttpMethod::kOther) return Needs::kNothing;
  if (const auto method = etcd_method_of(request)) return etcd::row_of(*method).needs;
  const Route* route = route_of(request);
  if (route == nullptr) return is_browser_at_root(request) ? Needs::kNothing : Needs::kUser;
  const bool as_etcd = request.port == io::HttpPort::kAsEtcd && route->parse == parse_metrics;
  return as_etcd ? Needs::kMonitorUnlessEtcd : route->needs;
}

Result<std::optional<std::string>> authorization_of(const io::HttpRequest& request) {
  if (const auto method = etcd_method_of(request)) return etcd::authorization_of(*method, request);
  if (const Route* route = route_of(request); route != nullptr && route->pattern == kOwnPassword) {
    return old_password_in(request);
  }
  const auto header = single_header(request, "Authorization");
  if (!header) return failure(header.error().message);
  return std::optional<std::string>(*header);
}

bool is_answered_when_full(const io::HttpRequest& request) {
  const auto method = etcd_method_of(request);
  if (method == Rpc::kProbe || method == Rpc::kMetrics) return true;
  const Route* route = route_of(request);
  return route != nullptr && route->rules.answered_when_full;
}

io::HttpOverlap overlap_of(const io::HttpRequest& request) {
  const MethodSet method = set_of(request.method);
  if ((kReads & method) != 0) return io::HttpOverlap::kReads;
  const Route* route = route_of(request);
  const bool writes_keys = route != nullptr && (route->rules.with_session & method) != 0;
  return writes_keys ? io::HttpOverlap::kWrites : io::HttpOverlap::kNone;
}

// The kind combines the positions of the route and of the method.
std::size_t kind_of(const io::HttpRequest& request) {
  if (const auto rpc = etcd_method_of(request)) return kFirstEtcdKind + std::to_underlying(*rpc);
  const Route* route = route_of(request);
  const bool other = route == nullptr || route == &kServer;
  const std::size_t place = other ? kRoutes.size() : route - kRoutes.data();
  return place * kMethods.size() + static_cast<std::size_t>(request.method);
}

etcd::Method etcd_method_of_kind(std::size_t kind) {
  return static_cast<Rpc>(kind - kFirstEtcdKind);
}

std::vector<RequestKind> request_kinds() {
  std::vector<RequestKind> kinds;
  for (std::size_t i = 0; i <= kRoutes.size(); ++i) {
    const Route route =
        i < kRoutes.size() ? kRoutes[i] : Route{"other", kNone, Needs::kUser, nullptr};
    for (const HttpMethod method : kMethods) {
      // The routes that write keys are those that allow sessions.
      const bool of_keys = (route.rules.with_session & set_of(method)) != 0;
      const bool reads = (kReads & set_of(method)) != 0;
      kinds.push_back({.route = route.pattern,
                       .method = io::method_name(method),
                       .reads_keys = of_keys && reads,
                       .writes_keys = of_keys && !reads,
                       .allowed = (route.methods & set_of(method)) != 0,
                       .needs = route.needs});
    }
  }
  for (const etcd::MethodRow& route : etcd::method_rows()) {
    const Rpc method = route.method;
    kinds.push_back(
        {.route = route.path,
         .method = route.flow == etcd::Flow::kPlainGet ? "GET" : "POST",
         .reads_keys = method == Rpc::kRange,
         .writes_keys = method == Rpc::kPut || method == Rpc::kDeleteRange || method == Rpc::kTxn,
         .allowed = method != Rpc::kUnimplemented && method != Rpc::kNotFound,
         .needs = route.needs,
         .of_etcd = true});
  }
  return kinds;
}

HttpResponse render_refusal(const io::HttpRefusal& refusal, const io::HttpRequest* partial) {
  ApiError error = refused_by_http(refusal);
  // Values have a lower limit than bodies in general.
  if (refusal.status == 413 && partial != nullptr && partial->target.starts_with("/kv/")) {
    error = value_too_large();
  }
  if (partial == nullptr) return render_error(error, ErrorStyle::kLine);
  return refused(error, find_route(partial->target), *partial);
}

HttpResponse render_refusal(const ApiError& error, const io::HttpRequest& request) {
  return refused(error, route_of(request), request);
}

}  // namespace anchor::server
