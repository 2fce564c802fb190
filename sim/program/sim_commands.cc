#include "sim/program/sim_commands.h"

#include <unistd.h>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "core/base/text.h"

namespace anchor::sim {

Result<Duration> parse_positive_duration(const std::string& option, std::string_view text) {
  const auto parsed = parse_duration(text);
  if (!parsed) return failure(option + ": " + parsed.error().message);
  if (*parsed == 0s) return failure(option + ": must be greater than zero");
  return *parsed;
}

Result<SimulationOptions> simulation_options(const Arguments& arguments, const char* usual_time) {
  const Profile* profile = find_profile(arguments.profile);
  if (profile == nullptr)
    return failure("unknown profile '" + arguments.profile +
                   "'; 'anchor-sim profiles' lists the profiles");
  const auto time =
      TRY(parse_positive_duration("--time", arguments.time.empty() ? usual_time : arguments.time));
  return SimulationOptions{arguments.seed.value_or(0), arguments.nodes, time, profile,
                           arguments.events};
}

Result<void> write_output(const std::string& path, const std::string& text) {
  namespace fs = std::filesystem;
  if (path == "-")
    return std::cout << text << std::flush ? Result<void>()
                                           : failure("cannot write to the standard output");
  std::error_code error;
  // A pipe, a device or a link must not be replaced.
  const fs::file_status status = fs::symlink_status(path, error);
  const std::string first = fs::exists(status) && !fs::is_regular_file(status)
                                ? path
                                : path + ".part-" + std::to_string(::getpid());
  std::ofstream file(first, std::ios::binary);
  file << text;
  file.close();
  error = file ? std::error_code() : std::error_code(errno, std::system_category());
  if (file && first != path) fs::rename(first, path, error);
  if (!error) return {};
  if (first != path) ::unlink(first.c_str());
  return failure("cannot write " + path + ": " + error.message());
}

}  // namespace anchor::sim
