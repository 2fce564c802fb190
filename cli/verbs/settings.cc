#include <string>
#include <string_view>
#include <vector>

#include "cli/command/input.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/types/capabilities.h"

namespace anchor::cli {
namespace {

// Parses a setting such as "quota_bytes=10GiB". Sizes and durations may have units.
Result<void> add_setting(std::string_view word, Json& settings) {
  const std::size_t equals = word.find('=');
  if (equals == std::string_view::npos || equals == 0) {
    return failure("'" + std::string(word) + "' is not NAME=VALUE");
  }
  const std::string name(word.substr(0, equals));
  const std::string_view value = word.substr(equals + 1);
  if (settings.contains(name)) return failure(name + " is given twice");
  if (const auto number = parse_number(value)) {
    settings[name] = *number;
  } else if (name == "compression" || name == "etcd_rules") {
    if (value != "on" && value != "off") return failure(name + ": expected on or off");
    settings[name] = value == "on" ? 1 : 0;
  } else if (name.ends_with("_ms")) {
    const auto duration = parse_duration(value);
    if (!duration) return failure(name + ": " + duration.error().message);
    settings[name] = *duration / 1ms;
  } else {
    const auto size = parse_size(value);
    if (!size) return failure(name + ": " + size.error().message);
    settings[name] = *size;
  }
  return {};
}

// Asks before a raise of the feature level, and warns if backup agents may be unable to follow it.
// Returns false if the user declines. Scripts are not asked.
bool accepts_raise(const Json& changes, const Context& context) {
  const std::uint64_t level = number_in(changes, "feature_level");
  if (level < kv::kLowestLevel) return true;
  if (level > kv::kOldestPeerLevel) {
    print_warning("backup agents of release 0.5.0 cannot follow feature level " +
                      std::to_string(level) +
                      ", and stop storing writes: upgrade every 'anchorctl backup run' first, and "
                      "every anchorctl that reads its backup",
                  context);
  }
  return !context.console.in_is_terminal ||
         confirmed("Raise the level? That cannot be undone.", context.console);
}

struct SettingsVerb final : Verb {
  static constexpr VerbHelp kHelp{"settings", "show the cluster's settings, or change some",
                                  "anchorctl settings\n"
                                  "anchorctl settings quota_bytes=10GiB session_ttl_ms=5m"};
  void declare(Arguments& arguments) override {
    arguments.words("settings", "NAME=VALUE", "the settings to change (default: show all settings)",
                    words);
    arguments.flag("--force", "switch compression off although the data may not fit", force);
    stale.declare(arguments, kOwnStateHelp);
  }
  Result<void> check(const GlobalOptions&) const override {
    TRY(parse());
    return {};
  }
  VerbResult run(const Context& context) const override {
    if (!accepts_raise(*parse(), context)) {
      return std::unexpected(Failure{ExitCode::kUsage, "not confirmed; nothing was changed",
                                     "with </dev/null, the command does not ask"});
    }
    const std::string body = parse()->dump(-1, ' ', false, Json::error_handler_t::replace);
    HttpRequestOut request{.target = "/settings"};
    if (words.empty()) {
      TRY(await_current_state(stale, context));
    } else {
      request.method = io::HttpMethod::kPut;
      if (force) request.target += "?force=true";
      request.headers = {"Content-Type: application/json"};
      request.body = as_bytes(body);
      request.harmless_twice = true;  // the request states the new values, not differences
    }
    const auto answer = ask_json(context.client, request);
    if (!answer) {
      Failure failed = answer.error();
      // A server of version 0.5.0 takes a level that it lacks for a wrong value.
      if (failed.code == ExitCode::kUsage && words.size() == 1 &&
          parse()->contains("feature_level"))
        failed.hint = "all members must support the level; 'anchorctl status' shows their versions";
      return std::unexpected(failed);
    }
    if (context.options.format == OutputFormat::kJson) {
      print_json(*answer, context);
      return ExitCode::kOk;
    }
    std::vector<std::vector<Cell>> rows;
    for (const auto& [name, value] : answer->items()) {
      rows.push_back({{printable(name)}, {.text = value.dump(), .right = true}});
    }
    print_table(rows, context);
    return ExitCode::kOk;
  }

  Result<Json> parse() const {
    Json settings = Json::object();
    for (const std::string& word : words) {
      TRY(add_setting(word, settings));
    }
    return settings;
  }

  std::vector<std::string> words;
  bool force = false;
  Allowance stale = Allowance::stale();
};

struct CompactVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "compact", "drop the history before a revision, and print the current revision",
      "anchorctl compact 5000                     revision 5000 and later ones stay readable"};
  void declare(Arguments& arguments) override {
    arguments.number("revision", "the oldest revision to keep", {.low = 1}, revision).required();
  }
  VerbResult run(const Context& context) const override {
    const auto answer =
        TRY(ask_json(context.client, {.method = io::HttpMethod::kPost,
                                      .target = Target("/compact").add("revision", revision).text(),
                                      .harmless_twice = true}));
    if (context.options.format == OutputFormat::kJson) {
      print_json(answer, context);
    } else {
      context.console.out << number_in(answer, "revision") << "\n";
    }
    return ExitCode::kOk;
  }

  std::uint64_t revision = 0;
};

}  // namespace

Verbs settings_verbs() {
  return make_verbs<SettingsVerb, CompactVerb>();
}

}  // namespace anchor::cli
