#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/key_calls.h"
#include "cli/verbs/key_list.h"
#include "cli/verbs/verbs.h"

namespace anchor::cli {
namespace {

void declare_limit(Arguments& arguments, std::optional<std::uint64_t>& limit) {
  arguments.number("--limit", "maximum number of keys (default: all)", {.low = 1}, limit);
}

struct GetVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "get", "print the values of one or more keys",
      "anchorctl get config/port                  the value, and a newline\n"
      "anchorctl get config/port -o raw > file    its exact bytes\n"
      "anchorctl get config/port -o json          with its revisions, version and lease\n"
      "anchorctl get config/host config/port      several keys at one revision, one per line\n"
      "anchorctl get config/ --prefix             all keys with this prefix, and their values"};
  void declare(Arguments& arguments) override {
    arguments.words("key", "KEY", "the keys; with --prefix, one prefix", keys).required();
    arguments.flag("--prefix", "all keys that begin with KEY", prefix);
    declare_limit(arguments, limit);
    arguments.flag("--keys-only", "print the keys without their values", keys_only);
    declare_read_options(arguments, read_options);
  }
  Result<void> check(const GlobalOptions& options) const override {
    if (!prefix && (limit || keys_only)) {
      return failure("--limit and --keys-only require --prefix");
    }
    if (!prefix && std::ranges::contains(keys, "")) return failure("the key is empty");
    if (prefix && keys.size() > 1) return failure("--prefix accepts only one KEY");
    if (keys.size() > 1 && options.format == OutputFormat::kRaw) {
      return failure("-o raw prints only one value; use -o json for several keys");
    }
    return check_read_options(read_options);
  }
  VerbResult run(const Context& context) const override {
    if (prefix) {
      TRY(print_list(
          {.prefix = keys[0], .keys_only = keys_only, .limit = limit, .read = read_options},
          context));
      return ExitCode::kOk;
    }
    return keys.size() == 1 ? print_one(context) : print_several(context);
  }

  VerbResult print_one(const Context& context) const {
    const auto reply = get_key(context.client, keys[0], read_options);
    if (!reply) {
      Failure failed = reply.error();
      if (failed.code == ExitCode::kNotFound && keys[0].ends_with('/'))
        failed.hint = "for all keys that begin with it, add --prefix";
      return std::unexpected(failed);
    }
    // Check the headers even if they are not shown: the body may not be a value but a page of
    // another server.
    const auto json = TRY(key_value(keys[0], *reply));
    if (context.options.format == OutputFormat::kJson) {
      print_json(json, context);
    } else {
      write_data(reply->body, context.console);
      if (context.options.format != OutputFormat::kRaw) context.console.out << "\n";
    }
    return ExitCode::kOk;
  }
  VerbResult print_several(const Context& context) const;

  std::vector<std::string> keys;
  bool prefix = false;
  bool keys_only = false;
  std::optional<std::uint64_t> limit;
  ReadOptions read_options;
};

// Prints the keys as a list of the HTTP API, or one per line. All are read at the same revision.
VerbResult GetVerb::print_several(const Context& context) const {
  ReadOptions read = read_options;
  Json found = Json::array();
  std::string missing;
  for (const std::string& key : keys) {
    const auto page =
        TRY(KeyPages(context.client, {.prefix = key, .exact = true, .read = read}).next());
    read = {.consistency = read_options.consistency, .revision = number_in(*page, "revision")};
    const Json& items = list_in(*page, "kvs");
    if (items.empty()) missing += (missing.empty() ? "" : ", ") + key;
    found.insert(found.end(), items.begin(), items.end());
  }
  const Json list{
      {"revision", *read.revision}, {"kvs", found}, {"count", found.size()}, {"more", false}};
  if (context.options.format == OutputFormat::kJson) {
    print_json(list, context);
  } else {
    TRY(print_rows(list, context));
  }
  if (missing.empty()) return ExitCode::kOk;
  return std::unexpected(
      Failure{ExitCode::kNotFound, "no such key: " + missing, "'anchorctl ls' lists the keys"});
}

struct ListVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "ls", "list keys",
      "anchorctl ls                               all keys, one per line\n"
      "anchorctl ls config/                       the keys with this prefix\n"
      "anchorctl ls config/ --folders             one level: its keys, and its folders\n"
      "anchorctl ls config/ -o raw | xargs -0 ... ends each key with a zero byte"};
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "the prefix of the keys (default: all keys)", prefix);
    arguments.flag(
        "-d,--folders",
        "list the folders below PREFIX in place of their keys, as far as you may read them",
        folders);
    declare_limit(arguments, limit);
    declare_read_options(arguments, read_options);
  }
  Result<void> check(const GlobalOptions&) const override {
    return check_read_options(read_options);
  }
  VerbResult run(const Context& context) const override {
    TRY(print_list({.prefix = prefix,
                    .keys_only = true,
                    .folders = folders,
                    .limit = limit,
                    .read = read_options},
                   context));
    return ExitCode::kOk;
  }

  std::string prefix;
  bool folders = false;
  std::optional<std::uint64_t> limit;
  ReadOptions read_options;
};

struct CountVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "count", "print the number of keys",
      "anchorctl count                            all keys\n"
      "anchorctl count config/                    the keys with this prefix"};
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "the prefix of the keys (default: all keys)", prefix);
    declare_read_options(arguments, read_options);
  }
  Result<void> check(const GlobalOptions&) const override {
    return check_read_options(read_options);
  }
  VerbResult run(const Context& context) const override {
    const auto json = TRY(count_keys(context.client, prefix, read_options));
    if (context.options.format == OutputFormat::kJson) {
      print_json(json, context);
    } else {
      context.console.out << number_in(json, "count") << "\n";
    }
    return ExitCode::kOk;
  }

  std::string prefix;
  ReadOptions read_options;
};

}  // namespace

Verbs read_verbs() {
  return make_verbs<GetVerb, ListVerb, CountVerb>();
}

}  // namespace anchor::cli
