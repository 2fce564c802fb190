#include "cli/verbs/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>
#include <utility>

#include "cli/command/connection_options.h"
#include "cli/http/client.h"
#include "cli/http/endpoint.h"
#include "core/base/assert.h"
#include "core/base/program_version.h"
#include "core/base/similar_word.h"

namespace anchor::cli {
namespace {

constexpr const char* kFooter =
    "Exit codes: 0 ok; 1 failed; 2 usage; 3 not found; 4 condition failed; 5 no leader or "
    "quorum;\n"
    "6 unreachable, not applied; 7 outcome unknown; 8 access denied; 9 unhealthy; 10 local file;\n"
    "130 interrupted.\n"
    "Put -- before a key or a value that begins with '-'.";

constexpr const char* kGlobalFlags =
    "Flags of every verb, such as -o json and --endpoints: anchorctl --help";

// Shows positionals by their placeholder only. Omits which flags exclude each other, because an
// error message explains that.
class HelpFormatter final : public CLI::Formatter {
  std::string make_option_name(const CLI::Option* option, bool is_positional) const override {
    return is_positional ? option->get_type_name() : option->get_name(false, true);
  }
  std::string make_option_opts(const CLI::Option* option) const override {
    const bool takes_value = option->nonpositional() && option->get_type_size() != 0;
    return takes_value ? " " + option->get_type_name() : "";
  }
};

std::string footer_of(const VerbHelp& help) {
  std::string footer = "Examples:\n";
  for (const auto& line : std::string_view(help.examples) | std::views::split('\n')) {
    footer.append("  ").append(line.begin(), line.end()).append("\n");
  }
  return footer + "\n" + kGlobalFlags + "\n" + kFooter;
}

constexpr const char* kProgram = "anchorctl";

// Returns a usage error that refers to the help of `command`.
NoVerb usage_error(const std::string& command, const std::string& message) {
  const std::string shown = command == kProgram ? "the verbs and flags" : "its arguments and flags";
  return {ExitCode::kUsage,
          "anchorctl: " + message + "\nhint: '" + command + " --help' shows " + shown + "\n"};
}

// Returns the verb on the command line; if there is none, its group or the program.
const CLI::App& innermost_verb(const CLI::App& parsed) {
  const CLI::App* verb = &parsed;
  while (!verb->get_subcommands().empty()) verb = verb->get_subcommands()[0];
  return *verb;
}

std::vector<const CLI::App*> all_verbs(const CLI::App& group) {
  return group.get_subcommands([](const CLI::App*) { return true; });
}

std::vector<std::string> names_of(const std::vector<const CLI::App*>& verbs) {
  std::vector<std::string> names;
  for (const CLI::App* verb : verbs) names.push_back(verb->get_name());
  return names;
}

// Returns the flags of a verb, including those that all verbs share.
std::vector<std::string> flags_of(const CLI::App& verb) {
  std::vector<std::string> flags;
  for (const CLI::App* app = &verb; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
    }
  }
  return flags;
}

// Returns a flag that takes one value, and was given several.
std::optional<std::string> repeated_flag(const CLI::App& verb) {
  for (const CLI::App* app = &verb; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      if (option->nonpositional() && option->get_items_expected_max() == 1 && option->count() > 1 &&
          option->get_multi_option_policy() == CLI::MultiOptionPolicy::Throw)
        return option->get_name();
    }
  }
  return std::nullopt;
}

// Returns "member promote" for "promote", from the first group that has such a verb.
std::optional<std::string> verb_of_a_group(const std::vector<const CLI::App*>& groups,
                                           const std::string& word) {
  for (const CLI::App* group : groups) {
    const auto names = names_of(all_verbs(*group));
    if (std::ranges::contains(names, word)) return group->get_name() + " " + word;
  }
  return std::nullopt;
}

