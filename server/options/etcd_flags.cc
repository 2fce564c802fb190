#include "server/options/etcd_flags.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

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
  const Option* option = find_option(name);
  return option == nullptr ? "" : option->placeholder;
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
  constexpr std::array<std::string_view, 10> kNames{
      kSkipSizeCheck,   "accept-older-copies", "forget-contradiction", "torn-commit-grace",
      "disk-reserve",   "feature-level",       "io-threads",           "record-bytes",
      "tls-transition", "give-up-commit"};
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
      TRY(set_own_option(flags, name, {text, variable, "environment " + variable}));
    } else if (name == "enable-v2") {
      // etcd 3.6 refuses the flag, but ignores the variable.
      if (switch_text(text).value_or("") != "false")
        flags.notes.push_back(variable + " has no effect: anchor serves only etcd's v3 API");
    } else if (flag == nullptr) {
      flags.notes.push_back(variable + " in the environment is not a flag of etcd");
    } else {
      TRY(set_etcd_flag(flags, *flag, {text, variable, "environment " + variable}));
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
      TRY(read_own_option(arguments, i, name, flags));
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
    TRY(set_etcd_flag(flags, *flag, {text, written, "flag " + written}));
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

// Returns a whole number of YAML, such as 8_000 or 8e+03, in plain digits. Other values, and those
// of flags that are not numbers, stay as they are.
std::string in_plain_digits(const EtcdFlag& flag, const std::string& text) {
  constexpr std::array<std::string_view, 7> kNumbers{"quota-backend-bytes",
                                                     "max-request-bytes",
                                                     "max-txn-ops",
                                                     "heartbeat-interval",
                                                     "election-timeout",
                                                     "auth-token-ttl",
                                                     "watch-progress-notify-interval"};
  if (std::ranges::count(kNumbers, flag.name) == 0) return text;
  std::string digits = text;
  std::erase(digits, '_');
  constexpr double kExactBelow = 0x1p53;
  double number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, number);
  const bool is_whole = error == std::errc() && stop == end && std::abs(number) < kExactBelow &&
                        std::trunc(number) == number;
  return is_whole ? std::to_string(static_cast<std::int64_t>(number)) : text;
}

bool is_merge_key(const YAML::Node& key) {
  return key.IsScalar() && key.Scalar() == "<<";
}

// Appends the map, and then those that it includes with "<<", which yaml-cpp leaves to its user. A
// key counts in the first map that has it. Returns false if one is not a map, if there are too
// many, or if a key stands above a "<<" that also has it: parsers differ in which one counts.
bool add_with_merged(const YAML::Node& map, std::vector<YAML::Node>& maps) {
  constexpr std::size_t kMostMaps = 32;
  if (!map.IsMap() || maps.size() == kMostMaps) return false;
  maps.push_back(map);
  const std::size_t first_merged = maps.size();
  std::set<std::string> above;
  for (const auto& entry : map) {
    if (!is_merge_key(entry.first)) {
      above.insert(entry.first.Scalar());
      continue;
    }
    if (maps.size() > first_merged) return false;
    const auto merged = entry.second.IsSequence() ? entry.second.as<std::vector<YAML::Node>>()
                                                  : std::vector<YAML::Node>{entry.second};
    for (const YAML::Node& each : merged) {
      if (!add_with_merged(each, maps)) return false;
    }
    for (const YAML::Node& each : std::span(maps).subspan(first_merged)) {
      for (const auto& other : each) {
        if (above.contains(other.first.Scalar())) return false;
      }
    }
  }
  return true;
}

// The keys of a section have shorter names than their flags.
std::string flag_of_key(const std::string& section, const std::string& key) {
  if (section.empty()) return key;
  if (section == "socket-options") return "socket-" + key;
  const std::string side = section == "peer-transport-security" ? "peer-" : "";
  if (key.starts_with("allowed-")) return (side.empty() ? "client-" : side) + "cert-" + key;
  return key == "crl-file" && side.empty() ? "client-" + key : side + key;
}

