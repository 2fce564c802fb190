#include "cli/object_store/s3_credentials.h"

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>
#include <pugixml.hpp>

#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

// Parses a time of RFC 3339, such as 2026-03-01T14:30:05.25Z. Without a zone, it is in UTC.
std::optional<WallTime> parse_credential_expiry(const std::string& text) {
  std::tm fields{};
  const char* rest = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &fields);
  if (rest == nullptr) return std::nullopt;
  WallTime time{std::chrono::seconds(timegm(&fields))};
  if (*rest == '.') {
    ++rest;
    for (int unit_ms = 100; *rest >= '0' && *rest <= '9'; unit_ms /= 10, ++rest)
      time += std::chrono::milliseconds((*rest - '0') * unit_ms);
  }
  std::tm zone{};
  if (strptime(rest, "%z", &zone) != nullptr) time -= std::chrono::seconds(zone.tm_gmtoff);
  return time;
}

// `field` returns the text under a name in the answer.
std::optional<S3Credentials> credentials_in_fields(
    const std::function<std::string(const char*)>& field, const char* token_name) {
  const auto text = [&](const char* name) { return std::string(trimmed(field(name))); };
  S3Credentials found{text("AccessKeyId"), text("SecretAccessKey"), text(token_name),
                      parse_credential_expiry(text("Expiration"))};
  if (found.key_id.empty() || found.secret.empty() ||
      !fits_in_header(found.key_id + found.secret + found.session_token)) {
    return std::nullopt;
  }
  return found;
}

}  // namespace

std::optional<S3Credentials> parse_json_credentials(std::string_view text) {
  const auto answer = nlohmann::json::parse(text, nullptr, false);
  const auto field = [&](const char* name) {
    const auto found = answer.find(name);
    return found != answer.end() && found->is_string() ? found->get<std::string>() : "";
  };
  return credentials_in_fields(field, answer.contains("Token") ? "Token" : "SessionToken");
}

std::optional<S3Credentials> parse_sts_credentials(std::string_view text) {
  pugi::xml_document document;
  if (!document.load_buffer(text.data(), text.size())) return std::nullopt;
  const pugi::xml_node node =
      document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return credentials_in_fields([&](const char* name) { return node.child_value(name); },
                               "SessionToken");
}

bool fits_in_header(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

std::string without_secret(std::string message, std::string_view secret) {
  // A shorter text would also match ordinary words.
  constexpr std::size_t kShortestSecret = 8;
  if (secret.size() < kShortestSecret) return message;
  for (std::size_t at = message.find(secret); at != std::string::npos;
       at = message.find(secret, at))
    message.replace(at, secret.size(), "...");
  return message;
}

}  // namespace anchor::cli::backup
