#include "cli/command/child_environment.h"

#include <array>

#include "cli/command/connection_options.h"
#include "cli/http/endpoint.h"

namespace anchor::cli {
namespace {

struct CredentialOption {
  const char* flag;
  const char* variable;
  std::string Security::* value;
  bool is_path = false;
};

// The connection options that say who the user is. The password is a credential too, but no option.
constexpr auto kCredentialOptions = std::to_array<CredentialOption>({
    {"--tls-cert", "ANCHOR_TLS_CERT", &Security::certificate_file, true},
    {"--tls-key", "ANCHOR_TLS_KEY", &Security::key_file, true},
    {"--token", "ANCHOR_TOKEN", &Security::token},
    {"--token-file", "ANCHOR_TOKEN_FILE", &Security::token_file, true},
    {"--user", "ANCHOR_USER", &Security::user},
});
static_assert(kCredentialOptions.size() + 2 == kConnectionOptions.size(),
              "each option except --endpoints and --tls-ca must be listed as a credential");
constexpr const char* kPasswordVariable = "ANCHOR_PASSWORD";

// A variable that is inherited must be set again, because a flag may have overridden it, and a path
// in it may be relative.
bool is_given(const GlobalOptions& options, const char* flag, const char* variable) {
  return options.connection_flags.contains(flag) || options.environment.contains(variable);
}

Variables with_servers(Variables variables, const GlobalOptions& options) {
  const Security& security = options.security;
  variables.emplace_back("ANCHOR_ENDPOINTS", joined(options.endpoints, security.explicit_scheme()));
  if (!security.ca_file.empty() || is_given(options, "--tls-ca", "ANCHOR_TLS_CA"))
    variables.emplace_back("ANCHOR_TLS_CA", security.ca_file);
  return variables;
}

}  // namespace

// The child reads the same configuration file, so the credentials in it are not added.
Variables child_variables(const GlobalOptions& options, Variables others) {
  Security security = options.security;
  if (!security.token_file.empty()) security.token.clear();
  Variables variables = with_servers(std::move(others), options);
  for (const auto& [flag, variable, value, is_path] : kCredentialOptions) {
    if (is_given(options, flag, variable)) variables.emplace_back(variable, security.*value);
  }
  if (!security.password.empty()) variables.emplace_back(kPasswordVariable, security.password);
  return variables;
}

ChildOptions script_options(std::vector<std::string> command, Variables variables,
                            bool passes_credentials, const GlobalOptions& options) {
  if (passes_credentials)
    return {std::move(command), child_variables(options, std::move(variables))};
  // An inherited path may be relative, and the command may change its directory.
  for (const auto& [flag, variable, value, is_path] : kCredentialOptions) {
    const std::string& path = options.security.*value;
    if (is_path && !path.empty() && options.environment.contains(variable) &&
        !options.connection_flags.contains(flag))
      variables.emplace_back(variable, path);
  }
  return {std::move(command), with_servers(std::move(variables), options)};
}

ChildOptions child_options(std::vector<std::string> command, Variables variables,
                           bool passes_credentials, const GlobalOptions& options) {
  if (passes_credentials)
    return {std::move(command), child_variables(options, std::move(variables))};
  std::vector<std::string> withheld{kPasswordVariable};
  for (const CredentialOption& option : kCredentialOptions) withheld.emplace_back(option.variable);
  return {std::move(command), std::move(variables), std::move(withheld)};
}

}  // namespace anchor::cli
