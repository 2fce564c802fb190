#include "cli/object_store/role_credentials.h"

#include <arpa/inet.h>
#include <curl/curl.h>

#include <memory>
#include <pugixml.hpp>
#include <utility>
#include <vector>

#include "cli/files/text_input.h"
#include "cli/http/authority_file.h"
#include "cli/object_store/object_store.h"
#include "cli/object_store/s3_errors.h"
#include "core/base/text.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli::backup {
namespace {

constexpr std::size_t kLongestRoleAnswer = 1 << 20;

struct RoleRequest {
  std::string method = "GET";
  std::string url{};
  std::vector<std::string> headers{};
  std::string body{};
  std::string ca_file{};
  std::string secret{};  // in the request, and never in a message
  bool is_local = true;  // a local service is never asked through a proxy
};

// Returns an empty text if the URL is not valid.
std::string part_of_url(const std::string& url, CURLUPart part) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  char* text = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
      curl_url_get(parsed.get(), part, &text, 0) != CURLUE_OK) {
    return {};
  }
  const std::unique_ptr<char, decltype(&curl_free)> owned(text, curl_free);
  return lower_case(text);
}

// Names only the host, because the path may be a secret.
std::unexpected<Error> role_failure(const RoleRequest& request, const std::string& problem,
                                    Error::Kind kind = Error::Kind::kOther) {
  return failure("cannot get credentials from " + part_of_url(request.url, CURLUPART_HOST) + ": " +
                     without_secret(problem, request.secret),
                 kind);
}

// STS explains an error in XML. Other answers are not repeated, since they may contain secrets.
std::unexpected<Error> role_refusal(const RoleRequest& request, long status,
                                    const std::string& body) {
  pugi::xml_document document;
  document.load_buffer(body.data(), body.size());
  const pugi::xml_node error = document.child("ErrorResponse").child("Error");
  const std::string code = error.child_value("Code");
  std::string problem = "status " + std::to_string(status);
  if (!code.empty()) problem += ", " + code + ": " + error.child_value("Message");
  const bool may_pass = status >= 500 || status == 408 || status == 429 || code == "Throttling" ||
                        code == "IDPCommunicationError";
  return role_failure(request, problem, may_pass ? Error::Kind::kUnreachable : Error::Kind::kOther);
}

std::size_t collect_role_answer(char* data, std::size_t /*one*/, std::size_t size, void* body) {
  return static_cast<std::string*>(body)->append(data, size).size() <= kLongestRoleAnswer ? size
                                                                                          : 0;
}

// Makes one attempt, and returns the body of a successful answer.
Result<std::string> ask_role_service(const RoleRequest& request) {
  std::string body;
  std::string error(CURL_ERROR_SIZE, '\0');
  curl_slist* list = nullptr;
  for (const std::string& line : request.headers) list = curl_slist_append(list, line.c_str());
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(list,
                                                                            curl_slist_free_all);
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(curl_easy_init(),
                                                                   curl_easy_cleanup);
  if (!handle) return failure("libcurl cannot start");
  CURL* curl = handle.get();
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, list);
  if (request.method != "GET") curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body.c_str());
  if (request.is_local) curl_easy_setopt(curl, CURLOPT_PROXY, "");
  if (const std::string file = authority_file_or_system(request.ca_file); !file.empty())
    curl_easy_setopt(curl, CURLOPT_CAINFO, file.c_str());
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, request.is_local ? 2L : 5L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, request.is_local ? 5L : 10L);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &collect_role_answer);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
  if (const CURLcode code = curl_easy_perform(curl); code != CURLE_OK) {
    const Error cause = transport_error(code, error.data());
    return role_failure(request, cause.message, cause.kind);
  }
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  if (status != 200) return role_refusal(request, status, body);
  return body;
}

Result<S3Credentials> ask_for_credentials(const RoleRequest& request,
                                          std::optional<S3Credentials> (*parse)(std::string_view)) {
  const auto body = TRY(ask_role_service(request));
  if (auto credentials = parse(body)) return *std::move(credentials);
  return role_failure(request, "the answer has no credentials");
}

Result<std::string> read_role_token(const std::string& path) {
  const auto text = read_small_text(path);
  if (!text) return failure("cannot get credentials: " + text.error().message);
  const std::string_view token = unquoted(*text);
  if (!token.empty() && fits_in_header(token)) return std::string(token);
  return failure("cannot get credentials: " + path + " must contain only the token, on one line");
}

bool may_get_plain_http(const std::string& host) {
  in_addr address{};
  if (inet_pton(AF_INET, host.c_str(), &address) == 1 && host.starts_with("127.")) return true;
  return host == "localhost" || host == "[::1]" || host == "169.254.170.2" ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

}  // namespace

Result<S3Credentials> fetch_credentials(const WebIdentity& identity) {
  const auto token = TRY(read_role_token(identity.token_file));
  std::string form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=" +
                     io::percent_encoded(identity.session_name) +
                     "&WebIdentityToken=" + io::percent_encoded(token);
  if (!identity.role_arn.empty()) form += "&RoleArn=" + io::percent_encoded(identity.role_arn);
  return ask_for_credentials({.method = "POST",
                              .url = identity.sts_url + "/",
                              .body = form,
                              .ca_file = identity.ca_file,
                              .secret = token,
                              .is_local = false},
                             parse_sts_credentials);
}

Result<S3Credentials> fetch_credentials(const ContainerRole& role) {
  const auto token = TRY(role.token_file.empty() ? Result<std::string>(role.token)
                                                 : read_role_token(role.token_file));
  RoleRequest request{.url = role.url, .ca_file = role.ca_file, .secret = token};
  if (!token.empty()) request.headers = {"Authorization: " + token};
  return ask_for_credentials(request, parse_json_credentials);
}

Result<S3Credentials> fetch_credentials(const InstanceRole& role) {
  RoleRequest request{.method = "PUT",
                      .url = role.url + "/latest/api/token",
                      .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 300"}};
  const auto answer = TRY(ask_role_service(request));
  const std::string token(trimmed(answer));
  if (token.empty() || !fits_in_header(token))
    return role_failure(request, "the answer has no token");
  request = {.url = role.url + "/latest/meta-data/iam/security-credentials/",
             .headers = {"X-aws-ec2-metadata-token: " + token},
             .secret = token};
  const auto names = ask_role_service(request);
  if (!names)
    return failure(names.error().message + "; check that the instance has a role",
                   names.error().kind);
  request.url += trimmed(std::string_view(*names).substr(0, names->find('\n')));
  return ask_for_credentials(request, parse_json_credentials);
}

Result<std::string> container_url(const std::string& relative, const std::string& full) {
  if (relative.starts_with('/')) return "http://169.254.170.2" + relative;
  if (!relative.empty()) return failure("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with /");
  const std::string scheme = part_of_url(full, CURLUPART_SCHEME);
  if (scheme == "https" ||
      (scheme == "http" && may_get_plain_http(part_of_url(full, CURLUPART_HOST))))
    return full;
  return failure(
      "AWS_CONTAINER_CREDENTIALS_FULL_URI must begin with https://, or with http:// and the "
      "address of the loopback or of the agent of ECS or EKS");
}

}  // namespace anchor::cli::backup
