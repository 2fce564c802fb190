#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/system/wall_clock.h"

namespace anchor::cli::backup {

using io::WallTime;

struct S3Credentials {
  std::string key_id{};
  std::string secret{};
  std::string session_token{};  // may be empty
  std::optional<WallTime> expiry{};

  friend bool operator==(const S3Credentials&, const S3Credentials&) = default;
};

struct CredentialSource {
  // An error is kUnreachable or kOther, and contains no secret.
  std::function<Result<S3Credentials>()> fetch;
  // How long credentials without an expiry are used before they are fetched again.
  std::chrono::milliseconds reuse = std::chrono::minutes(5);
  // Names a part of the configuration that is ignored; else empty.
  std::string warning{};
};

// Parses the JSON that containers and instances get. Returns nullopt if it has no credentials.
std::optional<S3Credentials> parse_json_credentials(std::string_view text);
// Does the same for the XML with which STS answers AssumeRoleWithWebIdentity.
std::optional<S3Credentials> parse_sts_credentials(std::string_view text);

// Returns whether the text is printable ASCII, and so can be the value of a header.
bool fits_in_header(std::string_view text);
// Returns a server's message without a secret that it may repeat.
std::string without_secret(std::string message, std::string_view secret);

}  // namespace anchor::cli::backup
