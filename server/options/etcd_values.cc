#include "server/options/etcd_values.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <ranges>

#include "core/base/text.h"

namespace anchor::server {

Result<EtcdTokens> parse_etcd_tokens(std::string_view text) {
  const std::string_view type = text.substr(0, text.find(','));
  if (type != "simple" && type != "jwt") return failure("the type must be simple or jwt");
  EtcdTokens tokens{.are_jwt = type == "jwt"};
  bool signs = false;
  for (const auto part : std::views::split(text, ',') | std::views::drop(1)) {
    const std::string_view option(part);
    if (!option.contains('=')) return failure(in_quotes(option) + " is not NAME=VALUE");
    const std::string_view value = option.substr(option.find('=') + 1);
    if (option.starts_with("ttl=") && !value.empty()) tokens.jwt_ttl = value;
    signs |= option.starts_with("priv-key=") && !value.empty();
  }
  if (!tokens.are_jwt || signs) return tokens;
  return failure(
      "without priv-key, etcd only verifies the JWTs of another program, which anchor cannot do; "
      "let the clients log in with passwords or certificates");
}

std::string files_in_log_outputs(std::string_view outputs) {
  constexpr std::array<std::string_view, 7> kStreams{
      "", "default", "stderr", "stdout", "/dev/stderr", "/dev/stdout", "systemd/journal"};
  std::string files;
  for (const auto part : std::views::split(outputs, ',')) {
    std::string_view output = trimmed(std::string_view(part));
    if (output.starts_with("file://")) output.remove_prefix(output.find("//") + 2);
    if (std::ranges::count(kStreams, output) == 0)
      files.append(files.empty() ? "" : ",").append(output);
  }
  return files;
}

Result<EtcdLogRotation> parse_etcd_log_rotation(const std::string& json) {
  const auto config = nlohmann::json::parse(json, nullptr, /*allow_exceptions=*/false);
  if (!config.is_object()) return failure("it must be a JSON object");
  EtcdLogRotation rotation;
  for (const auto& [written, value] : config.items()) {
    const std::string key = lower_case(written);
    if (key == "compress") rotation.limits_age_or_compresses |= value == true;
    if (key != "maxsize" && key != "maxbackups" && key != "maxage") continue;
    if (!value.is_number_unsigned()) return failure(key + " must be a whole number");
    const auto number = value.get<std::uint64_t>();
    if (key == "maxsize" && number > 0) rotation.megabytes = number;
    if (key == "maxbackups") rotation.backups = number;
    if (key == "maxage") rotation.limits_age_or_compresses |= number > 0;
  }
  return rotation;
}

}  // namespace anchor::server
