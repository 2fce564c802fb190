// The verb user (docs/operate/access-control.md).

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cli/command/input.h"
#include "cli/verbs/access_calls.h"
#include "cli/verbs/owners.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/users/access.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli {
namespace {

using io::HttpMethod;

// The options of `user add` and `user set`.
struct UserFields {
  bool sets_roles = false;
  std::vector<std::string> roles{};
  bool asks_password = false;
  std::optional<std::string> password_file{};

  void declare(Arguments& arguments) {
    arguments
        .list("--role", "ROLE,...", "all roles of the user; '' for none",
              [this](const std::string& role) {
                if (!std::ranges::contains(roles, role)) roles.push_back(role);
                return check_existing_name(role);
              })
        .sets(sets_roles);
    arguments.flag("--password", "ask for the user's new password", asks_password);
    arguments.text("--password-file", "FILE|-", "read the new password from a file", password_file)
        .excludes("--password");
  }
  bool sets_password() const { return asks_password || password_file; }

  // Returns the request's body.
  AccessAnswer read(const std::string& user, Console& console) const {
    Json fields = Json::object();
    if (sets_roles) fields["roles"] = roles;
    if (!sets_password()) return fields;
    const bool typed = asks_password || (password_file == "-" && console.in_is_terminal);
    const auto password =
        TRY(typed ? ask_twice(user, console) : read_password_file(*password_file, console));
    fields["password"] = password;
    return fields;
  }

  static std::expected<std::string, Failure> ask_twice(const std::string& user,
                                                       const Console& console) {
    constexpr const char* kAlternative = "use --password-file";
    auto first = TRY(ask_password("new password of " + user, console, kAlternative));
    if (!valid_utf8(first)) {
      return std::unexpected(Failure{ExitCode::kUsage, "the password is not in UTF-8"});
    }
    auto second = ask_password("repeat the password", console, kAlternative);
    if (!second || first == *second) return second;
    return std::unexpected(Failure{ExitCode::kFailed, "the passwords differ; nothing was changed"});
  }
};

AccessRows user_rows(const Json& users) {
  AccessRows rows{{{"USER"}, {"ROLES"}, {"TOKEN IDS"}, {"PASSWORD"}}};
  for (const Json& user : users) {
    rows.push_back({{printable(text_in(user, "name"))},
                    list_cell(user, "roles"),
                    list_cell(user, "token_ids"),
                    {is_set_in(user, "has_password") ? "yes" : "no"}});
  }
  return rows;
}

// Prints only the token on standard output, so that a script can capture it.
VerbResult print_token(const AccessAnswer& answer, const Context& context) {
  if (!answer) return std::unexpected(answer.error());
  const std::string token = printable(text_in(*answer, "token"));
  if (token.empty()) return std::unexpected(foreign_reply("token"));
  const std::string id = std::to_string(number_in(*answer, "token_id"));
  const std::string user = text_in(*answer, "name");
  const std::string name = "token " + id + " of " + user;
  print_note(name + " is shown only once", context);
  if (context.options.format == OutputFormat::kRaw) {
    context.console.out << token;
  } else {
    TRY(show_done(answer, token, context));
  }
  if (context.console.out.flush()) return ExitCode::kOk;
  return std::unexpected(
      Failure{ExitCode::kFailed, name + " was created, but is lost: " + output_failed().cause,
              "root can add another with 'anchorctl user token " + shell_word(user) +
                  " --add', and remove this one with --revoke " + id});
}

// A verb about one user.
struct UserVerb : Verb {
  void declare(Arguments& arguments) override {
    arguments.existing_name("USER", "the user's name", name);
  }

  std::string target() const {
    return "/auth/users/" + (kv::valid_user_name(name) ? name : io::percent_encoded(name));
  }

  VerbResult show_token(AccessAnswer answer, const Context& context) const {
    if (!answer && answer.error().code == ExitCode::kUnknown) {
      answer.error().hint = "check with 'anchorctl user show " + shell_word(name) +
                            "'. A lost token cannot be shown: 'anchorctl user token " +
                            shell_word(name) +
                            " --add' creates another, and --revoke ID removes the lost one";
    }
    return print_token(answer, context);
  }

  std::string name;
};

struct UserAddVerb final : UserVerb {
  static constexpr VerbHelp kHelp{
      "user add", "add a user, and print its token",
      "anchorctl user add shop --role app,reports\n"
      "anchorctl user add anna --role ops --password      with a password instead of a token\n"
      "anchorctl user add deploy --role app --no-token    for a client certificate"};
  void declare(Arguments& arguments) override {
    arguments.user_name("NAME", "the new user's name", name);
    given_fields.declare(arguments);
    arguments.flag("--no-token", "create no token, for a user with a client certificate", no_token);
  }
  VerbResult run(const Context& context) const override {
    auto fields = TRY(given_fields.read(name, context.console));
    const bool with_token = !no_token && !given_fields.sets_password();
    fields["token"] = with_token;
    const auto answer = change_access(HttpMethod::kPost, target(), fields, context);
    return with_token ? show_token(answer, context) : show_done(answer, "added " + name, context);
  }

  UserFields given_fields;
  bool no_token = false;
};

struct UserSetVerb final : UserVerb {
  static constexpr VerbHelp kHelp{"user set", "replace a user's roles or password",
                                  "anchorctl user set shop --role app,reports\n"
                                  "anchorctl user set anna --password"};
  void declare(Arguments& arguments) override {
    UserVerb::declare(arguments);
    given_fields.declare(arguments);
    arguments.flag("--no-password", "remove the user's password", no_password)
        .excludes("--password")
        .excludes("--password-file");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (given_fields.sets_roles || given_fields.sets_password() || no_password) return {};
    return failure("nothing to change: use --role, --password, --password-file or --no-password");
  }
  VerbResult run(const Context& context) const override {
    auto fields = TRY(given_fields.read(name, context.console));
    if (no_password) fields["remove_password"] = true;
    return show_done(change_access(HttpMethod::kPut, target(), fields, context), "changed " + name,
                     context);
  }

