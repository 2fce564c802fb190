#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/result.h"

namespace anchor::server {

inline constexpr std::size_t kMaxSecretBytes = 1024;

struct NoCredentials {};
struct BearerToken {
  std::string_view token;  // points into the request
};
struct UserPassword {
  std::string user;
  std::string password;
};
using Credentials = std::variant<NoCredentials, BearerToken, UserPassword>;

// The token of a login (kv::Logins): a secret, a dot, and the login's number.
struct LoginToken {
  std::string_view secret;
  std::uint64_t number = 0;

  // Returns nullopt if the token has another form.
  static std::optional<LoginToken> parse(std::string_view token);
  std::string text() const { return std::string(secret) + "." + std::to_string(number); }
};

// Parses an Authorization header (RFC 6750, RFC 7617), into which a token then points. An error
// never quotes it.
Result<Credentials> parse_authorization(std::string_view header);

// Returns what parse_authorization() takes for credentials from the body of a request. Unlike in
// Basic, the name may contain ':'. No client can send the result as a header.
std::string authorization_with(const UserPassword& given);

// Returns whether the text can be sent as a bearer token.
bool well_formed_token(std::string_view token);

}  // namespace anchor::server
