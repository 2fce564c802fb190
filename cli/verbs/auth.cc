// The verbs whoami and auth (docs/operate/access-control.md).

#include <string>

#include "cli/verbs/access_calls.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

using io::HttpMethod;

struct WhoamiVerb final : Verb {
  static constexpr VerbHelp kHelp{"whoami", "show your user, and the permissions of all its roles",
                                  "anchorctl whoami"};
  VerbResult run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = "/auth"}), context, [](const Json& own) {
      const std::string user = text_in(own, "user");
      AccessRows rows{{{"user"}, {user.empty() ? "-" : printable(user)}},
                      {{"roles"}, list_cell(own, "roles")}};
      if (!list_in(own, "rights").empty()) rows.push_back({{"rights"}, list_cell(own, "rights")});
      for (const char* right : {"read", "write"}) {
        for (const Json& keys : list_in(own, right))
          rows.push_back({{right}, {granted_keys_text(keys)}});
      }
      if (!is_set_in(own, "enabled"))
        rows.push_back({{"access control"}, {"off, so everything is allowed"}});
      return rows;
    });
  }
};

struct AuthStatusVerb final : Verb {
  static constexpr VerbHelp kHelp{"auth status", "show whether access control is on, and your user",
                                  "anchorctl auth status"};
  VerbResult run(const Context& context) const override {
    const auto answer = ask_json(context.client, {.target = "/auth"});
    if (answer && text_in(*answer, "user").empty() && context.options.security.has_credentials()) {
      print_note(
          "the server does not recognise these credentials, and will refuse them once access "
          "control is on",
          context);
    }
    return show_access(answer, context, [](const Json& status) {
      const std::string user = text_in(status, "user");
      return AccessRows{{{"access control"}, {is_set_in(status, "enabled") ? "on" : "off"}},
                        {{"feature level"}, {std::to_string(number_in(status, "feature_level"))}},
                        {{"user"}, {user.empty() ? "-" : printable(user)}},
                        {{"roles"}, list_cell(status, "roles")}};
    });
  }
};

struct AuthEnableVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "auth enable", "switch access control on; needs a user with the 'root' permission",
      "anchorctl user add root --role root        prints the token; keep it\n"
      "ANCHOR_TOKEN=... anchorctl auth enable"};
  void declare(Arguments& arguments) override {
    arguments.flag("--insecure-peers",
                   "accept peer ports without TLS, through which all data can be read and changed",
                   insecure_peers);
  }
  VerbResult run(const Context& context) const override {
    auto answer = change_access(HttpMethod::kPost, "/auth/enable",
                                {{"insecure_peers", insecure_peers}}, context);
    if (!answer && answer.error().server_code == "unauthenticated") {
      answer.error().hint =
          "set ANCHOR_TOKEN to the token from 'anchorctl user add root --role root'";
    }
    return show_done(answer, "access control is on", context);
  }

  bool insecure_peers = false;
};

struct AuthDisableVerb final : Verb {
  static constexpr VerbHelp kHelp{"auth disable",
                                  "switch access control off; users and roles are kept",
                                  "anchorctl auth disable"};
  VerbResult run(const Context& context) const override {
    return show_done(change_access(HttpMethod::kPost, "/auth/disable", {}, context),
                     "access control is off", context);
  }
};

}  // namespace

Verbs auth_verbs() {
  return make_verbs<WhoamiVerb, AuthStatusVerb, AuthEnableVerb, AuthDisableVerb>();
}

}  // namespace anchor::cli
