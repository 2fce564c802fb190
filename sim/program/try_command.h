#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/program/sim_commands.h"

namespace anchor::sim {

// The options of `try`, as the command line has them.
struct TryArguments {
  std::size_t nodes = 3;
  std::string rtt = "0.4ms";
  std::string jitter = "0s";
  std::string loss = "0%";
  std::string disk = "1ms";
  std::string election_timeout = "300ms";
  std::string heartbeat_interval = "50ms";
  // Each is SERVERS@TIME, perhaps with +DURATION.
  std::vector<std::string> kill;
  std::vector<std::string> power_off;
  std::vector<std::string> pause;
  std::vector<std::string> isolate;
  std::vector<std::string> lines;  // of a trace
  std::string time;
  std::uint64_t rate = 20;
  std::string seeds = "200";
  std::string trace;
  std::string format = "text";
};

Exit try_command(const TryArguments& arguments);

}  // namespace anchor::sim
