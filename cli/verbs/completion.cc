#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command/connection_options.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/http_exchange.h"
#include "cli/verbs/command_line.h"
#include "cli/verbs/verbs.h"
#include "core/base/assert.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

// The scripts make a shell ask this program for completions. A script runs 'anchorctl completion
// SHELL -- WORDS' with all words up to the cursor. The output has one candidate per line, followed
// by a tab and its description, or only the line kFilesMeant, which asks the shell to complete file
// names.
constexpr std::string_view kFilesMeant = ":files";

// Bash also splits words at ':', '=' and '@', and replaces only the part after the last of them.
constexpr std::string_view kBash = R"(_anchorctl() {
  local line=${COMP_LINE:0:COMP_POINT} words=() word i
  for ((i = 0; i <= COMP_CWORD; ++i)); do
    word=${COMP_WORDS[i]}
    if ((i == 0)) || [[ $line == [[:space:]]* ]]; then words+=(''); fi
    line=${line#"${line%%[![:space:]]*}"}
    word=${word:0:${#line}}
    line=${line:${#word}}
    words[-1]+=$word
  done
  local quote='' current=${words[-1]} candidate
  if [[ $current == [\"\']* ]]; then
    quote=${current:0:1}
    words[-1]=${current:1}
  fi
  words=("${words[@]//\\/}")
  current=${words[-1]}
  local kept=''
  [[ $quote ]] || kept=${current%"${current##*[@:=]}"}
  # While bash completes host names, it replaces the @ too.
  if shopt -q hostcomplete; then kept=${kept%@}; fi
  COMPREPLY=()
  while IFS=$'\t' read -r candidate _; do
    if [[ $candidate == :files ]]; then
      compopt -o default
      return
    fi
    candidate=${candidate#"$kept"}
    # Inside quotes, skip candidates that contain the closing quote or a special character.
    case $quote in
      \') [[ $candidate != *\'* ]] || continue ;;
      \") [[ $candidate != *[\"\$\`\\!]* ]] || continue ;;
      *) printf -v candidate %q "$candidate" ;;
    esac
    COMPREPLY+=("$candidate")
  done < <("${words[0]/#\~/$HOME}" completion bash -- "${words[@]:1}" 2>/dev/null)
  if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == */ ]]; then compopt -o nospace; fi
}
complete -F _anchorctl anchorctl
)";

constexpr std::string_view kZsh = R"(#compdef anchorctl
_anchorctl() {
  local line word
  local -a words_before found shown open_found open_shown
  words_before=("${(@Q)words[2,CURRENT-1]}")
  while IFS= read -r line; do
    if [[ $line == :files ]]; then
      _files
      return
    fi
    word=${line%%$'\t'*}
    line=${line#*$'\t'}
    if [[ $word == */ ]]; then
      open_found+=("$word")
      open_shown+=("$word")
    else
      found+=("$word")
      shown+=("$word${line:+  -- $line}")
    fi
  done < <(${~words[1]} completion zsh -- "${words_before[@]}" "${(Q)PREFIX}" 2>/dev/null)
  compadd -S '' -d open_shown -a -- open_found
  compadd -l -d shown -a -- found
}
if [[ $funcstack[1] == _anchorctl ]]; then
  _anchorctl "$@"
else
  compdef _anchorctl anchorctl
fi
)";

constexpr std::string_view kFish = R"(function __anchorctl_candidates
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l found ($words[1] completion fish -- $words[2..] "$current" 2>/dev/null)
    if test "$found" = :files
        __fish_complete_path "$current"
    else
        printf '%s\n' $found
    end
end
complete -c anchorctl -f -a '(__anchorctl_candidates)'
)";

// Returns the script for a shell. Requires: `shell` is "bash", "zsh" or "fish".
std::string_view completion_script(std::string_view shell) {
  if (shell == "bash") return kBash;
  if (shell == "zsh") return kZsh;
  ANCHOR_ASSERT(shell == "fish");
  return kFish;
}

// A possible next word of a command line.
struct Candidate {
  std::string word{};
  std::string help{};
};

// Parses an incomplete command line, to find completions for its last word.
class UnfinishedLine {
 public:
  // `words` are without the program's name. The last one is the word to complete, and may be empty.
  // `known` must outlive this object.
  UnfinishedLine(const CommandLine& known, std::span<const std::string> words);

  // Returns the verbs and flags that begin with the last word.
  std::vector<Candidate> words() const;

  // A value to complete, of a flag or a positional.
  struct Value {
    std::string kind;   // its placeholder in the help: "KEY", "table|json|raw"
    std::string begun;  // the part that was typed
    std::string flag;   // the part of the word before the value: "--output="
  };
  std::optional<Value> value() const;

  // The values of --endpoints and the other connection options on the line, by flag.
  const std::map<std::string, std::string>& connection_flags() const { return connection_flags_; }

 private:
  void take(const std::string& word);
  void take_flag(const std::string& word);
  const CLI::Option* flag(const std::string& name) const;
  const CLI::Option* positional() const;

  const CLI::App* verb_;
  const std::string last_;
  const CLI::Option* flag_ = nullptr;  // the flag whose value comes next; null if none does
  std::size_t positional_count_ = 0;
  bool only_values_ = false;  // after "--"
  std::map<std::string, std::string> connection_flags_;
};

// Placeholders of values that follow "--" begin with this.
constexpr std::string_view kAfterMark = "-- ";

bool takes_value(const CLI::Option& flag) {
  return flag.get_items_expected_max() > 0;
}

UnfinishedLine::UnfinishedLine(const CommandLine& known, std::span<const std::string> words)
    : verb_(&known.tree()), last_(words.back()) {
  for (const std::string& word : words.first(words.size() - 1)) take(word);
}

void UnfinishedLine::take(const std::string& word) {
  if (flag_ != nullptr) {
    for (const ConnectionOption& option : kConnectionOptions) {
      // The shell has not expanded variables yet.
      if (flag_->check_name(option.flag) && !word.contains('$'))
        connection_flags_[option.flag] = word;
    }
    flag_ = nullptr;
  } else if (only_values_) {
    ++positional_count_;
  } else if (word == "--") {
    only_values_ = true;
  } else if (word.starts_with('-')) {
    take_flag(word);
  } else {
    const auto verbs = verb_->get_subcommands({});
    const auto named = std::ranges::find(verbs, word, &CLI::App::get_name);
    if (named != verbs.end()) {
      verb_ = *named;
    } else {
      ++positional_count_;
    }
  }
}

void UnfinishedLine::take_flag(const std::string& word) {
  const std::size_t equals = word.find('=');
  const CLI::Option* const found = flag(word.substr(0, equals));
  if (found == nullptr || !takes_value(*found)) return;
  flag_ = found;
  if (equals != std::string::npos) take(word.substr(equals + 1));
}

// Returns the flag of the verb, or one that all verbs share; null if there is none.
const CLI::Option* UnfinishedLine::flag(const std::string& name) const {
  for (const CLI::App* app = verb_; app != nullptr; app = app->get_parent()) {
    const auto found = app->get_options([&](const CLI::Option* option) {
      return !option->get_positional() && option->check_name(name);
    });
    if (!found.empty()) return found[0];
  }
  return nullptr;
}

// Returns the positional that the next value belongs to; null if there is none.
const CLI::Option* UnfinishedLine::positional() const {
  const auto positionals =
      verb_->get_options([](const CLI::Option* option) { return option->get_positional(); });
  if (positional_count_ < positionals.size()) return positionals[positional_count_];
  const bool takes_rest = !positionals.empty() && positionals.back()->get_items_expected_max() > 1;
  return takes_rest ? positionals.back() : nullptr;
}

std::vector<Candidate> UnfinishedLine::words() const {
  std::vector<Candidate> found;
  if (flag_ != nullptr || only_values_) return found;
  const auto add = [&](const std::string& word, const std::string& help) {
    if (word.starts_with(last_)) found.push_back({word, help});
  };
  for (const CLI::App* verb : verb_->get_subcommands({})) {
    add(verb->get_name(), verb->get_description());
  }
  const CLI::Option* const next = positional();
  if (next != nullptr && next->get_type_name().starts_with(kAfterMark)) {
    add("--", next->get_description());
  }
  if (!last_.starts_with('-')) return found;
  for (const CLI::App* app = verb_; app != nullptr; app = app->get_parent()) {
    for (const CLI::Option* option : app->get_options()) {
      for (const std::string& name : option->get_lnames()) {
        // Each verb has its own --help.
        if (app == verb_ || name != "help") add("--" + name, option->get_description());
      }
    }
  }
  return found;
}

std::optional<UnfinishedLine::Value> UnfinishedLine::value() const {
  if (flag_ != nullptr) return Value{flag_->get_type_name(), last_, ""};
  if (!only_values_ && last_.starts_with('-')) {
    const std::size_t equals = last_.find('=');
    const CLI::Option* const named = flag(last_.substr(0, equals));
    if (equals == std::string::npos || named == nullptr || !takes_value(*named)) {
      return std::nullopt;
    }
    return Value{named->get_type_name(), last_.substr(equals + 1), last_.substr(0, equals + 1)};
  }
  const CLI::Option* const next = positional();
  if (next == nullptr) return std::nullopt;
  std::string kind = next->get_type_name();
  if (kind.starts_with(kAfterMark)) {
    if (!only_values_) return std::nullopt;
    kind.erase(0, kAfterMark.size());
  }
  return Value{std::move(kind), last_, ""};
}

// The user waits for completions after pressing the key.
constexpr Duration kPatience = 300ms;

// Looks up members, users, roles and keys of the cluster, as far as they are available within
// kPatience.
class ClusterNames {
 public:
  ClusterNames(Client& client, std::vector<std::string> endpoints)
      : client_(client), endpoints_(std::move(endpoints)) {}

  std::vector<Candidate> members() {
    const Json answer = ask("/members");
    std::vector<Candidate> found;
    for (const Json& member : list_in(answer, "members")) {
      found.push_back({text_in(member, "id"), text_in(member, "address")});
    }
    return found;
  }

  // Returns the names of the "users" or "roles", each after the text `before`.
  std::vector<Candidate> access_names(const char* kind, const std::string& before = "") {
    const Json answer = ask(std::string("/auth/") + kind);
    std::vector<Candidate> found;
    for (const Json& each : list_in(answer, kind))
      found.push_back({before + printable(text_in(each, "name"))});
    return found;
  }

  // Returns the keys that begin with `begun`, each up to the next '/', as shells complete file
  // names up to the next directory.
  std::vector<Candidate> keys(const std::string& begun) {
    constexpr std::uint64_t kMostKeys = 1000;
    Target target("/kv/");
    target.add("prefix", begun).add("keys", "true").add("consistency", "stale");
    target.add("limit", kMostKeys);
    const Json list = ask(target.add("folders", "true").text());
    // If the list is incomplete, the shell could complete a common prefix that not all keys have.
    if (list.value("more", Json(false)) == true) return {};
    std::set<std::string> words;
    for (const auto& [entries, name] : {std::pair("kvs", "key"), std::pair("folders", "prefix")}) {
      for (const Json& entry : list_in(list, entries)) {
        const auto key = bytes_in(entry, name, "key_encoding");
        // Skip keys that cannot be displayed or typed.
        if (!key || *key != printable(*key) || !valid_utf8(*key)) continue;
        const std::size_t slash = key->find('/', begun.size());
        words.insert(slash == std::string::npos ? *key : key->substr(0, slash + 1));
      }
    }
    std::vector<Candidate> found;
    for (const std::string& word : words) found.push_back({word});
    return found;
  }

 private:
  // Returns an empty object if no endpoint answers.
  Json ask(const std::string& target) {
    for (const std::string& endpoint : endpoints_) {
      const auto reply = client_.ask(endpoint, {.target = target}, {kPatience, kPatience});
      if (reply && denial_in(endpoint, *reply)) break;
      if (!reply || reply->status != 200) continue;
      if (auto json = json_of(*reply)) return *std::move(json);
    }
    return Json::object();
  }

  Client& client_;
  const std::vector<std::string> endpoints_;
};

// Returns the choices in a placeholder such as "table|json|raw". Upper-case words, as in "FILE|-",
// are kinds of values and not choices.
std::vector<Candidate> choices_of(const std::string& kind) {
  std::vector<Candidate> found;
  if (!kind.contains('|')) return found;
  for (const auto& part : kind | std::views::split('|')) {
    std::string word(part.begin(), part.end());
    if (std::islower(static_cast<unsigned char>(word[0])) != 0) found.push_back({std::move(word)});
  }
  return found;
}

// Returns the candidates that the cluster knows. Never asks for a password.
std::vector<Candidate> names_in_cluster(const UnfinishedLine& line,
                                        const UnfinishedLine::Value& value,
                                        const Context& context) {
  GlobalOptions options = context.options;
  for (const auto& [flag, text] : line.connection_flags()) options.connection_flags[flag] = text;
  Console console = context.console;
  console.read_secret = nullptr;
  if (!resolve_connection(options, /*needs_credentials=*/true) ||
      !prepare_security(options.security, console))
    return {};
  Client client(client_options(options, console));
  ClusterNames names(client, options.endpoints);
  const std::string& kind = value.kind;
  if (kind == "ID") return names.members();
  if (kind == "KEY" || kind.starts_with("PREFIX")) return names.keys(value.begun);
  if (kind == "USER") return names.access_names("users");
  if (!kind.starts_with("ROLE")) return {};
  return names.access_names("roles", value.begun.substr(0, value.begun.rfind(',') + 1));
}

struct CompletionVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "completion", "print a script that completes anchorctl's command line in a shell",
      "source <(anchorctl completion bash)        in ~/.bashrc\n"
      "source <(anchorctl completion zsh)         in ~/.zshrc, after compinit\n"
      "anchorctl completion fish | source         in ~/.config/fish/config.fish"};
  void declare(Arguments& arguments) override {
    arguments.choice("shell", "bash|zsh|fish", "the shell", shell).required();
    arguments.words("words", "-- WORDS",
                    "used by that script: print the candidates for the last word", words);
  }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override {
    if (words.empty()) {
      context.console.out << completion_script(shell);
    } else {
      complete(context);
    }
    return ExitCode::kOk;
  }

  void complete(const Context& context) const;

  std::string shell;
  std::vector<std::string> words;
};

void CompletionVerb::complete(const Context& context) const {
  const Environment nothing;
  const CommandLine known(nothing);
  const UnfinishedLine line(known, words);
  const auto print = [&](const std::string& word, const std::string& summary) {
    context.console.out << word << "\t" << summary << "\n";
  };
  for (const Candidate& candidate : line.words()) print(candidate.word, candidate.help);
  const auto value = line.value();
  if (!value) return;
  const std::string& kind = value->kind;
  if (kind.starts_with("FILE") || kind.starts_with("DIR") || kind == "COMMAND") {
    context.console.out << kFilesMeant << "\n";
    return;
  }
  std::vector<Candidate> found = choices_of(kind);
  if (found.empty()) found = names_in_cluster(line, *value, context);
  for (const Candidate& candidate : found) {
    if (candidate.word.starts_with(value->begun)) {
      print(value->flag + candidate.word, candidate.help);
    }
  }
}

}  // namespace

Verbs completion_verbs() {
  return make_verbs<CompletionVerb>();
}

}  // namespace anchor::cli
