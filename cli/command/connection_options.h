#pragma once

#include <array>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command/child_environment.h"
#include "cli/command/context.h"
#include "cli/command/output.h"
#include "cli/http/client.h"
#include "cli/http/security.h"
#include "io/tls/tls_engine.h"

namespace anchor::cli {

// An option that selects servers, certificates or credentials. Its value comes from the flag, else
// from the variable, else from the configuration file, where its key is the flag without "--".
struct ConnectionOption {
  const char* flag;
  const char* variable;
  const char* kind;
  const char* help;
};

inline constexpr auto kConnectionOptions = std::to_array<ConnectionOption>({
    {"--endpoints", "ANCHOR_ENDPOINTS", "HOST:PORT,...",
     "HTTP addresses of the nodes to ask, in this order (default: ANCHOR_ENDPOINTS, or else "
     "127.0.0.1:8001 or :10001); https:// selects TLS"},
    {"--tls-ca", "ANCHOR_TLS_CA", "FILE",
     "use TLS, and trust only these CAs (default: ANCHOR_TLS_CA)"},
    {"--tls-cert", "ANCHOR_TLS_CERT", "FILE",
     "use TLS, and present this client certificate (default: ANCHOR_TLS_CERT)"},
    {"--tls-key", "ANCHOR_TLS_KEY", "FILE", "the key of --tls-cert (default: ANCHOR_TLS_KEY)"},
    {"--token", "ANCHOR_TOKEN", "TOKEN",
     "authenticate with this token (default: ANCHOR_TOKEN, which is safer)"},
    {"--token-file", "ANCHOR_TOKEN_FILE", "FILE",
     "authenticate with the token in this file, and read it again if it is refused (default: "
     "ANCHOR_TOKEN_FILE)"},
    {"--user", "ANCHOR_USER", "NAME",
     "authenticate as this user (default: ANCHOR_USER); asks for the password unless "
     "ANCHOR_PASSWORD is set"},
});

// Sets the endpoints and the security of `options` from its flags, its environment and the
// configuration file. If `needs_credentials` is false, only invalid endpoints are an error.
std::expected<void, Failure> resolve_connection(GlobalOptions& options, bool needs_credentials);

// Checks the certificate files, and asks for a missing password. Call before the first request.
std::expected<void, Failure> prepare_security(Security& security, const Console& console);

// Returns "anchorctl" with the connection flags of this command line, for a command that the user
// may copy. It leaves out a token.
std::string own_command(const GlobalOptions& options);

// Reads and checks the TLS files.
Result<io::TlsContext> load_tls(const Security& security);

// Returns the options for a client of anchorctl, which prints notes on the console and shares
// sessions with other processes. The console must outlive the client.
ClientOptions client_options(const GlobalOptions& options, Console& console);

// Servers on this machine: the first one of `./dev run`, and one that was started without ports.
inline constexpr std::string_view kDefaultEndpoints = "127.0.0.1:8001,127.0.0.1:10001";

// Returns the first endpoint that accepts a connection, or all endpoints if none does. Skips an
// HTTP server that is not anchor if a later endpoint listens too. Only for endpoints on this
// machine, where connecting takes no time.
std::vector<std::string> first_that_listens(const std::vector<std::string>& endpoints,
                                            const Security& security = {});

}  // namespace anchor::cli
