#pragma once

#include <string>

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
  // Returns whether the token can be sent in a header.
  bool token_is_well_formed() const;
};

}  // namespace anchor::cli
