#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "core/base/result.h"
#include "io/http/http_message.h"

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

// Parses the request's Authorization header (RFC 6750, RFC 7617). An error never quotes the header.
Result<Credentials> credentials_of(const io::HttpRequest& request);
// The same for the value of that header, into which a token then points.
Result<Credentials> parse_authorization(std::string_view header);

// Returns whether the text can be sent as a bearer token.
bool well_formed_token(std::string_view token);

}  // namespace anchor::server
