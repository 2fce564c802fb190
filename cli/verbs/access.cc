// The verbs auth, user and role (docs/operate/access-control.md).

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/endpoint.h"
#include "cli/secret_input.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

using AccessAnswer = std::expected<Json, Failure>;
using AccessRows = std::vector<std::vector<Cell>>;
using io::HttpMethod;

// Sends a change. It is never repeated after an unknown outcome: a delayed first attempt could undo
// a later revocation, although anchorctl had reported success.
AccessAnswer change_access(HttpMethod method, const std::string& target, const Json& fields,
                           const Context& context) {
  const std::string body = fields.is_null() ? "" : fields.dump();
  return ask_json(context.client, {.method = method,
                                   .target = target,
                                   .headers = {"Content-Type: application/json"},
                                   .body = as_bytes(body)});
}

// Like change_access(), but raises the cluster's feature level if the change needs that.
AccessAnswer change_at_level_2(HttpMethod method, const std::string& target, const Json& fields,
                               const Context& context) {
  auto answer = change_access(method, target, fields, context);
  if (answer || answer.error().server_code != "feature_level") return answer;
  auto raised = change_access(HttpMethod::kPut, "/settings", {{"feature_level", 2}}, context);
  if (!raised) {
    raised.error().cause.insert(0, "cannot raise the feature level to 2 for users and roles: ");
    return raised;
  }
  print_note(
      "raised the feature level to 2; older versions of anchor can no longer run in this cluster",
      context);
  return change_access(method, target, fields, context);
}

// Prints the failure, the JSON, or the table that `rows_of` makes of the answer.
template <typename RowsOf>
ExitCode show_access(const AccessAnswer& answer, const Context& context, const RowsOf& rows_of) {
  if (!answer) return report(answer.error(), context);
  if (context.options.format == OutputFormat::kJson) {
    print_json(*answer, context);
  } else {
    print_table(rows_of(*answer), context);
  }
  return ExitCode::kOk;
}

ExitCode show_done(const AccessAnswer& answer, const std::string& done, const Context& context) {
  return show_access(answer, context, [&](const Json&) { return AccessRows{{Cell{done}}}; });
}

bool is_set_in(const Json& object, const char* name) {
  return object.contains(name) && object[name] == true;
}

// Returns the elements of a list as "a,b", or "-".
Cell list_cell(const Json& object, const char* name) {
  std::vector<std::string> texts;
  for (const Json& each : list_in(object, name)) {
    texts.push_back(each.is_string() ? each.get<std::string>() : each.dump());
  }
  return {texts.empty() ? "-" : printable(joined(texts))};
}

// --- auth ---------------------------------------------------------------------------------------

class AuthStatusVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"auth status", "show whether access control is on, and your user",
            "anchorctl auth status"};
  }
  ExitCode run(const Context& context) const override {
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

class AuthEnableVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"auth enable", "switch access control on; needs a user with the right root",
            "anchorctl user add root --role root        prints the token; keep it\n"
            "ANCHOR_TOKEN=... anchorctl auth enable"};
  }
  void declare(Arguments& arguments) override {
    arguments.flag("--insecure-peers",
                   "accept peer ports without TLS, through which all data can be read and changed",
                   insecure_peers_);
  }
  ExitCode run(const Context& context) const override {
    auto answer = change_access(HttpMethod::kPost, "/auth/enable",
                                {{"insecure_peers", insecure_peers_}}, context);
    if (!answer && (answer.error().server_code == "feature_level" ||
                    answer.error().server_code == "unauthenticated")) {
      answer.error().hint =
          "set ANCHOR_TOKEN to the token from 'anchorctl user add root --role root'";
    }
    return show_done(answer, "access control is on", context);
  }

 private:
  bool insecure_peers_ = false;
};

class AuthDisableVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"auth disable", "switch access control off; users and roles are kept",
            "anchorctl auth disable"};
  }
  ExitCode run(const Context& context) const override {
    return show_done(change_access(HttpMethod::kPost, "/auth/disable", {}, context),
                     "access control is off", context);
  }
};

