#pragma once

#include <string>

#include "core/base/result.h"
#include "io/tls/tls_engine.h"

namespace anchor::cli {

// How connections are encrypted and requests are authenticated. It applies to all servers, also to
// those that other servers name. An empty text means that the option is not set.
struct Security {
  bool https = false;
  // Whether endpoints without a scheme would use https.
  bool https_by_default = false;
  // Absolute paths. Without a CA file, the system's CAs are trusted.
  std::string ca_file{};
  std::string certificate_file{};
  std::string key_file{};
  // At most one of `token` and `user` is set.
  std::string token{};
  std::string user{};
  std::string password{};

  std::string url_of(const std::string& endpoint) const {
    return (https ? "https://" : "http://") + endpoint;
  }
  // Returns the scheme to put before endpoints for another anchorctl; empty if it needs none.
  std::string explicit_scheme() const { return https || https_by_default ? url_of("") : ""; }

  bool has_credentials() const {
    return !token.empty() || !user.empty() || (https && !certificate_file.empty());
  }
  // Returns the line "Authorization: ..."; empty if there is neither a token nor a password.
  std::string authorization_header() const;
  // Returns the ID under which this user's sessions in a cluster are kept. It reveals no secret.
  std::string session_scope(const std::string& cluster_id) const;
  // Reads and checks the files.
  Result<io::TlsContext> load_tls() const;
};

}  // namespace anchor::cli