  UserFields given_fields;
  bool no_password = false;
};

struct UserTokenVerb final : UserVerb {
  static constexpr VerbHelp kHelp{
      "user token", "add or revoke a token of a user",
      "anchorctl user token shop --add            the old tokens stay valid\n"
      "anchorctl user token shop --revoke 4"};
  void declare(Arguments& arguments) override {
    UserVerb::declare(arguments);
    arguments.flag("--add", "create a token and print it", add);
    arguments.text("--revoke", "N", "revoke the token with this id", revoke).excludes("--add");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (!add && !revoke) return failure("use --add or --revoke ID");
    if (add || parse_number(*revoke)) return {};
    // The value is not shown, because it may be the token itself.
    return failure("--revoke takes the token's id, a number that 'anchorctl user list' shows");
  }
  VerbResult run(const Context& context) const override {
    const std::string tokens = target() + "/tokens";
    if (add) return show_token(change_access(HttpMethod::kPost, tokens, {}, context), context);
    return show_done(change_access(HttpMethod::kDelete, tokens + "/" + *revoke, {}, context),
                     "revoked token " + *revoke + " of " + name, context);
  }

  bool add = false;
  std::optional<std::string> revoke;
};

struct UserPasswordVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "user password", "change your own password; needs the old one, and no permission",
      "anchorctl --user anna user password        asks for the old and the new one\n"
      "anchorctl user password anna --old-password-file old --password-file new"};
  void declare(Arguments& arguments) override {
    arguments.text("name", "NAME", "your user's name (default: --user)", name);
    arguments.text("--old-password-file", "FILE|-",
                   "read the old password from a file (default: that of --user, or ask)", old_file);
    arguments.text("--password-file", "FILE|-", "read the new password from a file (default: ask)",
                   new_fields.password_file);
  }
  VerbResult run(const Context& context) const override {
    const Security& security = context.options.security;
    const std::string user = name.empty() ? security.user : name;
    if (user.empty())
      return std::unexpected(Failure{ExitCode::kUsage, "name your user, or give --user"});
    const auto old =
        TRY(old_file                ? read_password_file(*old_file, context.console)
            : user == security.user ? security.password
                                    : ask_password("old password of " + printable(user),
                                                   context.console, "use --old-password-file"));
    UserFields asked = new_fields;
    asked.asks_password = !asked.password_file;
    auto fields = TRY(asked.read(user, context.console));
    if (!valid_utf8(user + old))
      return std::unexpected(
          Failure{ExitCode::kUsage, "the name or the old password is not in UTF-8"});
    fields.update({{"user", user}, {"old_password", old}});
    return show_done(change_access(HttpMethod::kPost, "/auth/password", fields, context),
                     "changed the password of " + printable(user), context);
  }

  std::string name;
  std::optional<std::string> old_file;
  UserFields new_fields;
};

struct UserRotateVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "user rotate", "replace your own token, and print the new one; needs no permission",
      "umask 077                                  keeps the new file from other users\n"
      "ANCHOR_TOKEN=$(cat token) anchorctl user rotate > token.new && mv token.new token"};
  VerbResult run(const Context& context) const override {
    auto answer = change_access(HttpMethod::kPost, "/auth/token", {}, context);
    if (!answer && answer.error().code == ExitCode::kUnknown) {
      answer.error().hint =
          "if 'anchorctl whoami' no longer knows the old token, root must add another: 'anchorctl "
          "user token NAME --add'";
    }
    return print_token(answer, context);
  }
};

struct UserListVerb final : Verb {
  static constexpr VerbHelp kHelp{"user list", "show all users", "anchorctl user list"};
  VerbResult run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = "/auth/users"}), context,
                       [](const Json& answer) { return user_rows(list_in(answer, "users")); });
  }
};

struct UserShowVerb final : UserVerb {
  static constexpr VerbHelp kHelp{"user show", "show a user's roles and the ids of its tokens",
                                  "anchorctl user show shop"};
  VerbResult run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = target()}), context,
                       [](const Json& user) { return user_rows(Json::array({user})); });
  }
};

struct UserRemoveVerb final : UserVerb {
  static constexpr VerbHelp kHelp{"user remove", "remove a user with its tokens and password",
                                  "anchorctl user remove shop"};
  VerbResult run(const Context& context) const override {
    // Only an existing user can be found by its name. The removal must not fail for this note.
    const Json owner = ask_for_owner("owner", name, context).value_or(Json::object());
    TRY(show_done(change_access(HttpMethod::kDelete, target(), {}, context), "removed " + name,
                  context));
    const std::uint64_t sessions = number_in(owner, "sessions");
    if (number_in(owner, "leases") + sessions == 0) return ExitCode::kOk;
    print_note("the user leaves " + leases_text(owner) + " and " + grouped(sessions) +
                   (sessions == 1 ? " session" : " sessions") + " behind, until they expire",
               context,
               number_in(owner, "leases") == 0
                   ? ""
                   : "'anchorctl lease revoke --user-id " +
                         std::to_string(number_in(owner, "owner_id")) + "' ends the leases now");
    return ExitCode::kOk;
  }
};

}  // namespace

Verbs user_verbs() {
  return make_verbs<UserAddVerb, UserSetVerb, UserTokenVerb, UserPasswordVerb, UserRotateVerb,
                    UserListVerb, UserShowVerb, UserRemoveVerb>();
}

}  // namespace anchor::cli
