#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "server/options/option_table.h"

namespace anchor::server {

struct GivenOption {
  std::string text{};   // in the form of a flag's value
  std::string place{};  // in the file, such as "line 3, column 8"
};
// The options in a file, by name.
using GivenOptions = std::map<std::string, GivenOption, std::less<>>;

// Returns the text of a configuration file in UTF-8.
Result<std::string> read_configuration_text(const std::string& path);

// Reads a TOML file whose keys are the flags' names. Errors name the place and the cause; a key
// that is not an option is an error too.
Result<GivenOptions> read_options_file(const std::string& path);

// An option, and its value from the source with the highest precedence.
struct ChosenOption {
  const Option* option = nullptr;
  std::optional<std::string> text{};  // nullopt if the option was not given
  std::string name{};                 // the option's name in that source, for errors
  std::string source{};               // such as "flag --port"
};

// Returns a file for --config with the chosen values, each with its source in a comment. `options`
// holds the resulting options.
std::string options_text(const std::vector<ChosenOption>& chosen, const Options& options);

}  // namespace anchor::server
