#include "cli/config/key_names.h"

#include <unistd.h>

#include <algorithm>
#include <climits>
#include <ranges>

#include "cli/formats/key_files.h"
#include "core/base/text.h"
#include "io/text/human_text.h"

namespace anchor::cli::config {
namespace {

using anchor::client::KeyValue;

std::vector<const KeyValue*> oldest_first(const ViewState& state) {
  std::vector<const KeyValue*> items;
  items.reserve(state.items.size());
  for (const auto& [key, item] : state.items) items.push_back(item.get());
  std::ranges::stable_sort(items, {}, &KeyValue::create_revision);
  return items;
}

// Returns "a" and "a/b" for "a/b/c".
std::vector<std::string_view> folders_above(std::string_view path) {
  std::vector<std::string_view> folders;
  for (std::size_t at = path.find('/'); at != std::string_view::npos; at = path.find('/', at + 1))
    folders.push_back(path.substr(0, at));
  return folders;
}

// Returns whether MirrorFolder uses the name in its folder `live`.
bool is_reserved(std::string_view name) {
  return name == "..data" || (name.starts_with("..") && parse_number(name.substr(2)));
}

bool is_name_character(char c) {
  return c == '_' || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

// Editors save a single setting with line ends after it, and some with a byte-order mark before it.
// Returns a value of one line without these, and any other value as it is.
std::string_view setting_in(std::string_view value) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  std::string_view line = value.substr(0, value.find_last_not_of("\r\n") + 1);
  if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
  return line.contains('\n') ? value : line;
}

std::string_view variable_problem(const std::string& name, std::string_view value) {
  constexpr std::size_t kVariableBytes = 128 << 10;  // Linux's MAX_ARG_STRLEN
  if (value.contains('\0')) return "has a zero byte in its value";
  if (name.size() + value.size() + 2 > kVariableBytes) return "is too large for a variable";
  return {};
}

// The other half is left to the arguments and the inherited variables.
std::expected<void, Failure> check_total_size(const Settings& settings) {
  std::size_t bytes = 0;
  for (const auto& [name, value] : settings)
    bytes += name.size() + value.size() + 2 + sizeof(char*);
  const auto most = static_cast<std::size_t>(::sysconf(_SC_ARG_MAX)) / 2;
  if (bytes <= most) return {};
  return std::unexpected(Failure{.cause = "the variables would take " + monitor::amount(bytes) +
                                          ", but the limit is " + monitor::amount(most),
                                 .hint = "'anchorctl mirror' delivers large values as files"});
}

std::expected<Settings, Failure> named_settings(const ViewState& state,
                                                const VariableRules& rules) {
  Settings settings;
  for (const auto& [name, short_key] : rules.named) {
    const std::string key = rules.key_prefix + short_key;
    const KeyValue* item = state.find(key);
    const std::string subject = "the key " + in_quotes(key) + " for the variable " + name + " ";
    if (item == nullptr) {
      return std::unexpected(Failure{ExitCode::kNotFound, subject + "does not exist",
                                     "--var NAME=KEY names a key below the prefix of --env"});
    }
    const std::string_view problem = variable_problem(name, item->value);
    if (!problem.empty()) return std::unexpected(Failure{.cause = subject + std::string(problem)});
    settings.emplace(name, setting_in(item->value));
  }
  return settings;
}

}  // namespace

std::string_view path_problem(std::string_view path) {
  // The rest of PATH_MAX is left to the path of the mirror.
  constexpr std::size_t kPathBytes = PATH_MAX / 2;
  if (path.empty() || path.ends_with('/')) return "ends with '/'";
  if (path.contains('\0')) return "has a zero byte";
  if (path.size() > kPathBytes) return "is too long for a path";
  if (has_git_part(path)) return "is part of '.git'";
  for (const auto part : path | std::views::split('/')) {
    const std::string_view name(part.begin(), part.end());
    if (name.empty()) return "has '//'";
    if (name == "." || name == "..") return "has '.' or '..' as a name";
    if (name.size() > NAME_MAX) return "has a name of more than 255 bytes";
  }
  return {};
}

Files files_of(const ViewState& state, std::string_view prefix, std::vector<UnusedKey>& unused) {
  Files files;
  std::map<std::string_view, std::string_view> folders;  // with the path of a file in each
  const auto older_key = [&](std::string_view path) {
    return "the older key " + in_quotes(std::string(prefix).append(path));
  };
  for (const KeyValue* item : oldest_first(state)) {
    const std::string_view path = std::string_view(item->key).substr(prefix.size());
    const std::vector<std::string_view> above = folders_above(path);
    std::string problem(path_problem(path));
    if (is_reserved(path.substr(0, path.find('/')))) problem = "has a name that the mirror needs";
    if (folders.contains(path)) problem = "is the folder of " + older_key(folders.at(path));
    for (const std::string_view folder : above) {
      if (files.contains(folder)) problem = "needs a folder in place of " + older_key(folder);
    }
    if (!problem.empty()) {
      unused.push_back({item->key, std::move(problem)});
      continue;
    }
    files.emplace(path, item->value);
    for (const std::string_view folder : above) folders.emplace(folder, path);
  }
  return files;
}

std::optional<std::string> variable_part(std::string_view text) {
  std::string name;
  for (const char c : text) {
    const bool separates = c == '/' || c == '-' || c == '.';
    if (!separates && !is_name_character(c)) return std::nullopt;
    name += separates ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return name;
}

bool is_variable_name(std::string_view text) {
  return !text.empty() && (text.front() < '0' || text.front() > '9') &&
         std::ranges::all_of(text, is_name_character);
}

std::expected<Settings, Failure> settings_of(const ViewState& state, const VariableRules& rules,
                                             std::vector<UnusedKey>& unused) {
  auto settings = named_settings(state, rules);
  if (!settings) return settings;
  for (const KeyValue* item : oldest_first(state)) {
    if (rules.name_prefix.empty()) break;
    const auto part = variable_part(std::string_view(item->key).substr(rules.key_prefix.size()));
    const std::string name = rules.name_prefix + part.value_or("");
    std::string problem(variable_problem(name, item->value));
    if (settings->contains(name)) problem = "would also be the variable " + name;
    if (!part || part->empty()) problem = "is not a name of letters, digits and _ - . /";
    if (problem.empty()) settings->emplace(name, setting_in(item->value));
    if (!problem.empty()) unused.push_back({item->key, std::move(problem)});
  }
  if (settings->empty() && !rules.allows_empty) {
    return std::unexpected(Failure{ExitCode::kNotFound,
                                   "found no settings below " + in_quotes(rules.key_prefix),
                                   "check the prefix with 'anchorctl ls', or add --allow-empty"});
  }
  TRY(check_total_size(*settings));
  return settings;
}

}  // namespace anchor::cli::config