// Returns the verb that corresponds to a word from other programs. Similarity alone would suggest
// "get" for "set".
std::optional<std::string> synonym(const std::vector<std::string>& verbs, std::string_view word) {
  static constexpr auto kSynonyms = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"set", "put"},
       {"write", "put"},
       {"read", "get"},
       {"list", "ls"},
       {"keys", "ls"},
       {"ls", "list"},
       {"delete", "del"},
       {"rm", "del"},
       {"delete", "remove"},
       {"rm", "remove"},
       {"backup", "snapshot"},
       {"nodes", "status"},
       {"leader", "status"},
       {"logs", "events"},
       {"undo", "revert"},
       {"rollback", "revert"},
       {"endpoint", "cluster health"},
       {"alarm", "cluster health"},
       {"move-leader", "cluster transfer"},
       {"status", "inspect"}});
  for (const auto& [other, verb] : kSynonyms) {
    const std::string_view first_word = verb.substr(0, verb.find(' '));
    if (other == word && std::ranges::contains(verbs, first_word)) return std::string(verb);
  }
  return std::nullopt;
}

// Returns the verb of `group` that was probably meant.
std::optional<std::string> verb_like(const CLI::App& group, const std::string& word) {
  const auto verbs = all_verbs(group);
  const auto names = names_of(verbs);
  if (auto found = synonym(names, word)) return found;
  if (auto found = verb_of_a_group(verbs, word)) return found;
  return similar_word(word, names);
}

constexpr const char* kPasswordTakesNoValue =
    "--password takes no value: it asks at the terminal; scripts use --password-file";

bool was_given(const CLI::App& verb, const char* flag) {
  const CLI::Option* const option = verb.get_option_no_throw(flag);
  return option != nullptr && option->count() > 0;
}

std::string suggestion(const std::optional<std::string>& meant) {
  return meant ? "; did you mean '" + *meant + "'?" : "";
}

// Returns the verbs on the command line, for example "anchorctl member add".
std::string command_in(const CLI::App& parsed) {
  std::string command = kProgram;
  for (const CLI::App* verb = &parsed; !verb->get_subcommands().empty();) {
    verb = verb->get_subcommands()[0];
    command += " " + verb->get_name();
  }
  return command;
}

}  // namespace

ExitCode run(const std::vector<std::string>& arguments, const Environment& environment,
             Console& console) {
  CommandLine command_line(environment);
  const auto invocation = command_line.parse(arguments);
  if (!invocation) {
    const NoVerb& none = invocation.error();
    (none.code == ExitCode::kOk ? console.out : console.error) << none.text;
    return none.code;
  }
  GlobalOptions options = invocation->options;
  options.cluster = std::make_shared<OwnCluster>();
  if (invocation->verb.needs_credentials()) {
    if (!options.exposed_config.empty()) {
      console.error << "warning: other users have access to the configuration file; run: chmod 600 "
                    << printable(options.exposed_config) << "\n";
    }
    const auto prepared = prepare_security(options.security, console);
    if (!prepared) return report(prepared.error(), console, options.quiet);
  }
  if (options.default_endpoints && invocation->verb.asks_servers()) {
    options.endpoints = first_that_listens(options.endpoints, options.security);
  }
  Client client(client_options(options, console));
  const VerbResult result = invocation->verb.run({options, console, client});
  return result ? *result : report(result.error(), console, options.quiet);
}

CommandLine::CommandLine(const Environment& environment)
    : app_(std::make_unique<CLI::App>(
          "anchorctl: the command line of anchor, a distributed key-value store", kProgram)) {
  global_.environment = environment;
  app_->formatter(std::make_shared<HelpFormatter>());
  app_->get_formatter()->label("SUBCOMMAND", "VERB");
  app_->require_subcommand(1, 1);
  app_->footer(
      std::string(
          "~/.config/anchor/config.toml can hold the endpoints, TLS files and credentials.\n") +
      kFooter);
  app_->set_help_flag("-h,--help", "print this help");
  app_->set_version_flag("--version", std::string(program_version()),
                         "print the version, like the verb version");
  declare_global_flags();
  for (const VerbFamily& family : verb_families()) {
    for (std::unique_ptr<Verb>& verb : family.make()) declare(std::move(verb), family.title);
  }
}

