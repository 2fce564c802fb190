#include "cli/command/printed_command.h"

#include "cli/command/connection_options.h"
#include "cli/command/escapes.h"
#include "cli/http/endpoint.h"
#include "core/base/text.h"

namespace anchor::cli {

std::string printed_word(std::string_view text) {
  if (printable(text) == text) return shell_word(text);
  std::string escaped;
  for (const char c : text) {
    if (c == '\\' || c == '\'') escaped += '\\';
    escaped += c;
  }
  return "$'" + printable(escaped) + "'";
}

std::string printed_command(const GlobalOptions& options, const char* verb, const std::string& key,
                            const std::string& flags) {
  const Security& security = options.security;
  GlobalOptions named = options;
  auto& given = named.connection_flags;
  given.erase("--token");
  given["--endpoints"] = joined(options.endpoints, security.explicit_scheme());
  // These paths are absolute, so the command works in any directory.
  if (!security.ca_file.empty()) given["--tls-ca"] = security.ca_file;
  if (given.contains("--tls-cert")) given["--tls-cert"] = security.certificate_file;
  if (given.contains("--tls-key")) given["--tls-key"] = security.key_file;
  if (given.contains("--token-file")) given["--token-file"] = security.token_file;
  const std::string start = own_command(named) + " " + verb;
  const std::string rest = flags.empty() ? "" : " " + flags;
  return key.starts_with('-') ? start + rest + " -- " + printed_word(key)
                              : start + " " + printed_word(key) + rest;
}

}  // namespace anchor::cli
