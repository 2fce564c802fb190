#include "server/etcd/etcd_request.h"

#include "core/base/text.h"
#include "server/etcd/etcd_encoding.h"
#include "server/etcd/etcd_errors.h"

namespace anchor::etcd {
namespace {

// Maximum size of a request that is decoded for a client without credentials.
constexpr std::size_t kAnonymousBytes = 8 << 10;

Form form_of(const io::HttpRequest& request) {
  return request.grpc ? Form::kGrpc : Form::kJson;
}

std::string_view token_of(const io::HttpRequest& request) {
  const auto token = request.grpc ? request.header("token") : std::nullopt;
  return token ? *token : request.header("Authorization").value_or("");
}

}  // namespace

std::expected<Request, io::HttpResponse> parse_request(Method method,
                                                       const io::HttpRequest& request) {
  const Form form = form_of(request);
  const auto refuse = [form](const Status& status) {
    return std::unexpected(render_status(status, form));
  };
  if (method == Method::kUnimplemented) {
    return refuse({Code::kUnimplemented, "anchor does not serve " + in_quotes(request.target) +
                                             "; anchorctl manages members, users and backups"});
  }
  const bool reads = method == Method::kVersion || method == Method::kHealth;
  const bool is_read =
      request.method == io::HttpMethod::kGet || request.method == io::HttpMethod::kHead;
  if (reads ? !is_read : request.method != io::HttpMethod::kPost) {
    const std::string allowed = reads ? "GET, HEAD" : "POST";
    io::HttpResponse response = render_status({Code::kUnimplemented, "allowed: " + allowed}, form);
    response.status = 405;
    response.add_header("Allow", allowed);
    return std::unexpected(std::move(response));
  }
  if (method == Method::kMemberList && request.body.size() > kAnonymousBytes) {
    return refuse(request_too_large());
  }
  if (is_stream(method) && request.version_1_0) {
    return refuse({Code::kInvalidArgument, "a stream needs HTTP/1.1, also from a proxy"});
  }
  const auto leader = request.header(request.grpc ? "hasleader" : "Grpc-Metadata-hasleader");
  return Request{method, form, leader == "true", request.body};
}

Result<std::optional<std::string>> authorization_of(Method method, const io::HttpRequest& request) {
  if (method == Method::kAuthenticate) {
    pb::AuthenticateRequest login;
    if (request.body.size() > kAnonymousBytes ||
        decode(request.body.text(), form_of(request), login) || login.name().contains(':')) {
      return failure("the request has no valid name and password");
    }
    return "Basic " + base64(as_bytes(login.name() + ":" + login.password()));
  }
  const std::string_view token = token_of(request);
  if (token.empty()) return std::nullopt;
  return token.contains(' ') ? std::string(token) : "Bearer " + std::string(token);
}

io::HttpResponse render_refusal(Method method, const io::HttpRequest& request,
                                const server::ApiError& error) {
  const bool failed_login = error.status == 401 && method == Method::kAuthenticate;
  return render_status(failed_login ? login_failed() : status_of(error, !token_of(request).empty()),
                       form_of(request));
}

}  // namespace anchor::etcd
