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

class GetVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {
        "get", "print the values of one or more keys",
        "anchorctl get config/port                  the value, and a newline\n"
        "anchorctl get config/port -o raw > file    its exact bytes\n"
        "anchorctl get config/port -o json          with its revisions, version and lease\n"
        "anchorctl get config/host config/port      several keys at one revision, one per line\n"
        "anchorctl get config/ --prefix             all keys with this prefix, and their values"};
  }
  void declare(Arguments& arguments) override {
    arguments.words("key", "KEY", "the keys; with --prefix, one prefix", keys_).required();
    arguments.flag("--prefix", "all keys that begin with KEY", prefix_);
    declare_limit(arguments, limit_);
    arguments.flag("--keys-only", "print the keys without their values", keys_only_);
    declare_read_options(arguments, read_);
  }
  Result<void> check(const GlobalOptions& options) const override {
    if (!prefix_ && (limit_ || keys_only_)) {
      return failure("--limit and --keys-only require --prefix");
    }
    if (!prefix_ && std::ranges::find(keys_, "") != keys_.end()) return failure("the key is empty");
    if (prefix_ && keys_.size() > 1) return failure("--prefix accepts only one KEY");
    if (keys_.size() > 1 && options.format == OutputFormat::kRaw) {
      return failure("-o raw prints only one value; use -o json for several keys");
    }
    return check_read_options(read_);
  }
  ExitCode run(const Context& context) const override {
    if (prefix_) {
      const auto printed = print_list(
          {.prefix = keys_[0], .keys_only = keys_only_, .limit = limit_, .read = read_}, context);
      return printed ? ExitCode::kOk : report(printed.error(), context);
    }
    return keys_.size() == 1 ? print_one(context) : print_several(context);
  }

 private:
  ExitCode print_one(const Context& context) const {
    const auto reply = get_key(context.client, keys_[0], read_);
    if (!reply) {
      Failure failed = reply.error();
      if (failed.code == ExitCode::kNotFound && keys_[0].ends_with('/'))
        failed.hint = "for all keys that begin with it, add --prefix";
      return report(failed, context);
    }
    // Check the headers even if they are not shown: the body may not be a value but a page of
    // another server.
    const auto json = key_value(keys_[0], *reply);
    if (!json) return report(json.error(), context);
    if (context.options.format == OutputFormat::kJson) {
      print_json(*json, context);
    } else {
      write_data(reply->body, context.console);
      if (context.options.format != OutputFormat::kRaw) context.console.out << "\n";
    }
    return ExitCode::kOk;
  }
  ExitCode print_several(const Context& context) const;

  std::vector<std::string> keys_;
  bool prefix_ = false;
  bool keys_only_ = false;
  std::optional<std::uint64_t> limit_;
  ReadOptions read_;
};

// Prints the keys as a list of the HTTP API, or one per line. All are read at the same revision.
ExitCode GetVerb::print_several(const Context& context) const {
  ReadOptions read = read_;
  Json found = Json::array();
  std::string missing;
  for (const std::string& key : keys_) {
    const auto page = KeyPages(context.client, {.prefix = key, .exact = true, .read = read}).next();
    if (!page) return report(page.error(), context);
    read = {.consistency = read_.consistency, .revision = number_in(**page, "revision")};
    const Json& items = list_in(**page, "kvs");
    if (items.empty()) missing += (missing.empty() ? "" : ", ") + key;
    found.insert(found.end(), items.begin(), items.end());
  }
  const Json list{
      {"revision", *read.revision}, {"kvs", found}, {"count", found.size()}, {"more", false}};
  if (context.options.format == OutputFormat::kJson) {
    print_json(list, context);
  } else if (const auto printed = print_rows(list, context); !printed) {
    return report(printed.error(), context);
  }
  if (missing.empty()) return ExitCode::kOk;
  return report({ExitCode::kNotFound, "no such key: " + missing, "'anchorctl ls' lists the keys"},
                context);
}

class ListVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"ls", "list keys",
            "anchorctl ls                               all keys, one per line\n"
            "anchorctl ls config/                       the keys with this prefix\n"
            "anchorctl ls config/ --folders             one level: its keys, and its folders\n"
            "anchorctl ls config/ -o raw | xargs -0 ... ends each key with a zero byte"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "the prefix of the keys (default: all keys)", prefix_);
    arguments.flag(
        "-d,--folders",
        "list the folders below PREFIX in place of their keys, as far as you may read them",
        folders_);
    declare_limit(arguments, limit_);
    declare_read_options(arguments, read_);
  }
  Result<void> check(const GlobalOptions&) const override { return check_read_options(read_); }
  ExitCode run(const Context& context) const override {
    const auto printed = print_list(
        {.prefix = prefix_, .keys_only = true, .folders = folders_, .limit = limit_, .read = read_},
        context);
    if (!printed) return report(printed.error(), context);
    return ExitCode::kOk;
  }

 private:
  std::string prefix_;
  bool folders_ = false;
  std::optional<std::uint64_t> limit_;
  ReadOptions read_;
};

class CountVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"count", "print the number of keys",
            "anchorctl count                            all keys\n"
            "anchorctl count config/                    the keys with this prefix"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "the prefix of the keys (default: all keys)", prefix_);
    declare_read_options(arguments, read_);
  }
  Result<void> check(const GlobalOptions&) const override { return check_read_options(read_); }
  ExitCode run(const Context& context) const override {
    const auto json = count_keys(context.client, prefix_, read_);
    if (!json) return report(json.error(), context);
    if (context.options.format == OutputFormat::kJson) {
      print_json(*json, context);
    } else {
      context.console.out << number_in(*json, "count") << "\n";
    }
    return ExitCode::kOk;
  }

 private:
  std::string prefix_;
  ReadOptions read_;
};

}  // namespace

Verbs read_verbs() {
  return make_verbs<GetVerb, ListVerb, CountVerb>();
}

}  // namespace anchor::cli