class YamlReader {
 public:
  YamlReader(const std::string& path, EtcdFlags& flags) : path_(path), flags_(flags) {}

  // etcd would skip an unknown key, but it may be a misspelt one that protects something. So such a
  // key may only hold a map that is used elsewhere.
  Result<void> run(const YAML::Node& keys) && {
    TRY(read_section(keys, ""));
    for (const Unknown& unknown : unknown_) {
      const auto is_it = [&](const YAML::Node& used) { return used.is(unknown.value); };
      if (!unknown.defines || std::ranges::none_of(used_, is_it))
        return failure(unknown.name + " is not a key of etcd that anchor knows");
      flags_.notes.push_back(unknown.name +
                             " is not a key of etcd, and counts only where it is merged");
    }
    return {};
  }

 private:
  struct Unknown {
    std::string name;
    YAML::Node value;
    bool defines;  // the value is written there, and is not an alias
  };

  Result<void> read_section(const YAML::Node& map, const std::string& section) {
    if (map.IsNull()) return {};
    const std::string name = path_ + ": " + (section.empty() ? "the file" : section);
    if (!map.IsMap()) return failure(name + " is not a map of keys to values");
    std::vector<YAML::Node> maps;
    if (!add_with_merged(map, maps))
      return failure(name +
                     ": '<<' must merge fewer than 32 maps, once, and stand above the keys that "
                     "replace theirs");
    std::map<std::string, const YAML::Node*> first_maps;  // by key
    for (const YAML::Node& each : maps) {
      used_.push_back(each);
      for (const auto& entry : each) {
        const bool counts = first_maps.emplace(entry.first.Scalar(), &each).first->second == &each;
        if (!counts || is_merge_key(entry.first)) continue;
        TRY(read_entry(entry.first, entry.second, section));
      }
    }
    return {};
  }

  Result<void> read_entry(const YAML::Node& name, const YAML::Node& value,
                          const std::string& section) {
    const std::string& key = name.Scalar();
    if (section.empty() && (key == "client-transport-security" ||
                            key == "peer-transport-security" || key == "socket-options"))
      return read_section(value, key);
    const std::string place = path_ + ": line " + std::to_string(name.Mark().line + 1) + ": ";
    const EtcdFlag* flag = find_etcd_flag(flag_of_key(section, key));
    if (flag == nullptr || flag->name == "config-file") {
      unknown_.push_back({place + in_quotes(key), value, value.Mark().pos > name.Mark().pos});
      return {};
    }
    const auto text = yaml_text(value);
    if (!text) return failure(place + key + ": " + text.error().message);
    return set_etcd_flag(flags_, *flag,
                         {in_plain_digits(*flag, *text), place + key, "file " + path_});
  }

  const std::string& path_;
  EtcdFlags& flags_;
  std::vector<YAML::Node> used_;
  std::vector<Unknown> unknown_;
};

}  // namespace

Result<void> read_etcd_yaml(const std::string& text, const std::string& path, EtcdFlags& flags) {
  // YAML allows a carriage return as a line end, but yaml-cpp does not know that.
  std::string lines = text;
  if (!text.contains('\n')) std::ranges::replace(lines, '\r', '\n');
  try {
    const YAML::Node keys = YAML::Load(lines);
    // With the defaults, the server would create a cluster.
    if (keys.IsNull()) return failure(path + ": the file has no keys");
    return YamlReader(path, flags).run(keys);
  } catch (const YAML::Exception& error) {
    const char* hint = lines.contains("\n\t") ? "; indent with spaces, not with tabs"
                       : lines.contains("\xC2\xA0")
                           ? "; replace the file's no-break spaces by plain ones"
                           : "";
    return failure(path + ": line " + std::to_string(error.mark.line + 1) +
                   ": invalid YAML: " + error.msg + hint);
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
