#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "core/base/result.h"

namespace anchor::cli {

// A token from a file, which is read again when a server refuses it. Thread-safe.
class TokenSource {
 public:
  using Read = std::function<Result<std::string>()>;

  TokenSource(std::string token, Read read) : token_(std::move(token)), read_(std::move(read)) {}

  std::string token() const;
  // Returns whether there is now another token than `refused`.
  bool replace(const std::string& refused);

 private:
  mutable std::mutex mutex_;
  std::string token_;
  const Read read_;
};

// Returns the token in a file that has nothing else, apart from white space.
Result<std::string> read_token_file(const std::string& path);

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
  std::string token_file{};  // from which `token` was read
  // At most one of `token` and `user` is set.
  std::string token{};
  std::string user{};
  std::string password{};
  std::shared_ptr<TokenSource> token_source{};  // null if `token` cannot be read again

  std::string url_of(const std::string& endpoint) const {
    return (https ? "https://" : "http://") + endpoint;
  }
  // Returns the scheme to put before endpoints for another anchorctl; empty if it needs none.
  std::string explicit_scheme() const { return https || https_by_default ? url_of("") : ""; }

  bool has_credentials() const {
    return !token.empty() || !user.empty() || (https && !certificate_file.empty());
  }
  std::string current_token() const { return token_source ? token_source->token() : token; }
  // Reads the token again. Returns whether there is now another one than `refused`.
  bool replace_token(const std::string& refused) const {
    return token_source && token_source->replace(refused);
  }
  // Returns the line "Authorization: ..."; empty if there is neither a token nor a password.
  std::string authorization_header() const;
  // Returns whether the token can be sent in a header.
  bool token_is_well_formed() const;
};

}  // namespace anchor::cli
