#include "cli/command/connection_options.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>

#include "cli/command/input.h"
#include "cli/http/endpoint.h"
#include "cli/http/http_exchange.h"
#include "cli/process/descriptor.h"
#include "core/base/similar_word.h"
#include "core/base/text.h"
#include "io/net/host_port.h"
#include "io/net/socket_address.h"
#include "io/storage/file.h"
#include "io/text/toml_limit.h"
#include "io/tls/secrets.h"
#include "io/tls/tls_engine.h"

namespace anchor::cli {
namespace {

struct OptionValue {
  std::string text{};
  std::string origin{};               // for messages: a flag, a variable, or a line of the file
  std::filesystem::path directory{};  // to which a path is relative; empty for the current one
};

// The values of one source, by flag.
using OptionSource = std::map<std::string, OptionValue, std::less<>>;
// The flags, the environment and the file.
using OptionSources = std::array<OptionSource, 3>;

std::string variable_in(const Environment& environment, const char* name) {
  const auto found = environment.find(name);
  return found == environment.end() ? "" : found->second;
}

// --- The configuration file ---------------------------------------------------------------------

// Returns an empty path if there is no home directory.
std::string config_path(const Environment& environment) {
  const std::string directory = variable_in(environment, "XDG_CONFIG_HOME");
  if (directory.starts_with('/')) return directory + "/anchor/config.toml";
  const std::string home = variable_in(environment, "HOME");
  return home.empty() ? "" : home + "/.config/anchor/config.toml";
}

// The parser's own description is not shown, because it may quote a part of the token.
std::string config_mistake(const toml::parse_error& error, std::string_view text) {
  if (text.contains('\0') || !valid_utf8(text)) return "the file is not in UTF-8";
  if (error.description().contains("redefine")) return "the option is set twice";
  if (error.description().contains("escape")) return "a value with a backslash needs single quotes";
  if (text.contains('\r') && !text.contains('\n')) return "lines must end with LF or CRLF";
  if (error.description().contains("\\u00A0")) return "replace the no-break space with a space";
  return "invalid TOML at column " + std::to_string(error.source().begin.column) +
         "; expected one option per line, with straight quotes: name = \"value\"";
}

// An unknown key is not shown, because it may be a secret in the wrong place.
Result<void> check_config_key(const std::string& key) {
  std::vector<std::string> known;
  for (const ConnectionOption& option : kConnectionOptions) known.emplace_back(option.flag + 2);
  if (std::ranges::contains(known, key)) return {};
  if (key == "password") return failure("the file cannot hold a password; use a token");
  const auto meant = similar_word(lower_case(key), known);
  return failure(meant ? "unknown option; did you mean '" + *meant + "'?"
                       : "unknown option or section; the options are " + joined(known));
}

Result<std::string> config_value(const std::string& key, const toml::node& node) {
  TRY(check_config_key(key));
  if (const auto* text = node.as_string()) return text->get();
  if (key != "endpoints") return failure(key + " must be text in quotes");
  const auto* list = node.as_array();
  if (list == nullptr || !list->is_homogeneous(toml::node_type::string)) {
    return failure("endpoints must be text in quotes, or a list of such texts");
  }
  std::vector<std::string> endpoints;
  for (const toml::node& element : *list) endpoints.push_back(element.as_string()->get());
  return joined(endpoints);
}

Result<OptionSource> read_config(const std::string& path) {
  const auto text = TRY(io::read_small_file(path, 64 << 10));
  const auto line_of = [&](const toml::source_region& region) {
    return path + ", line " + std::to_string(region.begin.line);
  };
  if (const auto flat = io::check_toml_depth(text); !flat)
    return failure(path + ": " + flat.error().message);
  OptionSource source;
  try {
    const toml::table table = toml::parse(text);
    for (const auto& [key, node] : table) {
      std::string name(key.str());
      std::ranges::replace(name, '_', '-');
      if (source.contains("--" + name))
        return failure(line_of(key.source()) + ": the option is set twice");
      const auto value = config_value(name, node);
      if (!value) return failure(line_of(key.source()) + ": " + value.error().message);
      source["--" + name] = {*value, line_of(key.source()),
                             std::filesystem::path(path).parent_path()};
    }
  } catch (const toml::parse_error& error) {
    return failure(line_of(error.source()) + ": " + config_mistake(error, text));
  }
  return source;
}

// --- Combining the sources ----------------------------------------------------------------------

// Returns the value that takes precedence; its origin is empty if there is none.
OptionValue first_value(std::span<const OptionSource> sources, std::string_view flag) {
  for (const OptionSource& source : sources) {
    if (const auto found = source.find(flag); found != source.end()) return found->second;
  }
  return {};
}

std::string absolute_path(const OptionValue& value, const Environment& environment) {
  const std::string home = variable_in(environment, "HOME");
  const std::string path(unquoted(value.text));
  if (path.starts_with("~/") && !home.empty()) return home + path.substr(1);
  std::error_code error;
  const auto absolute = std::filesystem::absolute(value.directory / path, error);
  return path.empty() || error ? path : absolute.string();
}

Result<void> resolve_files(const OptionSources& sources, GlobalOptions& options) {
  const auto path_of = [&](std::string_view flag) {
    return absolute_path(first_value(sources, flag), options.environment);
  };
  Security& security = options.security;
  security.ca_file = path_of("--tls-ca");
  security.certificate_file = path_of("--tls-cert");
  security.key_file = path_of("--tls-key");
  if (security.certificate_file.empty() == security.key_file.empty()) return {};
  return failure(security.key_file.empty()
                     ? first_value(sources, "--tls-cert").origin + ": a certificate needs --tls-key"
                     : first_value(sources, "--tls-key").origin + ": a key needs --tls-cert");
}

// The first source with a token or a user decides, even if the value is empty. So a shell variable
// that is not set does not select the credentials of another user.
Result<void> resolve_credentials(const OptionSources& sources, GlobalOptions& options) {
  Security& security = options.security;
  for (const OptionSource& source : sources) {
    const OptionValue token = first_value({&source, 1}, "--token");
    const OptionValue file = first_value({&source, 1}, "--token-file");
    const OptionValue user = first_value({&source, 1}, "--user");
    if (token.origin.empty() && file.origin.empty() && user.origin.empty()) continue;
    security.token = unquoted(token.text);
    security.token_file = absolute_path(file, options.environment);
    security.user = unquoted(user.text);
    if (!security.token_file.empty() && !(security.token.empty() && security.user.empty())) {
      return failure(file.origin + " and " + (security.token.empty() ? user : token).origin +
                     ": set only one of them");
    }
    if (!security.token_is_well_formed()) {
      return failure(token.origin + ": the token contains a space or another invalid character");
    }
    if (security.user.empty()) break;
    if (!security.token.empty()) {
      return failure(token.origin + " and " + user.origin + ": set a token or a user, not both");
    }
    if (security.user.contains(':')) {
      return failure(user.origin +
                     ": give only the name; the password belongs in ANCHOR_PASSWORD. A user whose "
                     "name has a ':' needs a certificate or a token");
    }
    security.password = variable_in(options.environment, "ANCHOR_PASSWORD");
    break;
  }
  return {};
}

Result<void> resolve_endpoints(const OptionSources& sources, GlobalOptions& options) {
  Security& security = options.security;
  // With https:// in the file, "--endpoints db2:8001" must not send the file's token unencrypted.
  const auto names_https = [](const OptionSource& source) {
    return lower_case(first_value({&source, 1}, "--endpoints").text).contains("https://");
  };
  security.https_by_default = !security.ca_file.empty() || !security.certificate_file.empty() ||
                              std::ranges::any_of(sources, names_https);
  const OptionValue value = first_value(sources, "--endpoints");
  options.default_endpoints = value.origin.empty();
  auto list = parse_endpoint_list(options.default_endpoints ? kDefaultEndpoints : value.text);
  if (!list) return failure(value.origin + ": " + printable(list.error().message));
  options.endpoints = std::move(list->endpoints);
  security.https = list->https.value_or(security.https_by_default);
  return {};
}

// Returns the ID under which this user's sessions in a cluster are kept. It reveals no secret.
std::string session_scope(const Security& security, const std::string& cluster_id) {
  if (cluster_id.empty() || !security.has_credentials()) return cluster_id;
  // The password is left out, because it could be guessed from a fast hash.
  const std::string hash = io::sha256(cluster_id + '\n' + security.token + '\n' + security.user +
                                      '\n' + security.certificate_file);
  return hexadecimal(as_bytes(hash).first(16));
}

bool accepts_connections(const std::string& endpoint) {
  const auto address = io::parse_host_port(endpoint);
  const auto place = address ? io::numeric_address(*address) : std::nullopt;
  if (!place) return false;
  const Descriptor connection(::socket(place->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return ::connect(connection.number(), reinterpret_cast<const sockaddr*>(&*place),
                   io::size_of(*place)) == 0;
}

// Silence proves nothing: if a slow server were skipped, a write could go to another cluster.
bool is_another_program(const std::string& endpoint, const Security& security) {
  // The request has no credentials, because the program is not known yet.
  const Security anonymous{.https = security.https, .ca_file = security.ca_file};
  const auto reply = HttpSender(anonymous).exchange(
      endpoint, {.target = "/status", .headers = {"Accept: application/json"}}, {1s, 1s});
  return reply && reply->status != 503 && !reply->body.contains("\"node_id\"") &&
         !reply->body.contains("\"unauthenticated\"");
}

std::expected<void, Failure> read_connection(GlobalOptions& options, bool needs_credentials) {
  OptionSources sources;
  auto& [flags, variables, file] = sources;
  for (const auto& [flag, text] : options.connection_flags) flags[flag] = {text, flag};
  for (const ConnectionOption& option : kConnectionOptions) {
    const auto found = options.environment.find(option.variable);
    if (found != options.environment.end()) variables[option.flag] = {found->second, found->first};
  }
  const std::string path = config_path(options.environment);
  if (struct stat status{}; ::stat(path.c_str(), &status) == 0) {
    auto read = read_config(path);
    if (!read && needs_credentials) {
      return std::unexpected(Failure{ExitCode::kLocalFile, read.error().message});
    }
    if (read) file = *std::move(read);
    if ((status.st_mode & (S_IRWXG | S_IRWXO)) != 0) options.exposed_config = path;
  }
  options.security = {};
  Result<void> resolved = resolve_files(sources, options);
  if (resolved) resolved = resolve_credentials(sources, options);
  if (resolved || !needs_credentials) resolved = resolve_endpoints(sources, options);
  if (!resolved) return std::unexpected(Failure{ExitCode::kUsage, resolved.error().message});
  if (options.security.token_file.empty() || !needs_credentials) return {};
  const auto token = read_token_file(options.security.token_file);
  if (!token) return std::unexpected(Failure{ExitCode::kLocalFile, token.error().message});
  options.security.token = *token;
  return {};
}

// Returns the token that the sources of these options have now.
Result<std::string> present_token(const GlobalOptions& before) {
  GlobalOptions now = before;
  if (const auto read = read_connection(now, /*needs_credentials=*/true); !read)
    return failure(read.error().cause);
  if (std::ranges::find_first_of(now.endpoints, before.endpoints) != now.endpoints.end())
    return now.security.token;
  return failure("the configuration file is now that of other servers");
}

}  // namespace

std::expected<void, Failure> resolve_connection(GlobalOptions& options, bool needs_credentials) {
  auto read = read_connection(options, needs_credentials);
  Security& security = options.security;
  const bool is_fixed = options.connection_flags.contains("--token") ||
                        !variable_in(options.environment, "ANCHOR_TOKEN").empty();
  if (read && !security.token.empty() && (!is_fixed || !security.token_file.empty())) {
    security.token_source =
        std::make_shared<TokenSource>(security.token, std::bind_front(present_token, options));
  }
  return read;
}

std::expected<void, Failure> prepare_security(Security& security, const Console& console) {
  // libcurl's messages for bad files are unclear, and it would ask for a key's passphrase.
  if (security.https && !(security.ca_file.empty() && security.certificate_file.empty())) {
    const auto loaded = load_tls(security);
    if (!loaded) return std::unexpected(Failure{ExitCode::kLocalFile, loaded.error().message});
  }
  if (security.user.empty() || !security.password.empty()) return {};
  security.password = TRY(ask_password("password of " + printable(security.user), console,
                                       "set ANCHOR_PASSWORD, or use a token"));
  return {};
}

std::string own_command(const GlobalOptions& options) {
  std::string command = "anchorctl";
  for (const auto& [flag, value] : options.connection_flags) {
    command.append(" ").append(flag).append(" ").append(flag == "--token" ? "..."
                                                                          : shell_word(value));
  }
  return command;
}

Result<io::TlsContext> load_tls(const Security& security) {
  const auto authorities = io::read_authorities(security.ca_file);
  const auto certificate = io::read_pem_file(security.certificate_file);
  const auto key = io::read_pem_file(security.key_file);
  for (const auto* file : {&authorities, &certificate, &key}) {
    if (!*file) return std::unexpected(file->error());
  }
  return io::TlsContext::create({*certificate, *key}, *authorities,
                                io::TlsContext::Expects::kNothing);
}

ClientOptions client_options(const GlobalOptions& options, Console& console) {
  ClientOptions client{.endpoints = options.endpoints,
                       .security = options.security,
                       .timeout = options.timeout,
                       .stretches = options.default_timeout,
                       .session_scope = std::bind_front(session_scope, options.security),
                       .cluster = options.cluster};
  if (!options.quiet) {
    client.note = [&console](const std::string& text) {
      console.error << "note: " << printable(text) << "\n";
    };
  }
  if (options.debug) {
    client.trace = [&console](const std::string& text) {
      console.error << "debug: " << text << "\n";
    };
  }
  return client;
}

std::vector<std::string> first_that_listens(const std::vector<std::string>& endpoints,
                                            const Security& security) {
  std::vector<std::string> listening = endpoints;
  std::erase_if(listening, std::not_fn(accepts_connections));
  if (listening.empty()) return endpoints;
  const auto foreign = [&](const std::string& each) { return is_another_program(each, security); };
  return {*std::find_if_not(listening.begin(), listening.end() - 1, foreign)};
}

}  // namespace anchor::cli
