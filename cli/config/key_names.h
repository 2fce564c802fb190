#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/config/followed_prefix.h"

// Which file or variable a key becomes. Those who may write keys must not be able to choose a path
// outside the folder, or a variable such as LD_PRELOAD. If two keys need the same name, the older
// one gets it, so that a stray write removes nothing.
namespace anchor::cli::config {

// Returns why the relative path cannot be a mirrored file, as for UnusedKey; empty if it can.
std::string_view path_problem(std::string_view path);

// Values by relative path. Both point into a ViewState.
using Files = std::map<std::string_view, std::string_view>;
Files files_of(const ViewState& state, std::string_view prefix, std::vector<UnusedKey>& unused);

// Returns the text in upper case, with '_' for '/', '-' and '.'. Returns nullopt if it has other
// characters than these, letters and digits.
std::optional<std::string> variable_part(std::string_view text);
// Returns whether a shell can use the text as the name of a variable.
bool is_variable_name(std::string_view text);

struct VariableRules {
  std::string key_prefix{};
  // If not empty, each key becomes a variable whose name begins with this.
  std::string name_prefix{};
  // Keys without key_prefix, by the name of their variable. Each must exist.
  std::map<std::string, std::string> named{};
  bool allows_empty = false;
};
// Values by name.
using Settings = std::map<std::string, std::string>;
std::expected<Settings, Failure> settings_of(const ViewState& state, const VariableRules& rules,
                                             std::vector<UnusedKey>& unused);

}  // namespace anchor::cli::config
