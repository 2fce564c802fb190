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
  std::string bandwidth = "10Gbit";
  std::string queue = "100ms";
  std::vector<std::string> links;       // each is SERVERS:SERVERS=RTT, perhaps with /BANDWIDTH
  std::vector<std::string> priorities;  // each is SERVER=N
  std::string disk = "1ms";
  std::string disk_rate = "500MiB";
  std::string election_timeout = "300ms";
  std::string heartbeat_interval = "50ms";
  // Each is SERVERS@TIME, perhaps with +DURATION.
  std::vector<std::string> kill;
  std::vector<std::string> power_off;
  std::vector<std::string> pause;
  std::vector<std::string> starve;
  std::vector<std::string> isolate;
  std::vector<std::string> lines;  // of a trace
  std::string time;
  std::string rate = "20";
  std::string value_size = "8";
  std::string data = "0";
  std::string seeds = "200";
  std::string trace;
  std::string format = "text";
};

Exit try_command(const TryArguments& arguments);

}  // namespace anchor::sim
