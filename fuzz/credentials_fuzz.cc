// Parses requests whose headers, from the value of Authorization on, are any bytes. Accepted
// credentials must stand in the input and keep the limits. Errors must not depend on the secret.

#include <set>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/http/http_codec.h"
#include "server/access/credentials.h"
#include "server/routes/routes.h"

namespace anchor::server {
namespace {

void check(const io::HttpRequest& request, std::string_view input) {
  const auto header = authorization_of(request);
  if (!header) return;
  const Result<Credentials> parsed = parse_authorization(header->value());
  if (!parsed) {
    static std::set<std::string> messages;
    messages.insert(parsed.error().message);
    ANCHOR_ASSERT(messages.size() <= 4, "an error quotes the header");
  } else if (const auto* bearer = std::get_if<BearerToken>(&*parsed)) {
    ANCHOR_ASSERT(!bearer->token.empty() && bearer->token.size() <= kMaxSecretBytes);
    ANCHOR_ASSERT(input.contains(bearer->token) && !bearer->token.contains(' '));
  } else {
    // A request with the header is never taken for one without credentials.
    const auto& [user, password] = std::get<UserPassword>(*parsed);
    ANCHOR_ASSERT(!user.contains(':') && password.size() <= kMaxSecretBytes);
    ANCHOR_ASSERT(input.contains(base64(as_bytes(user + ":" + password))));
  }
}

// Credentials from a request's body have an internal form, which must keep any bytes.
void check_body_form(std::string_view input) {
  const UserPassword given{std::string(input.substr(0, input.size() / 2)),
                           std::string(input.substr(input.size() / 2))};
  const Result<Credentials> parsed = parse_authorization(authorization_with(given));
  ANCHOR_ASSERT(parsed.has_value() == (given.password.size() <= kMaxSecretBytes));
  if (!parsed) return;
  const auto& [user, password] = std::get<UserPassword>(*parsed);
  ANCHOR_ASSERT(user == given.user && password == given.password);
}

void parse(std::string_view input) {
  check_body_form(input);
  // No header has a line break, which marks that form. The codec below must ensure this.
  const io::HttpHeader header{"Authorization", input};
  if (input == without_line_breaks(input)) check({.headers = std::span(&header, 1)}, input);

  const std::string bytes =
      "GET / HTTP/1.1\r\nHost: a\r\nAuthorization:" + std::string(input) + "\r\n\r\n";
  std::string_view rest = bytes;
  const io::HttpLimits limits;
  io::HttpCodec codec(limits);
  const io::HttpParsed parsed = codec.parse(rest);
  if (const auto* request = std::get_if<io::HttpRequest>(&parsed)) check(*request, input);
}

}  // namespace
}  // namespace anchor::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  anchor::server::parse({reinterpret_cast<const char*>(data), size});
  return 0;
}