CommandLine::~CommandLine() = default;

// Returns the parent for a verb. If `name` has two words, the first one is removed and names the
// parent, which is created if necessary.
CLI::App& CommandLine::parent_of(std::string_view& name, const char* title) {
  const std::size_t space = name.find(' ');
  if (space == std::string_view::npos) return *app_;
  const std::string group_name(name.substr(0, space));
  name.remove_prefix(space + 1);
  const auto known =
      app_->get_subcommands([&](const CLI::App* verb) { return verb->get_name() == group_name; });
  if (!known.empty()) return *known[0];
  const auto group = std::ranges::find(verb_groups(), group_name, &VerbGroup::name);
  ANCHOR_ASSERT(group != verb_groups().end());
  CLI::App* const added = app_->add_subcommand(group_name, group->summary);
  added->group(title)->fallthrough()->require_subcommand(1, 1);
  return *added;
}

void CommandLine::declare(std::unique_ptr<Verb> verb, const char* title) {
  const VerbHelp help = verb->help;
  std::string_view name = help.name;
  CLI::App& parent = parent_of(name, title);
  CLI::App* const app = parent.add_subcommand(std::string(name), help.summary);
  app->fallthrough()->footer(footer_of(help));
  if (&parent == app_.get()) app->group(title);
  Declared& declared = verbs_.emplace_back(std::move(verb), app, Arguments(*app));
  declared.verb->declare(declared.arguments);
}

void CommandLine::declare_global_flags() {
  Arguments& flags = global_arguments_;
  for (const ConnectionOption& option : kConnectionOptions) {
    flags.add(option.flag, option.kind, option.help,
              [this, flag = option.flag](const std::string& text) -> Result<void> {
                global_.connection_flags[flag] = text;
                return {};
              });
  }
  flags.choice("-o,--output", "table|json|raw", "output format (default table)", format_);
  flags.duration("--timeout",
                 "maximum time for a request, with all retries (default 5s, more on slow links)",
                 {.least = 1ms}, timeout_);
  flags.flag("--no-color", "print no colours, even on a terminal", global_.no_color);
  flags.flag("-q,--quiet", "no hints, notes or progress on standard error", global_.quiet);
  flags.flag("--debug",
             "print each request and its answer on standard error (bench: each connection)",
             global_.debug);
}

// Returns an error for the first word that no verb or flag accepts, with a suggestion if there is
// one.
std::optional<std::string> CommandLine::unknown_word(
    const std::vector<std::string>& arguments) const {
  auto words = app_->remaining(/*recurse=*/true);
  std::erase(words, "--");
  if (words.empty()) return std::nullopt;
  const std::string& word = words.front();
  const auto first = std::ranges::find(arguments, word);
  const bool is_data = first != arguments.end() && first > std::ranges::find(arguments, "--");
  const CLI::App& verb = innermost_verb(*app_);
  const bool needs_verb = !all_verbs(verb).empty();
  if (word.starts_with('-') && !is_data) {
    const std::string flag = word.substr(0, word.find('='));
    const auto meant = similar_word(flag, flags_of(verb));
    const bool may_be_data = !meant && !needs_verb;
    return "unknown flag '" + flag + "'" +
           (may_be_data ? "; put -- before a key or a value that begins with '-'"
                        : suggestion(meant));
  }
  // The word is not shown, because it may be a secret.
  if (!needs_verb && was_given(verb, "--password")) return kPasswordTakesNoValue;
  if (word.starts_with("anchor_")) return "unexpected token; write it directly after --token";
  if (!needs_verb) return "unexpected word '" + word + "'; text with spaces needs quotes";
  const std::string group = &verb == app_.get() ? "" : verb.get_name() + " ";
  auto meant = verb_like(verb, word);
  if (meant) meant = group + *meant;
  return "unknown verb '" + group + word + "'" + suggestion(meant);
}

