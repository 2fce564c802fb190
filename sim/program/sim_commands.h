#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "sim/actors/simulation.h"

namespace anchor::sim {

// The arguments of all commands, as the command line has them.
struct Arguments {
  std::string program = "anchor-sim";  // as the user has called it
  std::optional<std::uint64_t> seed;
  std::optional<std::size_t> nodes;
  std::string time;
  std::optional<std::uint64_t> events;
  std::string profile = "default";
  std::string file;    // a trace to read
  std::string output;  // a file to write; "-" is the standard output
  std::string until;
  bool verbose = false;
  std::string seeds;
  std::string budget;
  std::size_t jobs = 1;
  bool keep_going = false;
  bool ceilings = false;
  std::string format = "text";
};

// A command returns an error if it is used wrongly.
using Exit = Result<ExitCode>;

// On one run (run_commands.cc).
Exit run_command(const Arguments& arguments);
Exit replay_command(const Arguments& arguments);
Exit shrink_command(const Arguments& arguments);
Exit explain_command(const Arguments& arguments);
Exit report_command(const Arguments& arguments);
// Writes the lessons into the directory `output` (lessons_command.cc).
Exit lessons_command(const Arguments& arguments);
// On many seeds (swarm_command.cc).
Exit swarm_command(const Arguments& arguments);
// Writes its findings into the directory `output`.
Exit explore_command(const Arguments& arguments);

Result<Duration> parse_positive_duration(const std::string& option, std::string_view text);
// `usual_time` applies without --time.
Result<SimulationOptions> simulation_options(const Arguments& arguments, const char* usual_time);
// Writes the whole text or, if that fails, leaves an existing file as it is.
Result<void> write_output(const std::string& path, const std::string& text);

}  // namespace anchor::sim