// --- user ---------------------------------------------------------------------------------------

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
                if (std::ranges::find(roles, role) == roles.end()) roles.push_back(role);
                return check_access_name(role);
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
        typed ? ask_twice(user, console) : read_password_file(*password_file, console);
    if (!password) return std::unexpected(password.error());
    fields["password"] = *password;
    return fields;
  }

  static std::expected<std::string, Failure> ask_twice(const std::string& user,
                                                       const Console& console) {
    constexpr const char* kAlternative = "use --password-file";
    auto first = ask_password("new password of " + user, console, kAlternative);
    if (!first) return first;
    if (!valid_utf8(*first)) {
      return std::unexpected(Failure{ExitCode::kUsage, "the password is not in UTF-8"});
    }
    auto second = ask_password("repeat the password", console, kAlternative);
    if (!second || *first == *second) return second;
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
ExitCode print_token(const AccessAnswer& answer, const Context& context) {
  if (!answer) return report(answer.error(), context);
  const std::string token = printable(text_in(*answer, "token"));
  if (token.empty()) return report(foreign_reply("token"), context);
  print_note("token " + std::to_string(number_in(*answer, "token_id")) + " of " +
                 text_in(*answer, "name") + " is shown only once",
             context);
  if (context.options.format != OutputFormat::kRaw) return show_done(answer, token, context);
  context.console.out << token;
  return ExitCode::kOk;
}

// A verb about one user.
class UserVerb : public Verb {
 public:
  void declare(Arguments& arguments) override {
    arguments.user_name("USER", "the user's name", name_);
  }

 protected:
  std::string target() const { return "/auth/users/" + name_; }

  ExitCode show_token(AccessAnswer answer, const Context& context) const {
    if (!answer && answer.error().code == ExitCode::kUnknown) {
      answer.error().hint = "check with 'anchorctl user show " + name_ +
                            "'. A lost token cannot be shown: 'anchorctl user token " + name_ +
                            " --add' creates another, and --revoke ID removes the lost one";
    }
    return print_token(answer, context);
  }

  std::string name_;
};

class UserAddVerb final : public UserVerb {
 public:
  VerbHelp help() const override {
    return {
        "user add", "add a user, and print its token",
        "anchorctl user add shop --role app,reports\n"
        "anchorctl user add anna --role ops --password      with a password instead of a token\n"
        "anchorctl user add deploy --role app --no-token    for a client certificate"};
  }
  void declare(Arguments& arguments) override {
    arguments.user_name("NAME", "the new user's name", name_);
    fields_.declare(arguments);
    arguments.flag("--no-token", "create no token, for a user with a client certificate",
                   no_token_);
  }
  ExitCode run(const Context& context) const override {
    auto fields = fields_.read(name_, context.console);
    if (!fields) return report(fields.error(), context);
    const bool with_token = !no_token_ && !fields_.sets_password();
    (*fields)["token"] = with_token;
    const auto answer = change_at_level_2(HttpMethod::kPost, target(), *fields, context);
    return with_token ? show_token(answer, context) : show_done(answer, "added " + name_, context);
  }

 private:
  UserFields fields_;
  bool no_token_ = false;
};

class UserSetVerb final : public UserVerb {
 public:
  VerbHelp help() const override {
    return {"user set", "replace a user's roles or password",
            "anchorctl user set shop --role app,reports\n"
            "anchorctl user set anna --password"};
  }
  void declare(Arguments& arguments) override {
    UserVerb::declare(arguments);
    fields_.declare(arguments);
    arguments.flag("--no-password", "remove the user's password", no_password_)
        .excludes("--password")
        .excludes("--password-file");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (fields_.sets_roles || fields_.sets_password() || no_password_) return {};
    return failure("nothing to change: use --role, --password, --password-file or --no-password");
  }
  ExitCode run(const Context& context) const override {
    auto fields = fields_.read(name_, context.console);
    if (!fields) return report(fields.error(), context);
    if (no_password_) (*fields)["remove_password"] = true;
    return show_done(change_access(HttpMethod::kPut, target(), *fields, context),
                     "changed " + name_, context);
  }

 private:
  UserFields fields_;
  bool no_password_ = false;
};

class UserTokenVerb final : public UserVerb {
 public:
  VerbHelp help() const override {
    return {"user token", "add or revoke a token of a user",
            "anchorctl user token shop --add            the old tokens stay valid\n"
            "anchorctl user token shop --revoke 4"};
  }
  void declare(Arguments& arguments) override {
    UserVerb::declare(arguments);
    arguments.flag("--add", "create a token and print it", add_);
    arguments.text("--revoke", "N", "revoke the token with this id", revoke_).excludes("--add");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (!add_ && !revoke_) return failure("use --add or --revoke ID");
    if (add_ || parse_number(*revoke_)) return {};
    // The value is not shown, because it may be the token itself.
    return failure("--revoke takes the token's id, a number that 'anchorctl user list' shows");
  }
  ExitCode run(const Context& context) const override {
    const std::string tokens = target() + "/tokens";
    if (add_) return show_token(change_access(HttpMethod::kPost, tokens, {}, context), context);
    return show_done(change_access(HttpMethod::kDelete, tokens + "/" + *revoke_, {}, context),
                     "revoked token " + *revoke_ + " of " + name_, context);
  }

 private:
  bool add_ = false;
  std::optional<std::string> revoke_;
};

class UserPasswordVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"user password", "change your own password; needs the old one, and no right",
            "anchorctl --user anna user password        asks for the old and the new one\n"
            "anchorctl user password anna --old-password-file old --password-file new"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("name", "NAME", "your user's name (default: --user)", name_);
    arguments.text("--old-password-file", "FILE|-",
                   "read the old password from a file (default: that of --user, or ask)",
                   old_file_);
    arguments.text("--password-file", "FILE|-", "read the new password from a file (default: ask)",
                   new_.password_file);
  }
  ExitCode run(const Context& context) const override {
    const Security& security = context.options.security;
    const std::string user = name_.empty() ? security.user : name_;
    if (user.empty()) return report({ExitCode::kUsage, "name your user, or give --user"}, context);
    const auto old = old_file_ ? read_password_file(*old_file_, context.console)
                     : user == security.user
                         ? security.password
                         : ask_password("old password of " + printable(user), context.console,
                                        "use --old-password-file");
    if (!old) return report(old.error(), context);
    UserFields asked = new_;
    asked.asks_password = !asked.password_file;
    auto fields = asked.read(user, context.console);
    if (!fields) return report(fields.error(), context);
    if (!valid_utf8(user + *old))
      return report({ExitCode::kUsage, "the name or the old password is not in UTF-8"}, context);
    fields->update({{"user", user}, {"old_password", *old}});
    return show_done(change_access(HttpMethod::kPost, "/auth/password", *fields, context),
                     "changed the password of " + printable(user), context);
  }

 private:
  std::string name_;
  std::optional<std::string> old_file_;
  UserFields new_;
};

class UserRotateVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"user rotate", "replace your own token, and print the new one; needs no right",
            "ANCHOR_TOKEN=$(cat token) anchorctl user rotate > token.new && mv token.new token"};
  }
  ExitCode run(const Context& context) const override {
    auto answer = change_access(HttpMethod::kPost, "/auth/token", {}, context);
    if (!answer && answer.error().code == ExitCode::kUnknown) {
      answer.error().hint =
          "if 'anchorctl whoami' no longer knows the old token, root must add another: 'anchorctl "
          "user token NAME --add'";
    }
    return print_token(answer, context);
  }
};

class UserListVerb final : public Verb {
 public:
  VerbHelp help() const override { return {"user list", "show all users", "anchorctl user list"}; }
  ExitCode run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = "/auth/users"}), context,
                       [](const Json& answer) { return user_rows(list_in(answer, "users")); });
  }
};

class UserShowVerb final : public UserVerb {
 public:
  VerbHelp help() const override {
    return {"user show", "show a user's roles and the ids of its tokens",
            "anchorctl user show shop"};
  }
  ExitCode run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = target()}), context,
                       [](const Json& user) { return user_rows(Json::array({user})); });
  }
};

class UserRemoveVerb final : public UserVerb {
 public:
  VerbHelp help() const override {
    return {"user remove", "remove a user with its tokens and password",
            "anchorctl user remove shop"};
  }
  ExitCode run(const Context& context) const override {
    return show_done(change_access(HttpMethod::kDelete, target(), {}, context), "removed " + name_,
                     context);
  }
};

