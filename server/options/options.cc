#include "server/options/options.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <optional>
#include <set>
#include <span>
#include <system_error>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "io/net/server_name.h"
#include "io/storage/lmdb.h"
#include "server/options/etcd_options.h"
#include "server/options/help.h"
#include "server/options/option_table.h"
#include "server/options/options_file.h"
#include "server/options/version.h"

namespace anchor::server {
namespace {

std::string environment_name(std::string_view name) {
  std::string result = "ANCHOR_";
  for (const char c : name) {
    result += c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  return result;
}

// Removes the variables by which Kubernetes describes services to containers. For a service with
// the name "anchor" these are ANCHOR_PORT=tcp://10.0.0.1:9001, ANCHOR_SERVICE_HOST and others.
Environment without_services(Environment environment) {
  std::erase_if(environment, [](const auto& variable) {
    const auto& [name, value] = variable;
    return name.contains("_SERVICE_HOST") || name.contains("_SERVICE_PORT") ||
           name.contains("_PORT_") || (name.ends_with("_PORT") && value.contains("://"));
  });
  return environment;
}

std::vector<std::string> unknown_variables(const Environment& environment) {
  // All but the first belong to anchorctl.
  std::set<std::string, std::less<>> known{
      "ANCHOR_CONFIG",     "ANCHOR_ENDPOINTS", "ANCHOR_LOCK_NAME",      "ANCHOR_LOCK_TOKEN",
      "ANCHOR_EVENT_TYPE", "ANCHOR_EVENT_KEY", "ANCHOR_EVENT_REVISION", "ANCHOR_TOKEN",
      "ANCHOR_USER",       "ANCHOR_PASSWORD"};
  for (const Option& option : option_table()) known.insert(environment_name(option.name));
  std::vector<std::string> unknown;
  for (const auto& [name, unused] : environment) {
    if (name.starts_with("ANCHOR_") && !known.contains(name)) unknown.push_back(name);
  }
  return unknown;
}

Exit usage_error(const std::string& message) {
  return {2, "anchor: " + message + "\nTry 'anchor --help'.\n"};
}

// Advertised addresses are stored with the cluster, and other machines connect to them.
Result<void> complete_addresses(Options& options) {
  const bool http_as_peers = options.http_listen.empty() || options.http_listen == options.listen;
  if (options.http_listen.empty()) options.http_listen = options.listen;
  if (options.http_advertise.empty() && !http_as_peers && !io::is_wildcard(options.http_listen)) {
    options.http_advertise = io::to_text({options.http_listen, options.http_port});
  }
  const bool known_elsewhere = !options.advertise.empty();
  if (!known_elsewhere) {
    if (io::is_wildcard(options.listen)) {
      return failure(
          "--listen is a wildcard: give --advertise HOST:PORT, the address to which other servers "
          "connect");
    }
    options.advertise = io::to_text({options.listen, options.port});
  }
  if (!options.http_advertise.empty()) return {};
  if (!http_as_peers && !known_elsewhere) {
    return failure(
        "--http-listen is a wildcard: give --http-advertise HOST:PORT, the address to which "
        "clients connect");
  }
  const auto advertised = io::parse_host_port(options.advertise);
  if (!advertised) return failure("--advertise: " + advertised.error().message);
  options.http_advertise = io::to_text({advertised->host, options.http_port});
  return {};
}

// Fills in the options that lists of URLs replace.
void complete_from_urls(Options& options) {
  const std::vector<io::Url>& peers = options.listen_peer_urls;
  if (!peers.empty()) {
    options.listen = peers.front().address.host;
    options.port = peers.front().address.port;
  }
  if (!options.listen_client_urls.empty()) {
    options.http_listen = options.listen_client_urls.front().address.host;
    options.http_port = options.listen_client_urls.front().address.port;
  }
  // These may have no port to advertise.
  if (options.port == 0 && options.advertise.empty())
    options.advertise = io::dialled_address_of(peers);
  if (!options.listen_client_urls.empty() && options.http_port == 0 &&
      options.http_advertise.empty())
    options.http_advertise = io::dialled_address_of(options.listen_client_urls);
  if (!options.advertise_peer_urls.empty())
    options.advertise = io::dialled_address_of(options.advertise_peer_urls);
  if (!options.advertise_client_urls.empty())
    options.http_advertise = io::dialled_address_of(options.advertise_client_urls);
}

Result<void> complete_founders(Options& options) {
  if (options.founders.empty()) return {};
  if (options.bootstrap_expect) {
    return failure("--founders replaces --bootstrap-expect: give only one of them");
  }
  if (options.peers.empty()) {
    return failure("--founders: it needs --peers, the addresses or the DNS name of the servers");
  }
  if (std::ranges::count(options.founders, options.id) > 0) {
    options.bootstrap_expect = options.founders.size();
  }
  return {};
}

Result<void> complete(Options& options) {
  complete_from_urls(options);
  if (options.id.empty()) {
    std::array<char, 256> name{};
    if (gethostname(name.data(), name.size() - 1) != 0)
      return failure("the host has no name: give --id");
    if (const auto sound = io::check_server_id(name.data()); !sound) {
      return failure("the host's name cannot be used as --id: " + sound.error().message);
    }
    options.id = name.data();
  }
  if (options.http_port == 0 && options.listen_client_urls.empty()) {
    if (options.port > 65535 - 1000)
      return failure("--http-port: the default, port + 1000, is above 65535: give a port");
    options.http_port = static_cast<std::uint16_t>(options.port + 1000);
  }
  if (options.http_port == options.port && options.listen_client_urls.empty())
    return failure("--http-port and --port are the same");
  if (options.etcd_port != 0 &&
      (options.etcd_port == options.port || options.etcd_port == options.http_port)) {
    return failure("--etcd-port must differ from --port and --http-port");
  }
  TRY(complete_addresses(options));
  TRY(complete_tls(options));
  if (options.dir.empty()) options.dir = "./data/" + options.id;
  if (options.heartbeat_interval * 3 >= options.election_timeout) {
    return failure("--heartbeat-interval: it must be below a third of --election-timeout");
  }
  if (options.bootstrap_expect && *options.bootstrap_expect > 1 && options.peers.empty()) {
    return failure(
        "--bootstrap-expect: it needs --peers, the servers with which to create the cluster");
  }
  return complete_founders(options);
}

// The parsed command line. `flags` holds the options by name.
struct CommandLine {
  std::map<std::string, std::string, std::less<>> flags{};
  std::optional<std::string> config_path{};
  bool print_config = false;
  bool tui = false;
};

// Returns the arguments in reverse order, as CLI11 takes them, with a value for each option.
std::vector<std::string> words_for_parser(const std::vector<std::string>& arguments) {
  std::vector<std::string> words;
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    std::string word = arguments[i];
    std::string name = word.substr(0, word.find('='));
    std::ranges::replace(name, '_', '-');
    if (name.starts_with("--") && find_option(name.substr(2)) != nullptr)
      word.replace(0, name.size(), name);
    words.push_back(word);
    if (!word.starts_with("--")) continue;
    const bool has_value = i + 1 < arguments.size() && !arguments[i + 1].starts_with('-');
    if (!has_value && is_switch(word.substr(2))) words.emplace_back("yes");
    // After "--name=", CLI11 would take the next word as the value.
    if (word.find('=') != word.size() - 1) continue;
    words.back().pop_back();
    words.emplace_back();
  }
  std::ranges::reverse(words);
  return words;
}

std::expected<CommandLine, Exit> read_command_line(const std::vector<std::string>& arguments) {
  CLI::App app("", "anchor");
  std::map<std::string, std::string, std::less<>> flags;
  for (const Option& option : option_table()) {
    const std::string name(option.name);
    app.add_option("--" + name, flags[name])->type_name(std::string(option.placeholder));
  }
  CommandLine line;
  std::string config_path;
  app.add_option("--config", config_path)->type_name("FILE");
  app.add_flag("--print-config", line.print_config);
  app.add_flag("--tui", line.tui);
  bool version = false;
  app.add_flag("--version", version);

  try {
    app.parse(words_for_parser(arguments));
  } catch (const CLI::CallForHelp&) {
    return std::unexpected(Exit{0, help_text(help_columns())});
  } catch (const CLI::ParseError& error) {
    return std::unexpected(usage_error(error.what()));
  }
  if (version) return std::unexpected(Exit{0, version_text()});
  for (auto& [name, text] : flags) {
    if (app.count("--" + name) > 0) line.flags[name] = std::move(text);
  }
  if (app.count("--config") > 0) line.config_path = config_path;
  return line;
}

// Returns the value of a flag or a variable without the white space and quotes around it, which env
// files and YAML lists leave there.
std::string plain_value(const Option& option, const std::string& text) {
  std::string plain(unquoted(text));
  // Earlier versions treated the quotes as part of the directory's name.
  std::error_code ignored;
  const bool directory = option.name == "dir" && plain != text && !plain.empty();
  return directory && std::filesystem::exists(text, ignored) ? text : plain;
}

// anchorctl reads ANCHOR_TLS_CA, ANCHOR_TLS_CERT and ANCHOR_TLS_KEY too. Removes those that are
// meant for it: they must not replace the files in a server's configuration, and a CA alone does
// not ask for TLS.
Environment without_client_tls(Environment environment, const CommandLine& line,
                               const GivenOptions& file) {
  for (const char* name : {"tls-ca", "tls-cert", "tls-key"}) {
    if (file.contains(name)) environment.erase(environment_name(name));
  }
  const bool has_certificate = line.flags.contains("tls-cert") || file.contains("tls-cert") ||
                               environment.contains("ANCHOR_TLS_CERT");
  if (!has_certificate) environment.erase("ANCHOR_TLS_CA");
  return environment;
}

// Returns all options, each with its value from the source that has precedence.
Result<std::vector<ChosenOption>> choose(const CommandLine& line, Environment environment) {
  std::optional<std::string> path = line.config_path;
  const auto variable = environment.find("ANCHOR_CONFIG");
  if (!path && variable != environment.end()) path = variable->second;
  if (path) path = std::string(unquoted(*path));
  GivenOptions file;
  if (path) {
    file = TRY(read_options_file(*path));
  }
  environment = without_client_tls(std::move(environment), line, file);
  std::vector<ChosenOption> chosen;
  for (const Option& option : option_table()) {
    const std::string in_environment = environment_name(option.name);
    if (const auto flag = line.flags.find(option.name); flag != line.flags.end()) {
      const std::string name = "--" + std::string(option.name);
      chosen.push_back({&option, plain_value(option, flag->second), name, "flag " + name});
    } else if (const auto set = environment.find(in_environment); set != environment.end()) {
      chosen.push_back({&option, plain_value(option, set->second), in_environment,
                        "environment " + in_environment});
    } else if (const auto key = file.find(option.name); key != file.end()) {
      const auto& [text, place] = key->second;
      chosen.push_back(
          {&option, text, *path + ": " + place + ": " + std::string(option.name), "file " + *path});
    } else {
      chosen.push_back({.option = &option});
    }
  }
  return chosen;
}

// Applies the chosen values, and derives the others.
Result<void> apply_all(const std::vector<ChosenOption>& chosen, Options& options) {
  for (const ChosenOption& given : chosen) {
    if (!given.text) continue;
    // An empty value most likely comes from a variable that is not set. If the default were used
    // instead, a server could found a cluster of its own.
    if (given.text->empty()) return failure(given.name + ": the value is empty");
    options.given.emplace(given.option->name, *given.text);
    const auto applied = given.option->apply(options, *given.text);
    if (!applied) return failure(given.name + ": " + applied.error().message);
  }
  return complete(options);
}

std::expected<Options, Exit> parse_as_etcd(std::span<const std::string> arguments,
                                           const Environment& environment,
                                           const StartCheck& check) {
  const auto fails = [](const Error& error) {
    return std::unexpected(Exit{2, "anchor: " + error.message + "\nTry 'anchor etcd --help'.\n"});
  };
  const auto given = read_etcd_flags(arguments, environment);
  if (!given) return fails(given.error());
  if (given->help) return std::unexpected(Exit{0, etcd_help()});
  if (given->version) {
    return std::unexpected(
        Exit{0, "etcd Version: " + std::string(kEtcdVersion) + "\n" + version_text()});
  }
  auto translated = translate_etcd_flags(*given);
  if (!translated) return fails(translated.error());
  Options options;
  options.notes = std::move(translated->notes);
  options.lowered_limits = std::move(translated->lowered_limits);
  options.void_guards = std::move(translated->void_guards);
  options.as_etcd = true;
  // This is how a Go program such as etcd is asked for core dumps.
  const auto traceback = environment.find("GOTRACEBACK");
  options.core_dumps = traceback != environment.end() && traceback->second == "crash";
  options.force_new_cluster = translated->force_new_cluster;
  options.skip_size_check = translated->skip_size_check;
  options.first_start_error = std::move(translated->first_start_error);
  if (const auto applied = apply_all(translated->chosen, options); !applied)
    return fails(applied.error());
  if (!given->print_config) return options;
  const std::optional<Exit> failed = check ? check(options) : std::nullopt;
  return std::unexpected(failed.value_or(Exit{0, options_text(translated->chosen, options)}));
}

}  // namespace

std::expected<Options, Exit> parse_options(const std::vector<std::string>& arguments,
                                           const Environment& all_variables,
                                           const StartCheck& check) {
  const Environment environment = without_services(all_variables);
  const std::span words(arguments);
  if (!words.empty() && std::filesystem::path(words[0]).filename() == "etcd")
    return parse_as_etcd(words.subspan(1), environment, check);
  if (words.size() > 1 && words[1] == "etcd")
    return parse_as_etcd(words.subspan(2), environment, check);
  const auto line = TRY(read_command_line(arguments));
  const auto chosen = choose(line, environment);
  if (!chosen) return std::unexpected(usage_error(chosen.error().message));

  Options options;
  options.tui = line.tui;
  options.unknown_variables = unknown_variables(environment);
  if (const auto applied = apply_all(*chosen, options); !applied) {
    return std::unexpected(usage_error(applied.error().message));
  }
  if (line.print_config) return std::unexpected(Exit{0, options_text(*chosen, options)});
  return options;
}

LogSizes log_sizes(std::uint64_t snapshot_bytes) {
  // Small snapshots must not make a leader refuse the usual number of entries in flight.
  constexpr std::uint64_t kLeastLogBytes = 256 << 20;
  // An entry takes up to three times its size on disk, since a large one fills whole pages.
  constexpr std::uint64_t kLargestLogBytes = io::kLmdbMapBytes / 4;
  const std::uint64_t bytes = std::min(snapshot_bytes, kLargestLogBytes / 8);
  return {.snapshot_bytes = bytes,
          .trailing_bytes = bytes / 8,
          .log_bytes = std::max(8 * bytes, kLeastLogBytes)};
}

}  // namespace anchor::server
