// The verbs quota set, quota remove and quota list (docs/operate/sharing.md).

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/http/answer.h"
#include "cli/verbs/access_calls.h"
#include "cli/verbs/owners.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

// One of the four things that quotas limit.
struct Limited {
  const char* name;     // of its field and its flag
  const char* list;     // in the answer of GET /quotas
  const char* setting;  // that limits the whole cluster; null if there is none

  std::string limit_field() const { return std::string(name) + "_limit"; }
  std::string text_of(std::uint64_t amount) const {
    return std::string_view(name) == "bytes" ? monitor::amount(amount) : grouped(amount);
  }
  std::uint64_t use_in(const Json& quota) const { return number_in(quota, name); }
  std::optional<std::uint64_t> limit_in(const Json& quota) const {
    const bool has_limit = quota.contains(limit_field()) && !quota.at(limit_field()).is_null();
    return has_limit ? std::optional(number_in(quota, limit_field().c_str())) : std::nullopt;
  }
};
constexpr Limited kLimitedBytes{"bytes", "prefixes", "quota_bytes"};
constexpr Limited kLimitedKeys{"keys", "prefixes", nullptr};
constexpr Limited kLimitedLeases{"leases", "owners", "lease_count"};
constexpr Limited kLimitedSessions{"sessions", "owners", "session_count"};

VerbResult print_quotas(const Json& quotas, const Context& context) {
  if (context.options.format == OutputFormat::kJson) {
    print_json(quotas, context);
    return ExitCode::kOk;
  }
  std::vector<std::vector<Cell>> rows{
      {{.text = "SIZE", .right = true}, {.text = "KEYS", .right = true}, {"PREFIX"}}};
  for (const Json& quota : list_in(quotas, "prefixes")) {
    std::vector<Cell>& row = rows.emplace_back();
    for (const Limited& limited : {kLimitedBytes, kLimitedKeys}) {
      const auto limit = limited.limit_in(quota);
      row.push_back({.text = limited.text_of(limited.use_in(quota)) +
                             (limit ? " of " + limited.text_of(*limit) : ""),
                     .right = true});
    }
    const auto prefix = TRY(bytes_in(quota, "prefix", "prefix_encoding"));
    row.push_back({cell_text(prefix, context.console)});
  }
  if (rows.size() > 1) print_table(rows, context);
  print_owners(list_in(quotas, "owners"), rows.size() > 1, context);
  return ExitCode::kOk;
}

void note_overbooking(const Json& quotas, const Limited& limited, const Context& context) {
  const auto of_cluster = limited.limit_in(quotas.value("cluster", Json::object()));
  std::uint64_t sum = 0;
  for (const Json& quota : list_in(quotas, limited.list))
    sum = std::min(sum + limited.limit_in(quota).value_or(0), io::kLastNumber);
  if (!of_cluster || sum <= *of_cluster) return;
  print_note("the quotas on " + std::string(limited.name) + " add up to " + limited.text_of(sum) +
                 ", but the cluster allows " + limited.text_of(*of_cluster) +
                 ", so the teams together can still fill it",
             context, std::string("lower some quotas, or raise the setting ") + limited.setting);
}

void note_excess(const Json& quota, const Limited& limited, const Context& context) {
  if (limited.use_in(quota) <= limited.limit_in(quota).value_or(UINT64_MAX)) return;
  print_note("the use is already above the quota on " + std::string(limited.name) +
                 ": nothing is deleted, but it cannot grow",
             context);
}

void note_unlimited_ranges(const Json& quotas, const Context& context) {
  const Json& ranges = list_in(quotas, "unlimited");
  if (ranges.empty()) return;
  std::string list;
  for (const Json& range : ranges) list += (list.empty() ? "" : ", ") + granted_keys_text(range);
  if (number_in(quotas, "unlimited_count") > ranges.size())
    list += " and " + grouped(number_in(quotas, "unlimited_count") - ranges.size()) + " more";
  print_note("users who write this prefix can also write without a quota: " + list, context,
             "give those keys a quota too, or take them from the users' roles");
}

// A verb about the quota of one prefix, or of one user.
struct QuotaVerb : Verb {
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "the keys that begin with this", prefix);
    arguments.text("--user", "NAME",
                   "without a prefix: the user whose quota this is. To log in as another, put "
                   "--user before the verb too",
                   user);
  }
  Result<void> check(const GlobalOptions& /*options*/) const override {
    if (prefix) return prefix->empty() ? failure("the prefix is empty") : Result<void>();
    return user ? check_existing_name(*user) : failure("give a prefix, or --user NAME");
  }
  std::optional<std::string> user_to_log_in() const override {
    return prefix ? user : std::nullopt;
  }

  std::expected<Json, Failure> change(Json limits, const Context& context) const {
    if (prefix) io::put_bytes(limits, "prefix", "prefix_encoding", *prefix);
    if (!prefix) limits["user"] = user.value_or("");
    auto done = change_access(io::HttpMethod::kPost, prefix ? "/quotas/prefix" : "/quotas/user",
                              limits, context);
    // What the server lacks may be the route.
    if (!done && done.error().code == ExitCode::kNotFound) TRY(ask_for_quotas(context));
    return done;
  }

  std::optional<std::string> prefix;
  std::optional<std::string> user;
};

