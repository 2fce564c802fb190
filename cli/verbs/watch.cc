#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/command/child_environment.h"
#include "cli/command/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/resuming_watch.h"
#include "cli/process/wrapper.h"
#include "cli/verbs/key_list.h"
#include "cli/verbs/verbs.h"

namespace anchor::cli {
namespace {

// Prints each change, or runs a command for it.
class WatchOutput {
 public:
  // `count` is the number of changes to show; nullopt for all.
  WatchOutput(const std::vector<std::string>& command, bool passes_credentials,
              std::optional<std::uint64_t> count, const Context& context)
      : command_(command),
        passes_credentials_(passes_credentials),
        left_(count),
        context_(context) {
    if (!command.empty()) wrapper_.emplace(context.console.out, context.console.error);
  }

  // Returns whether the requested number of changes was shown.
  bool complete() const { return left_ == 0; }

  std::expected<void, Failure> take(const std::string& type, const Json& change) {
    const auto key = TRY(bytes_in(change, "key", "key_encoding"));
    const bool put = type == "put";
    const auto value = TRY(put ? bytes_in(change, "value", "encoding") : std::string());
    if (left_) --*left_;
    Json json{{"type", type}};
    json.update(change);
    const std::string line = json.dump() + "\n";
    const OutputFormat format = context_.options.format;
    if (wrapper_) {
      return run_command(*wrapper_, type, key, change,
                         format == OutputFormat::kJson ? line : value);
    }
    std::ostream& out = context_.console.out;
    if (format == OutputFormat::kJson) {
      write_json_text(line, context_.console);
    } else if (format == OutputFormat::kRaw) {
      write_data(value, context_.console);
    } else {
      out << number_in(change, "mod_revision") << " " << type << " "
          << list_text(key, context_.console)
          << (put ? " " + list_text(value, context_.console) : "") << "\n";
    }
    out.flush();
    if (!out) return std::unexpected(output_failed());
    return {};
  }

 private:
  std::expected<void, Failure> run_command(Wrapper& wrapper, const std::string& type,
                                           const std::string& key, const Json& change,
                                           std::string input) {
    ChildOptions options = script_options(
        command_,
        {{"ANCHOR_EVENT_TYPE", type},
         {"ANCHOR_EVENT_KEY", key},
         {"ANCHOR_EVENT_REVISION", std::to_string(number_in(change, "mod_revision"))}},
        passes_credentials_, context_.options);
    options.input = std::move(input);
    const auto code = TRY(wrapper.run(options));
    if (code != 0) print_note("the command ended with exit code " + std::to_string(code), context_);
    wrapper.release_signals();
    return {};
  }

  const std::vector<std::string>& command_;
  const bool passes_credentials_;
  std::optional<std::uint64_t> left_;
  const Context& context_;
  std::optional<Wrapper> wrapper_;  // if there is a command
};

struct WatchVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "watch", "show changes as they happen, or run a command for each",
      "anchorctl watch config/port                until Ctrl-C\n"
      "anchorctl watch config/ --prefix -o json   a JSON object per line\n"
      "anchorctl watch config/ --prefix --rev 7   from revision 7 on\n"
      "anchorctl watch ready --count 1            until the next change\n"
      "anchorctl watch jobs/ --prefix -- sh -c 'logger \"$ANCHOR_EVENT_KEY has changed\"'\n"
      "anchorctl mirror app/ /etc/app -- systemctl reload app    keeps files up to date"};
  void declare(Arguments& arguments) override {
    arguments.text("key", "KEY", "the key; with --prefix, the prefix of the keys", key).required();
    arguments.words("command", "-- COMMAND",
                    "the command to run for each change. Its standard input is the value, or with "
                    "-o json the event; its environment has ANCHOR_EVENT_TYPE, _KEY and _REVISION",
                    command);
    arguments.flag("--prefix", "all keys that begin with KEY", prefix);
    arguments.number("--rev", "begin with this revision (default: with the next change)",
                     {.low = 1}, from);
    arguments.number("--count", "exit after this number of changes, with code 0", {.low = 1},
                     count);
    arguments.flag("--prev", "JSON: include the previous value", previous);
    arguments.flag("--pass-credentials", kPassCredentialsHelp, passes_credentials);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (key.empty() && !prefix) return failure("the key is empty");
    return {};
  }
  VerbResult run(const Context& context) const override;

  std::string key;
  std::vector<std::string> command;
  bool prefix = false;
  bool previous = false;
  bool passes_credentials = false;
  std::optional<std::uint64_t> from;
  std::optional<std::uint64_t> count;
};

VerbResult WatchVerb::run(const Context& context) const {
  WatchOutput output(command, passes_credentials, count, context);
  // Otherwise the client would print a note for endpoints that are down at each attempt.
  GlobalOptions options = context.options;
  options.quiet = true;
  Client client(client_options(options, context.console));
  const auto read_revision = [&] {
    // A user may have the permission to read the key, but not all keys that begin with it.
    return options.security.has_credentials()
               ? ask_json(client, {.target = revision_target().text()})
               : count_keys(client, key, {});
  };
  const auto now = TRY(from ? Json{{"revision", *from - 1}} : read_revision());
  client.learn_endpoints(options.timeout / 4);
  const WatchQuery query{.key = key,
                         .prefix = prefix,
                         .previous = previous,
                         .from = number_in(now, "revision") + 1,
                         .note = [&](const std::string& text) { print_note(text, context); }};
  if (!prefix && key.ends_with('/'))
    print_note("this watches one key; for all keys that begin with it, add --prefix", context);
  const auto take = [&](const std::string& type, const Json& change) -> WatchGoesOn {
    TRY(output.take(type, change));
    return !output.complete();
  };
  TRY(follow_changes(client, query, take));
  return ExitCode::kOk;
}

}  // namespace

Verbs watch_verbs() {
  return make_verbs<WatchVerb>();
}

}  // namespace anchor::cli