// --- role ---------------------------------------------------------------------------------------

// Describes a prefix or a range of a role.
std::string granted_keys_text(const Json& keys) {
  const auto bound = [&](const char* name) {
    const std::string bytes = bytes_in(keys, name, "key_encoding").value_or("");
    const bool readable = valid_utf8(bytes) && printable(bytes) == bytes;
    return readable ? "'" + bytes + "'" : "0x" + hexadecimal(as_bytes(bytes));
  };
  if (!text_in(keys, "prefix").empty()) return "prefix " + bound("prefix");
  if (!text_in(keys, "to").empty()) return "from " + bound("from") + " to before " + bound("to");
  return text_in(keys, "from").empty() ? "all keys" : "from " + bound("from") + " on";
}

// Returns one row for each right of each role.
AccessRows role_rows(const Json& roles) {
  AccessRows rows{{{"ROLE"}, {"RIGHT"}, {"KEYS"}}};
  for (const Json& role : roles) {
    const Cell name{printable(text_in(role, "name"))};
    const std::size_t before = rows.size();
    for (const char* right : {"read", "write"}) {
      for (const Json& keys : list_in(role, right)) {
        rows.push_back({name, {right}, {granted_keys_text(keys)}});
      }
    }
    if (rows.size() == before || !list_in(role, "rights").empty()) {
      rows.push_back({name, list_cell(role, "rights"), {}});
    }
  }
  return rows;
}

class WhoamiVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"whoami", "show your user, and the rights of all its roles", "anchorctl whoami"};
  }
  ExitCode run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = "/auth"}), context, [](const Json& own) {
      const std::string user = text_in(own, "user");
      AccessRows rows{{{"user"}, {user.empty() ? "-" : printable(user)}},
                      {{"roles"}, list_cell(own, "roles")}};
      if (!list_in(own, "rights").empty()) rows.push_back({{"rights"}, list_cell(own, "rights")});
      for (const char* right : {"read", "write"}) {
        for (const Json& keys : list_in(own, right))
          rows.push_back({{right}, {granted_keys_text(keys)}});
      }
      if (!user.empty() && !own.contains("read"))
        rows.push_back({{"rights"}, {"not reported by this older server"}});
      if (!is_set_in(own, "enabled"))
        rows.push_back({{"access control"}, {"off, so everything is allowed"}});
      return rows;
    });
  }
};

// A verb about one role.
class RoleVerb : public Verb {
 public:
  void declare(Arguments& arguments) override {
    arguments.role_name("ROLE", "the role's name", name_);
  }

 protected:
  std::string target() const { return "/auth/roles/" + name_; }

  std::string name_;
};