struct QuotaSetVerb final : QuotaVerb {
  static constexpr VerbHelp kHelp{
      "quota set", "limit the keys with a prefix, or the leases and sessions of a user",
      "anchorctl quota set batch/ --bytes 1GiB --keys 100000\n"
      "anchorctl quota set --user batch --leases 1000 --sessions 100\n"
      "anchorctl quota set batch/ --keys none     the limit on bytes stays"};
  void declare(Arguments& arguments) override {
    QuotaVerb::declare(arguments);
    const auto declare_limit = [&](const char* flag, const char* kind, const char* meaning) {
      arguments.add(flag, kind, meaning, [this, flag](const std::string& text) -> Result<void> {
        const std::string name = std::string(flag).substr(2);
        if (text == "none") {
          limits[name] = nullptr;
        } else {
          limits[name] = TRY(name == "bytes" ? parse_size(text, 0, io::kLastNumber)
                                             : parse_number(text, 0, io::kLastNumber));
        }
        return {};
      });
    };
    declare_limit("--bytes", "SIZE|none", "of the prefix's keys and values, as du shows them");
    declare_limit("--keys", "N|none", "of the prefix");
    declare_limit("--leases", "N|none", "of the user, with those of its locks");
    declare_limit("--sessions", "N|none", "of the user");
  }
  Result<void> check(const GlobalOptions& options) const override {
    TRY(QuotaVerb::check(options));
    const bool of_keys = limits.contains("bytes") || limits.contains("keys");
    const bool of_user = limits.contains("leases") || limits.contains("sessions");
    if (of_keys != of_user && of_keys == prefix.has_value()) return {};
    return failure("a prefix takes --bytes and --keys, and a user --leases and --sessions");
  }
  VerbResult run(const Context& context) const override {
    TRY(change(limits, context));
    Target target("/quotas");
    if (prefix) target.add("writers_of", *prefix);
    auto quotas = ask_for_quotas(context, target.text());
    if (!quotas) {
      quotas.error().cause = "the quota is set, but cannot be shown: " + quotas.error().cause;
      return std::unexpected(quotas.error());
    }
    Json own{{"prefixes", Json::array()}, {"owners", Json::array()}};
    const char* const list = prefix ? "prefixes" : "owners";
    for (const Json& quota : list_in(*quotas, list)) {
      if (is_own(quota)) own[list].push_back(quota);
    }
    TRY(print_quotas(context.options.format == OutputFormat::kJson ? *quotas : own, context));
    advise(*quotas, own[list].empty() ? Json::object() : own[list].front(), context);
    return ExitCode::kOk;
  }

  bool is_own(const Json& quota) const {
    if (!prefix) return text_in(quota, "owner") == user;
    return bytes_in(quota, "prefix", "prefix_encoding").value_or("") == *prefix;
  }

  void advise(const Json& quotas, const Json& own, const Context& context) const {
    for (const Limited& limited : prefix ? std::array{kLimitedBytes, kLimitedKeys}
                                         : std::array{kLimitedLeases, kLimitedSessions}) {
      note_excess(own, limited, context);
      if (limited.setting != nullptr) note_overbooking(quotas, limited, context);
    }
    if (is_set_in(quotas, "access_control")) return note_unlimited_ranges(quotas, context);
    print_note(prefix
                   ? "access control is off, so every client can write other keys without a quota"
                   : "access control is off, so leases and sessions count for no user",
               context, "docs/operate/access-control.md says how to switch it on");
  }

  Json limits = Json::object();
};

struct QuotaRemoveVerb final : QuotaVerb {
  static constexpr VerbHelp kHelp{"quota remove", "remove the quota of a prefix or of a user",
                                  "anchorctl quota remove batch/\n"
                                  "anchorctl quota remove --user batch"};
  VerbResult run(const Context& context) const override {
    const Json none = prefix ? Json{{"bytes", nullptr}, {"keys", nullptr}}
                             : Json{{"leases", nullptr}, {"sessions", nullptr}};
    return show_done(change(none, context),
                     "removed the quota of " + printable(prefix.value_or(user.value_or(""))),
                     context);
  }
};

struct QuotaListVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "quota list", "show the quotas with their use, and who holds leases and sessions",
      "anchorctl quota list                       without operate: those that bind you"};
  VerbResult run(const Context& context) const override {
    const Json quotas = TRY(ask_for_quotas(context));
    if (list_in(quotas, "prefixes").empty() && list_in(quotas, "owners").empty())
      print_note("there are no quotas to show", context);
    return print_quotas(quotas, context);
  }
};

}  // namespace

Verbs quota_verbs() {
  return make_verbs<QuotaSetVerb, QuotaListVerb, QuotaRemoveVerb>();
}

}  // namespace anchor::cli
