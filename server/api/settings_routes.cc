#include "server/api/settings_routes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {

std::expected<ReplicaRequest, ApiError> parse_change_settings(const io::HttpRequest& request,
                                                              const HttpTarget& target) {
  bool forced = false;
  for (const QueryParameter& parameter : target.parameters) {
    if (auto error = read_flag(parameter, forced)) return std::unexpected(*std::move(error));
  }
  auto fields = TRY(read_json_body(request));
  kv::ChangeSettings change;
  for (const kv::Setting& setting : kv::kSettings) {
    const std::string name(setting.name);
    const auto value = fields.optional_number(name.c_str());
    if (!value) continue;
    // The `operate` permission must not open a way around access control.
    if (setting.value == &kv::Settings::insecure_peers)
      fields.check(name.c_str(), failure("is set by 'anchorctl auth enable --insecure-peers'"));
    if (*value < setting.least || *value > setting.most) {
      fields.check(name.c_str(), failure("must be from " + std::to_string(setting.least) + " to " +
                                         std::to_string(setting.most)));
    }
    change.values.push_back({name, *value});
  }
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  const bool expands_values =
      std::ranges::contains(change.values, kv::SettingValue{"compression", 0});
  const bool sets_level =
      std::ranges::contains(change.values, "feature_level", &kv::SettingValue::name);
  ReplicaRequest write = json_write(std::move(change));
  write.expands_values = expands_values && !forced;
  write.answer.sets_level = sets_level;
  return write;
}

std::expected<ReplicaRequest, ApiError> parse_compact(const io::HttpRequest& /*request*/,
                                                      const HttpTarget& target) {
  if (target.parameters.empty()) {
    return std::unexpected(bad_parameter(
        "revision is missing: give the oldest revision to keep, such as ?revision=500"));
  }
  const auto revision = parse_number(target.parameters[0].value, 1, io::kLastNumber);
  if (!revision) return std::unexpected(bad_parameter("revision must be " + number_from(1)));
  return json_write(kv::Compact{kv::Revision(*revision)});
}

io::HttpResponse render(const kv::CompactionDone& done, const AnswerOptions& /*options*/) {
  io::HttpResponse response =
      json_answer(nlohmann::ordered_json{{"revision", done.revision.value()}});
  response.add_header("Anchor-Revision", done.revision.value());
  return response;
}

io::HttpResponse render_settings(const kv::Settings& settings) {
  nlohmann::ordered_json json;
  for (const kv::Setting& setting : kv::required_settings(settings)) {
    json[std::string(setting.name)] = settings.*setting.value;
  }
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-cache");
  return response;
}

io::HttpResponse render(const kv::SettingsChanged& changed, const AnswerOptions& /*options*/) {
  return render_settings(changed.settings);
}

}  // namespace anchor::server
