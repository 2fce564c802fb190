#include "server/options/etcd_flags.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/text.h"
#include "server/options/option_table.h"
#include "server/options/options_file.h"

namespace anchor::server {
namespace {

// Takes the spellings of Go and of YAML.
Result<std::string> switch_text(const std::string& text) {
  constexpr std::array<std::string_view, 5> kTrue{"1", "t", "true", "yes", "on"};
  constexpr std::array<std::string_view, 5> kFalse{"0", "f", "false", "no", "off"};
  if (std::ranges::count(kTrue, lower_case(text)) > 0) return "true";
  if (std::ranges::count(kFalse, lower_case(text)) > 0) return "false";
  return failure(in_quotes(text) + " is neither true nor false");
}

Result<void> set_etcd_flag(EtcdFlags& flags, const EtcdFlag& flag, EtcdValue value) {
  value.text = std::string(unquoted(value.text));
  if (value.text.empty()) {
    flags.values.erase(std::string(flag.name));
    return {};
  }
  const Result<std::string> text = flag.is_switch ? switch_text(value.text) : value.text;
  if (!text) return failure(value.name + ": " + text.error().message);
  value.text = *text;
  flags.values.insert_or_assign(std::string(flag.name), std::move(value));
  return {};
}

// Returns what stands for the value of an option of anchor; empty if there is no such option.
std::string_view own_placeholder(std::string_view name) {
  if (name == kSkipSizeCheck) return kSwitch;
  const auto option = std::ranges::find(option_table(), name, &Option::name);
  return option == option_table().end() ? "" : option->placeholder;
}

Result<void> set_own_option(EtcdFlags& flags, const std::string& name, EtcdValue value) {
  if (own_placeholder(name).contains("yes|no")) {
    const Result<std::string> text = switch_text(value.text);
    if (!text) return failure(value.name + ": " + text.error().message);
    value.text = *text == "true" ? "yes" : "no";
  }
  flags.own_options.insert_or_assign(name, std::move(value));
  return {};
}

// Reads the flag at `at`, and moves on to its value if that is the next word.
Result<void> read_own_option(std::span<const std::string> arguments, std::size_t& at,
                             const std::string& name, EtcdFlags& flags) {
  // etcd's URLs have defaults, which would override these options.
  constexpr std::array<std::pair<std::string_view, const char*>, 6> kReplaced{
      {{"listen", "listen-peer-urls"},
       {"port", "listen-peer-urls"},
       {"advertise", "initial-advertise-peer-urls"},
       {"http-listen", "listen-client-urls"},
       {"http-port", "listen-client-urls"},
       {"http-advertise", "advertise-client-urls"}}};
  const std::string& word = arguments[at];
  const std::string written = word.substr(0, word.find('='));
  const std::string_view placeholder = own_placeholder(name);
  if (placeholder.empty())
    return failure(in_quotes(written) + " is not a flag of etcd that anchor knows");
  for (const auto& [own, of_etcd] : kReplaced) {
    if (name == own) return failure(written + ": with etcd's command line, give --" + of_etcd);
  }
  EtcdValue value{placeholder.contains("yes|no") ? "yes" : "", written, "flag " + written};
  if (written != word) {
    value.text = word.substr(written.size() + 1);
  } else if (at + 1 < arguments.size() && !arguments[at + 1].starts_with('-')) {
    value.text = arguments[++at];
  }
  if (value.text.empty()) return failure(written + " needs a value");
  return set_own_option(flags, name, std::move(value));
}

// Not every option has a variable: Kubernetes and deployers set some, such as ETCD_PORT.
bool has_own_variable(std::string_view name) {
  constexpr std::array<std::string_view, 8> kNames{
      kSkipSizeCheck, "accept-older-copies", "forget-contradiction", "torn-commit-grace",
      "disk-reserve", "feature-level",       "io-threads",           "tls-transition"};
  return std::ranges::count(kNames, name) > 0;
}

Result<void> read_etcd_variables(const Environment& environment, EtcdFlags& flags) {
  constexpr std::string_view kPrefix = "ETCD_";
  for (const auto& [variable, text] : environment) {
    if (!variable.starts_with(kPrefix)) continue;
    std::string name = lower_case(variable.substr(kPrefix.size()));
    std::ranges::replace(name, '_', '-');
    const EtcdFlag* flag = find_etcd_flag(name);
    if (has_own_variable(name) && !text.empty()) {
      if (auto set = set_own_option(flags, name, {text, variable, "environment " + variable}); !set)
        return set;
    } else if (flag == nullptr) {
      flags.notes.push_back(variable + " in the environment is not a flag of etcd");
    } else if (auto set = set_etcd_flag(flags, *flag, {text, variable, "environment " + variable});
               !set) {
      return set;
    }
  }
  return {};
}

// As in Go, a flag has one dash or two, and a switch takes a value only after '='.
Result<void> read_etcd_arguments(std::span<const std::string> arguments, EtcdFlags& flags) {
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& word = arguments[i];
    if (word == "--" && i + 1 == arguments.size()) break;
    if (!word.starts_with('-')) return failure(in_quotes(word) + " is not a flag");
    const std::string written = word.substr(0, word.find('='));
    const std::string name = written.substr(written.starts_with("--") ? 2 : 1);
    bool* const own = name == "help" || name == "h" ? &flags.help
                      : name == "version"           ? &flags.version
                      : name == "print-config"      ? &flags.print_config
                                                    : nullptr;
    if (own != nullptr) {
      *own = true;
      continue;
    }
    const EtcdFlag* flag = find_etcd_flag(name);
    if (flag == nullptr) {
      if (auto read = read_own_option(arguments, i, name, flags); !read) return read;
      continue;
    }
    std::string text = written == word ? "true" : word.substr(written.size() + 1);
    if (written == word && !flag->is_switch) {
      if (++i == arguments.size()) return failure(written + " needs a value");
      text = arguments[i];
    }
    // A script's variable may be unset, and with the defaults the server would create a cluster.
    if (text.empty() && name == "initial-cluster-state")
      return failure(written + ": the value is empty");
    if (name == "initial-cluster") flags.has_empty_cluster = text.empty();
    if (auto set = set_etcd_flag(flags, *flag, {text, written, "flag " + written}); !set)
      return set;
  }
  return {};
}

// Returns the value as a flag would have it.
Result<std::string> yaml_text(const YAML::Node& node) {
  if (node.IsNull()) return "";
  if (node.IsScalar()) return node.Scalar();
  constexpr std::size_t kMostBytes = 1 << 20;
  std::string list;
  for (const auto& element : node) {
    if (!node.IsSequence() || !element.IsScalar() || list.size() > kMostBytes)
      return failure("the value is neither text nor a list of texts");
    list += (list.empty() ? "" : ",") + element.Scalar();
  }
  return list;
}

// The keys of a section have shorter names than their flags.
std::string flag_of_key(const std::string& section, const std::string& key) {
  if (section.empty()) return key;
  if (section == "socket-options") return "socket-" + key;
  const std::string side = section == "peer-transport-security" ? "peer-" : "";
  if (key.starts_with("allowed-")) return (side.empty() ? "client-" : side) + "cert-" + key;
  return key == "crl-file" && side.empty() ? "client-" + key : side + key;
}

Result<void> read_yaml_section(const YAML::Node& map, const std::string& section,
                               const std::string& path, EtcdFlags& flags) {
  if (map.IsNull()) return {};
  if (!map.IsMap())
    return failure(path + ": " + (section.empty() ? "the file" : section) +
                   " is not a map of keys to values");
  for (const auto& entry : map) {
    const std::string key = entry.first.IsScalar() ? entry.first.Scalar() : "";
    const std::string place = path + ": line " + std::to_string(entry.first.Mark().line + 1) + ": ";
    Result<void> read;
    const EtcdFlag* flag = find_etcd_flag(flag_of_key(section, key));
    if (section.empty() && (key == "client-transport-security" ||
                            key == "peer-transport-security" || key == "socket-options")) {
      read = read_yaml_section(entry.second, key, path, flags);
    } else if (flag == nullptr || flag->name == "config-file") {
      // etcd would skip the key, but it may be a misspelt one that protects something.
      return failure(place + in_quotes(key) + " is not a key of etcd that anchor knows");
    } else if (const auto text = yaml_text(entry.second)) {
      read = set_etcd_flag(flags, *flag, {*text, place + key, "file " + path});
    } else {
      return failure(place + key + ": " + text.error().message);
    }
    if (!read) return read;
  }
  return {};
}

}  // namespace

