#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <istream>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "cli/http/security.h"
#include "core/base/time.h"

namespace anchor::cli {

enum class OutputFormat : std::uint8_t { kTable, kJson, kRaw };

using Environment = std::map<std::string, std::string, std::less<>>;

class OwnCluster;

// The options that all verbs share.
struct GlobalOptions {
  std::vector<std::string> endpoints{};  // host:port, at least one
  bool default_endpoints = false;        // no flag, variable or file names endpoints
  Security security{};
  std::shared_ptr<OwnCluster> cluster{};  // for all clients of the command
  OutputFormat format = OutputFormat::kTable;
  Duration timeout = 5s;
  bool default_timeout = false;  // --timeout was not given
  bool no_color = false;
  bool quiet = false;
  bool debug = false;

  // The sources of `endpoints` and `security`, besides the file (cli/command/connection_options.h).
  std::map<std::string, std::string, std::less<>> connection_flags{};
  Environment environment{};
  // The path of the configuration file if other users have access to it; otherwise empty.
  std::string exposed_config{};
};

// The streams that a command reads and writes: the program's standard streams, or those of a test.
struct Console {
  std::istream& in;
  std::ostream& out;    // data only
  std::ostream& error;  // errors, notes and progress
  bool in_is_terminal = false;
  // Standard input cannot be read, so questions cannot be answered.
  bool in_is_closed = false;
  bool in_is_null = false;  // /dev/null, which would read as an empty input
  bool out_is_terminal = false;
  bool error_is_terminal = false;
  std::size_t columns = 0;  // width of the terminal on standard output; 0 if it is not a terminal
  // Whether the environment permits colours on a terminal (NO_COLOR, TERM).
  bool color = false;
  // Shows a prompt and reads a line without echo. Without a terminal, it is empty or returns
  // nullopt.
  std::function<std::optional<std::string>(const std::string&)> read_secret{};
};

class Client;

// What every verb needs.
struct Context {
  const GlobalOptions& options;
  Console& console;
  Client& client;  // for requests to the cluster
};

}  // namespace anchor::cli