class RoleSetVerb final : public RoleVerb {
 public:
  VerbHelp help() const override {
    return {"role set", "create a role, or replace all of its rights",
            "anchorctl role set app --read app/ --write app/ --read config/\n"
            "anchorctl role set shard --read a n        the keys from a to before n\n"
            "anchorctl role set audit --read ''         all keys\n"
            "anchorctl role set ops --operate --backup"};
  }
  void declare(Arguments& arguments) override {
    RoleVerb::declare(arguments);
    arguments.ranges("--read", "allow reading and watching these keys; may be repeated", read_);
    arguments.ranges("--write", "allow putting and deleting these keys; may be repeated", write_);
    for (RightFlag& right : rights_) arguments.flag(right.flag, right.help, right.given);
  }
  Result<void> check(const GlobalOptions&) const override {
    for (const auto* ranges : {&read_, &write_}) {
      for (const auto& words : *ranges) {
        if (words.size() == 2 && words[0].ends_with('/') && words[1].ends_with('/')) {
          return failure(
              "two words grant all keys between them. For two prefixes, repeat the flag; for a "
              "range, leave out the last '/'");
        }
        if (words.size() == 1 || words[1].empty() || words[0] < words[1]) continue;
        return failure("the range from " + in_quotes(words[0]) + " to " + in_quotes(words[1]) +
                       " is empty; for two prefixes, repeat the flag");
      }
    }
    return {};
  }
  ExitCode run(const Context& context) const override {
    Json role{{"rights", Json::array()}, {"read", encode(read_)}, {"write", encode(write_)}};
    for (const RightFlag& right : rights_) {
      if (right.given) role["rights"].push_back(right.flag + 2);
    }
    const auto answer = change_at_level_2(HttpMethod::kPut, target(), role, context);
    role["name"] = name_;
    if (answer) note_surprising_prefixes(context);
    return show_access(answer, context,
                       [&](const Json&) { return role_rows(Json::array({role})); });
  }

 private:
  struct RightFlag {
    const char* flag;
    const char* help;
    bool given = false;
  };

  void note_surprising_prefixes(const Context& context) const {
    for (const auto* ranges : {&read_, &write_}) {
      for (const auto& words : *ranges) {
        if (words.size() == 1 && words[0].empty())
          print_note("the empty prefix grants all keys", context);
        if (words[0].ends_with('*') || words[0].contains(','))
          print_note("'*' and ',' have no special meaning in " + in_quotes(words[0]), context);
      }
    }
  }

  static Json encode(const Arguments::Ranges& ranges) {
    Json list = Json::array();
    for (const auto& words : ranges) {
      const bool text = std::ranges::all_of(words, valid_utf8);
      const auto bound = [&](std::size_t i) {
        return text ? words[i] : base64(as_bytes(words[i]));
      };
      Json& keys = list.emplace_back();
      keys[words.size() == 1 ? "prefix" : "from"] = bound(0);
      if (words.size() == 2 && !words[1].empty()) keys["to"] = bound(1);
      if (!text) keys["key_encoding"] = "base64";
    }
    return list;
  }

  Arguments::Ranges read_;
  Arguments::Ranges write_;
  std::array<RightFlag, 4> rights_{
      {{"--monitor", "allow reading the status, metrics and events"},
       {"--operate", "allow changing members, leader and settings; includes --monitor"},
       {"--backup", "allow saving backups, which contain all keys and password hashes"},
       {"--root", "allow everything, including changes of users and roles"}}};
};

class RoleListVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"role list", "show all roles and their rights", "anchorctl role list"};
  }
  ExitCode run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = "/auth/roles"}), context,
                       [](const Json& answer) { return role_rows(list_in(answer, "roles")); });
  }
};

class RoleShowVerb final : public RoleVerb {
 public:
  VerbHelp help() const override {
    return {"role show", "show a role's rights", "anchorctl role show app"};
  }
  ExitCode run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = target()}), context,
                       [](const Json& role) { return role_rows(Json::array({role})); });
  }
};

class RoleRemoveVerb final : public RoleVerb {
 public:
  VerbHelp help() const override {
    return {"role remove", "remove a role, also from its users", "anchorctl role remove app"};
  }
  ExitCode run(const Context& context) const override {
    return show_done(change_access(HttpMethod::kDelete, target(), {}, context), "removed " + name_,
                     context);
  }
};

}  // namespace

Verbs access_verbs() {
  return make_verbs<WhoamiVerb, AuthStatusVerb, AuthEnableVerb, AuthDisableVerb, UserAddVerb,
                    UserSetVerb, UserTokenVerb, UserPasswordVerb, UserRotateVerb, UserListVerb,
                    UserShowVerb, UserRemoveVerb, RoleSetVerb, RoleListVerb, RoleShowVerb,
                    RoleRemoveVerb>();
}

}  // namespace anchor::cli
