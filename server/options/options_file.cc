#include "server/options/options_file.h"

#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <fstream>
#include <optional>
#include <sstream>

#include "core/base/text.h"
#include "io/text/toml_limit.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

// Returns a string, an integer, or an array of strings (a list) in the form of a flag's value.
Result<std::string> toml_text(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* list = node.as_array()) {
    std::string joined;
    for (const toml::node& element : *list) {
      const auto* text = element.as_string();
      if (text == nullptr) return failure("a list must hold strings only");
      joined += (joined.empty() ? "" : ",") + text->get();
    }
    return joined;
  }
  return failure("the value is neither a string nor a whole number");
}

std::string place_text(const toml::source_position& place) {
  return "line " + std::to_string(place.line) + ", column " + std::to_string(place.column);
}

// Returns the line that has this number, without its end.
std::string_view line_at(std::string_view text, std::size_t number) {
  for (; number > 1; --number) text.remove_prefix(std::min(text.find('\n') + 1, text.size()));
  return text.substr(0, text.find('\n'));
}

// Describes what is wrong: in plain words if the mistake is known, or else in those of the parser.
std::string describe(const toml::parse_error& error, std::string_view text) {
  const toml::source_position place = error.source().begin;
  const std::string_view line = line_at(text, place.line);
  std::size_t offset = 0;
  for (auto column = place.column; column > 1 && offset < line.size(); --column) {
    offset += character_at(line, offset).size();
  }
  if (std::string known = lookalike(character_at(line, offset)); !known.empty()) return known;
  std::string description(error.description());
  if (description.contains("escape sequence")) {
    return description + "; to write backslashes as they are, use 'single quotes'";
  }
  const std::string_view value = trimmed(line.substr(std::min(line.find('=') + 1, line.size())));
  const bool unquoted_text = !value.empty() && !std::string_view("\"'[{#").contains(value[0]) &&
                             value.find_first_not_of("0123456789_+-") != std::string_view::npos;
  if (unquoted_text) description += "; text needs quotes";
  return description;
}

constexpr std::size_t kFileBytes = 1 << 20;

// Reads the file once, since it may be a pipe, and stops shortly after kFileBytes. Returns nullopt
// if it cannot be read, for example because it is a directory.
std::optional<std::string> read_text(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text;
  std::array<char, 4096> some{};
  while (file) {
    if (text.size() > kFileBytes) return text;
    file.read(some.data(), some.size());
    text.append(some.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (file.bad() || !file.eof()) return std::nullopt;
  return text;
}

// --- Writing ------------------------------------------------------------------------------------

// Returns the text as a TOML string on one line.
std::string toml_string(std::string_view text) {
  const toml::value<std::string> value{std::string(text)};
  std::ostringstream out;
  // Quoted, on one line.
  out << toml::toml_formatter(value, toml::format_flags::none);
  return out.str();
}

std::string toml_value(const Option& option, const std::string& text) {
  const bool number = option.placeholder == "PORT" || option.placeholder == "N";
  // TOML does not allow leading zeros.
  return number ? std::to_string(parse_number(text).value_or(0)) : toml_string(text);
}

// Returns a comment. Control characters are replaced, so that it stays on one line.
std::string comment(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return std::iscntrl(c) != 0; }, '?');
  return "# " + text;
}

std::string line_of(const ChosenOption& chosen, const Options& options) {
  const Option& option = *chosen.option;
  std::string line = std::string(option.name) + " = ";
  std::string source = chosen.source;
  const std::string usual =
      option.derived != nullptr ? option.derived(options) : std::string(option.usual);
  if (chosen.text) {
    line += toml_value(option, *chosen.text);
  } else if (!usual.empty()) {
    line += toml_value(option, usual);
    source = option.derived != nullptr ? "default: " + std::string(option.usual) : "default";
  } else {
    return comment(std::string(option.name) + " is not set");
  }
  constexpr std::size_t kColumn = 36;
  if (line.size() < kColumn) line.resize(kColumn, ' ');
  return line + " " + comment(std::move(source));
}

}  // namespace

Result<std::string> read_configuration_text(const std::string& path) {
  const auto bytes = read_text(path);
  if (!bytes) return failure("the file '" + path + "' cannot be read");
  if (bytes->size() > kFileBytes) return failure("the file '" + path + "' is larger than 1 MiB");
  auto text = read_written_text(*bytes);
  if (!text) return failure(path + ": " + text.error().message);
  return text;
}

Result<GivenOptions> read_options_file(const std::string& path) {
  const auto text = TRY(read_configuration_text(path));
  if (const auto flat = io::check_toml_depth(text); !flat)
    return failure(path + ": " + flat.error().message);
  GivenOptions given;
  try {
    const toml::table table = toml::parse(text);
    for (const auto& [key, node] : table) {
      std::string name(key.str());
      std::ranges::replace(name, '_', '-');
      if (given.contains(name))
        return failure(path + ": " + place_text(key.source().begin) + ": " + name +
                       " is set twice");
      if (find_option(name) == nullptr) {
        return failure(path + ": " + place_text(key.source().begin) + ": unknown key '" +
                       std::string(key.str()) + "'");
      }
      std::string place = place_text(node.source().begin);
      auto value = toml_text(node);
      if (node.is_boolean() && is_switch(name)) value = node.value_or(false) ? "yes" : "no";
      if (!value) return failure(path + ": " + place + ": " + name + ": " + value.error().message);
      given[name] = {std::move(*value), std::move(place)};
    }
  } catch (const toml::parse_error& error) {
    return failure(path + ": " + place_text(error.source().begin) + ": " + describe(error, text));
  }
  return given;
}

std::string options_text(const std::vector<ChosenOption>& chosen, const Options& options) {
  std::string text;
  for (const ChosenOption& each : chosen) text += line_of(each, options) + "\n";
  for (const std::string& name : options.unknown_variables) {
    text += comment(name + " in the environment is not an option") + "\n";
  }
  for (const auto* remarks : {&options.notes, &options.lowered_limits, &options.void_guards}) {
    for (const std::string& remark : *remarks) text += comment(remark) + "\n";
  }
  return text;
}

}  // namespace anchor::server
