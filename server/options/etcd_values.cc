#include "server/options/etcd_values.h"

#include <algorithm>
#include <array>
#include <map>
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

Result<void> check_etcd_gates(std::string_view text) {
  // A gate that a later etcd adds might concern security.
  constexpr std::array<std::string_view, 11> kKnown{"InitialCorruptCheck",
                                                    "CompactHashCheck",
                                                    "StopGRPCServiceOnDefrag",
                                                    "LeaseCheckpoint",
                                                    "LeaseCheckpointPersist",
                                                    "TxnModeWriteWithSharedBuffer",
                                                    "SetMemberLocalAddr",
                                                    "FastLeaseKeepAlive",
                                                    "PriorityRequest",
                                                    "AllAlpha",
                                                    "AllBeta"};
  std::map<std::string_view, bool> is_on;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view gate = trimmed(std::string_view(part));
    if (gate.empty()) continue;
    const std::string_view name = trimmed(gate.substr(0, gate.find('=')));
    if (std::ranges::count(kKnown, name) == 0)
      return failure("anchor does not know the gate " + in_quotes(gate));
    const std::string value = lower_case(trimmed(gate.substr(gate.find('=') + 1)));
    is_on[name] = value != "false" && value != "f" && value != "0";
  }
  const std::string advice(kWithoutLeaseCheckpoints);
  if (is_on["AllAlpha"] && !is_on.contains("LeaseCheckpoint"))
    return failure("AllAlpha includes LeaseCheckpoint, for which anchor has no counterpart; " +
                   advice);
  if (is_on["LeaseCheckpoint"] || is_on["LeaseCheckpointPersist"])
    return failure("anchor has no counterpart of LeaseCheckpoint and LeaseCheckpointPersist; " +
                   advice);
  return {};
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
