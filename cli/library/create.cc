#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "cli/http/endpoint.h"
#include "cli/library/client_pool.h"
#include "cli/library/conversions.h"

namespace anchor::client {
namespace {

// Also makes the path absolute, since the program may change its directory later.
Result<void> resolve_file(std::string& path) {
  if (path.empty()) return {};
  std::error_code error;
  std::string absolute = std::filesystem::absolute(path, error);
  if (!error && ::access(path.c_str(), R_OK) != 0) error.assign(errno, std::generic_category());
  if (error) return invalid("cannot read " + path + ": " + error.message());
  path = std::move(absolute);
  return {};
}

Result<void> use_token_file(std::string path, cli::Security& security) {
  if (path.empty()) return {};
  if (!security.token.empty()) return invalid("set token or token_file, not both");
  TRY(resolve_file(path));
  const auto token = cli::read_token_file(path);
  if (!token) return invalid(token.error().message);
  security.token = *token;
  security.token_source =
      std::make_shared<cli::TokenSource>(*token, [path] { return cli::read_token_file(path); });
  return {};
}

}  // namespace

Client::Client(std::shared_ptr<Pool> pool) : pool_(std::move(pool)) {}

Result<Client> Client::create(const Options& options) {
  const std::string text = cli::joined(options.endpoints);
  if (text.empty()) return invalid("endpoints is empty; name at least one server as HOST:PORT");
  if (text.contains('@')) return invalid("an endpoint cannot contain credentials; use a token");
  auto list = cli::parse_endpoint_list(text);
  if (!list) return invalid("endpoints: " + list.error().message);
  const bool has_files = !options.ca_file.empty() || !options.certificate_file.empty();
  cli::Security security{.https = list->https.value_or(has_files),
                         .ca_file = options.ca_file,
                         .certificate_file = options.certificate_file,
                         .key_file = options.key_file,
                         .token = options.token};
  if (has_files && !security.https) return invalid("TLS files need https://, not http://");
  if (options.certificate_file.empty() != options.key_file.empty()) {
    return invalid("set both certificate_file and key_file, or neither");
  }
  if (!security.token_is_well_formed()) {
    return invalid("the token contains a space, a newline or another invalid character");
  }
  TRY(check_all({check_duration("timeout", options.timeout, 1ms, std::chrono::hours(24)),
                 use_token_file(options.token_file, security), resolve_file(security.ca_file),
                 resolve_file(security.certificate_file), resolve_file(security.key_file)}));
  return Client(
      std::make_shared<Pool>(cli::ClientOptions{.endpoints = std::move(list->endpoints),
                                                .security = std::move(security),
                                                .timeout = options.timeout,
                                                .cluster = std::make_shared<cli::OwnCluster>()}));
}

}  // namespace anchor::client