// Returns the error for a command line that CLI11 rejects.
std::string CommandLine::complaint(const CLI::ParseError& error,
                                   const std::vector<std::string>& arguments) const {
  if (const auto unknown = unknown_word(arguments)) return *unknown;
  const auto verbs = all_verbs(innermost_verb(*app_));
  if (error.get_name() == "ConversionError" && was_given(innermost_verb(*app_), "--password")) {
    return kPasswordTakesNoValue;
  }
  if (const auto flag = repeated_flag(innermost_verb(*app_)))
    return *flag + " may be given only once";
  if (verbs.empty()) return error.what();
  if (&innermost_verb(*app_) == app_.get()) return "the verb is missing";
  std::string names;
  for (const std::string& name : names_of(verbs)) names += (names.empty() ? "" : ", ") + name;
  return "the verb is missing; one of: " + names;
}

std::expected<GlobalOptions, NoVerb> CommandLine::global_options(const Verb& verb) {
  if (const auto taken = global_arguments_.take(); !taken) {
    return std::unexpected(usage_error(kProgram, taken.error().message));
  }
  const auto user = verb.user_to_log_in();
  if (user && !global_.connection_flags.emplace("--user", *user).second)
    return std::unexpected(usage_error(kProgram, "--user may be given only once"));
  if (const auto resolved = resolve_connection(global_, verb.needs_credentials()); !resolved) {
    const Failure& failed = resolved.error();
    return std::unexpected(failed.code == ExitCode::kUsage
                               ? usage_error(kProgram, failed.cause)
                               : NoVerb{failed.code, "anchorctl: " + failed.cause + "\n"});
  }
  if (format_ == "json") global_.format = OutputFormat::kJson;
  if (format_ == "raw") global_.format = OutputFormat::kRaw;
  global_.default_timeout = !timeout_;
  if (timeout_) global_.timeout = *timeout_;
  return global_;
}

std::expected<CommandLine::Invocation, NoVerb> CommandLine::parse(
    const std::vector<std::string>& arguments) {
  if (!arguments.empty() && arguments.front() == "help") {
    std::vector<std::string> asked(arguments.begin() + 1, std::ranges::find(arguments, "--"));
    asked.emplace_back("--help");
    return parse(asked);
  }
  std::vector<std::string> words;
  const auto end = std::ranges::find(arguments, "--");
  for (auto word = arguments.begin(); word != arguments.end(); ++word) {
    words.push_back(Arguments::escaped(*word));
    // CLI11 would read "--flag=" as a flag whose value is the next word.
    if (word >= end || !word->starts_with("--") || word->find('=') != word->size() - 1) continue;
    words.back().pop_back();
    words.emplace_back();
  }
  std::ranges::reverse(words);
  bool asks_version = false;
  try {
    app_->parse(std::move(words));
  } catch (const CLI::CallForHelp& call) {
    // For an unknown verb, CLI11 would print the program's help without an error.
    const bool lacks_verb = !all_verbs(innermost_verb(*app_)).empty();
    if (lacks_verb && unknown_word(arguments)) {
      return std::unexpected(usage_error(command_in(*app_), complaint(call, arguments)));
    }
    return std::unexpected(NoVerb{ExitCode::kOk, app_->help()});
  } catch (const CLI::CallForVersion&) {
    asks_version = true;
  } catch (const CLI::ParseError& error) {
    return std::unexpected(usage_error(command_in(*app_), complaint(error, arguments)));
  }
  const auto chosen = std::ranges::find_if(verbs_, [&](const Declared& verb) {
    return asks_version ? verb.app->get_name() == "version" : verb.app->parsed();
  });
  ANCHOR_ASSERT(chosen != verbs_.end());
  auto sound = chosen->arguments.take();
  const auto options = TRY(global_options(*chosen->verb));
  if (sound) sound = chosen->verb->check(options);
  if (!sound) return std::unexpected(usage_error(command_in(*app_), sound.error().message));
  return Invocation{options, *chosen->verb};
}

}  // namespace anchor::cli