Result<void> read_etcd_yaml(const std::string& text, const std::string& path, EtcdFlags& flags) {
  // YAML allows a carriage return as a line end, but yaml-cpp does not know that.
  std::string lines = text;
  if (!text.contains('\n')) std::ranges::replace(lines, '\r', '\n');
  try {
    const YAML::Node keys = YAML::Load(lines);
    // With the defaults, the server would create a cluster.
    if (keys.IsNull()) return failure(path + ": the file has no keys");
    return read_yaml_section(keys, "", path, flags);
  } catch (const YAML::Exception& error) {
    return failure(path + ": line " + std::to_string(error.mark.line + 1) + ": " + error.msg);
  }
}

Result<EtcdFlags> read_etcd_flags(std::span<const std::string> arguments,
                                  const Environment& environment) {
  EtcdFlags flags;
  Result<void> read = read_etcd_variables(environment, flags);
  if (read) read = read_etcd_arguments(arguments, flags);
  if (!read) return std::unexpected(read.error());
  const auto file = flags.values.extract("config-file");
  if (file.empty() || flags.help || flags.version) return flags;
  std::string ignored;
  for (const auto& [name, value] : std::exchange(flags.values, {}))
    ignored += (ignored.empty() ? "" : ", ") + value.name;
  if (!ignored.empty())
    flags.notes.push_back("as in etcd, the configuration file replaces " + ignored);
  const auto text = read_configuration_text(file.mapped().text);
  read = text ? read_etcd_yaml(*text, file.mapped().text, flags) : std::unexpected(text.error());
  if (!read) return std::unexpected(read.error());
  return flags;
}

}  // namespace anchor::server
