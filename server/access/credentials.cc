#include "server/access/credentials.h"

#include <algorithm>
#include <array>

#include "core/base/text.h"
#include "io/http/http_message.h"

namespace anchor::server {
namespace {

// No header has a line break.
constexpr std::string_view kSchemeOfBody = "\n";

Result<Credentials> parse_body_credentials(std::string_view text) {
  const std::size_t colon = text.find(':');
  UserPassword given{base64_decoded(text.substr(0, colon)).value_or(""),
                     base64_decoded(text.substr(colon + 1)).value_or("")};
  if (std::max(given.user.size(), given.password.size()) <= kMaxSecretBytes) return given;
  return failure("a name or a password has at most 1024 bytes");
}

Result<Credentials> parse_basic(std::string_view encoded) {
  const std::string decoded = base64_decoded(encoded).value_or("");
  const std::size_t colon = decoded.find(':');
  if (colon == std::string::npos || decoded.size() - colon - 1 > kMaxSecretBytes) {
    return failure(
        "Basic credentials must be USER:PASSWORD in base64, with a password of at most 1024 bytes");
  }
  return UserPassword{decoded.substr(0, colon), decoded.substr(colon + 1)};
}

}  // namespace

bool well_formed_token(std::string_view token) {
  // With a table, the time does not depend on which characters a token has.
  static constexpr auto kAllowed = [] {
    std::array<bool, 256> allowed{};
    for (const unsigned char c :
         std::string_view("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~+/="))
      allowed[c] = true;
    return allowed;
  }();
  return !token.empty() && token.size() <= kMaxSecretBytes &&
         std::ranges::all_of(token, [](unsigned char c) { return kAllowed[c]; });
}

std::optional<LoginToken> LoginToken::parse(std::string_view token) {
  const std::size_t dot = token.rfind('.');
  const auto number =
      dot == std::string_view::npos ? std::nullopt : parse_number(token.substr(dot + 1));
  if (!number) return std::nullopt;
  return LoginToken{token.substr(0, dot), *number};
}

std::string authorization_with(const UserPassword& given) {
  return std::string(kSchemeOfBody) + base64(as_bytes(given.user)) + ":" +
         base64(as_bytes(given.password));
}

Result<Credentials> parse_authorization(std::string_view header) {
  if (header.starts_with(kSchemeOfBody))
    return parse_body_credentials(header.substr(kSchemeOfBody.size()));
  const std::string_view scheme = header.substr(0, header.find(' '));
  const std::string_view value = trimmed(header.substr(scheme.size()));
  if (io::equals_ignoring_case(scheme, "Basic")) return parse_basic(value);
  if (!io::equals_ignoring_case(scheme, "Bearer"))
    return failure("the header Authorization must begin with Bearer or Basic");
  if (well_formed_token(value)) return BearerToken{value};
  return failure("the token is empty, is too long, or has characters such as spaces or quotes");
}

}  // namespace anchor::server
