// The verb role (docs/operate/access-control.md).

#include <algorithm>
#include <array>
#include <string>

#include "cli/verbs/access_calls.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/kv/users/access.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli {
namespace {

using io::HttpMethod;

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

// A verb about one role.
struct RoleVerb : Verb {
  void declare(Arguments& arguments) override {
    arguments.existing_name("ROLE", "the role's name", name);
  }

  std::string target() const {
    return "/auth/roles/" + (kv::valid_name(name) ? name : io::percent_encoded(name));
  }

  std::string name;
};

struct RoleSetVerb final : RoleVerb {
  static constexpr VerbHelp kHelp{
      "role set", "create a role, or replace all of its permissions",
      "anchorctl role set app --read app/ --write app/ --read config/\n"
      "anchorctl role set shard --read a n        the keys from a to before n\n"
      "anchorctl role set audit --read ''         all keys\n"
      "anchorctl role set ops --operate --backup"};
  void declare(Arguments& arguments) override {
    RoleVerb::declare(arguments);
    arguments.ranges("--read", "allow reading and watching these keys; may be repeated", read);
    arguments.ranges("--write", "allow putting and deleting these keys; may be repeated", write);
    for (RightFlag& right : rights) arguments.flag(right.flag, right.help, right.given);
  }
  Result<void> check(const GlobalOptions&) const override {
    for (const auto* ranges : {&read, &write}) {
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
  VerbResult run(const Context& context) const override {
    Json role{{"rights", Json::array()}, {"read", encode(read)}, {"write", encode(write)}};
    for (const RightFlag& right : rights) {
      if (right.given) role["rights"].push_back(right.flag + 2);
    }
    const auto answer = change_access(HttpMethod::kPut, target(), role, context);
    role["name"] = name;
    if (answer) note_surprising_prefixes(context);
    return show_access(answer, context,
                       [&](const Json&) { return role_rows(Json::array({role})); });
  }

  struct RightFlag {
    const char* flag;
    const char* help;
    bool given = false;
  };

  void note_surprising_prefixes(const Context& context) const {
    for (const auto* ranges : {&read, &write}) {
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

  Arguments::Ranges read;
  Arguments::Ranges write;
  std::array<RightFlag, 4> rights{
      {{"--monitor", "allow reading the status, metrics and events"},
       {"--operate", "allow changing members, leader and settings; includes --monitor"},
       {"--backup", "allow saving backups, which contain all keys and password hashes"},
       {"--root", "allow everything, including changes of users and roles"}}};
};

struct RoleListVerb final : Verb {
  static constexpr VerbHelp kHelp{"role list", "show all roles and their permissions",
                                  "anchorctl role list"};
  VerbResult run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = "/auth/roles"}), context,
                       [](const Json& answer) { return role_rows(list_in(answer, "roles")); });
  }
};

struct RoleShowVerb final : RoleVerb {
  static constexpr VerbHelp kHelp{"role show", "show a role's permissions",
                                  "anchorctl role show app"};
  VerbResult run(const Context& context) const override {
    return show_access(ask_json(context.client, {.target = target()}), context,
                       [](const Json& role) { return role_rows(Json::array({role})); });
  }
};

struct RoleRemoveVerb final : RoleVerb {
  static constexpr VerbHelp kHelp{"role remove", "remove a role, also from its users",
                                  "anchorctl role remove app"};
  VerbResult run(const Context& context) const override {
    return show_done(change_access(HttpMethod::kDelete, target(), {}, context), "removed " + name,
                     context);
  }
};

}  // namespace

Verbs role_verbs() {
  return make_verbs<RoleSetVerb, RoleListVerb, RoleShowVerb, RoleRemoveVerb>();
}

}  // namespace anchor::cli
