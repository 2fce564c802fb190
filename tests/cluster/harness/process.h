#pragma once

#include <sys/types.h>

#include <cstdlib>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "tests/cluster/harness/eventually.h"
#include "tests/paths.h"

namespace anchor::cluster {

// How a process ended.
struct Ended {
  int exit_code = -1;  // -1: ended by a signal
  int signal = 0;

  friend bool operator==(const Ended&, const Ended&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Ended& ended) {
    if (ended.exit_code < 0) return out << "ended by signal " << ended.signal;
    return out << "ended with exit code " << ended.exit_code;
  }
};

// The program to run, and its environment: by default that of the test program.
struct Surroundings {
  std::string program = program_path("anchor");
  std::size_t descriptor_limit = 0;        // of open files; zero: inherited
  int network_namespace = -1;              // for setns(2); -1: inherited
  std::vector<std::string> environment{};  // "NAME=value"; they replace inherited ones
  // Starts a process group, as a shell does. The kernel discards SIGTSTP in an orphaned group,
  // which that of the test may be.
  bool own_group = false;
};

// Returns the environment with which a program loads these libraries of the build directory first.
inline std::vector<std::string> preloading(const std::vector<std::string>& libraries,
                                           std::vector<std::string> variables = {}) {
  std::string paths;
  for (const std::string& name : libraries)
    paths += (paths.empty() ? "" : ":") + program_path(name);
  variables.push_back("LD_PRELOAD=" + paths);
  // Without this option, g++'s AddressSanitizer refuses to start behind a preloaded library.
  const char* const inherited = std::getenv("ASAN_OPTIONS");
  variables.push_back(std::string("ASAN_OPTIONS=verify_asan_link_order=0:") +
                      (inherited == nullptr ? "" : inherited));
  return variables;
}

// Runs `anchor` or another program with these arguments, and appends its output to a file. The
// process ends with this object, and also with the test program.
class Process {
 public:
  Process(const std::vector<std::string>& arguments, const std::string& output_path,
          const Surroundings& surroundings = {});
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  pid_t pid() const { return pid_; }
  int descriptor() const { return descriptor_; }
  // Requires: wait() has not returned a result yet.
  void signal(int number) const;
  // Sends SIGSTOP. Returns when the process is stopped or has ended.
  void pause();
  // Limits the size of files from now on: writes beyond `bytes` fail with EFBIG.
  void limit_file_size(std::size_t bytes) const;
  // Returns how the process ended; nullopt if it still runs after `patience`.
  std::optional<Ended> wait(Duration patience = kPatience);

 private:
  pid_t pid_ = -1;
  int descriptor_ = -1;  // readable when the process has ended
  std::optional<Ended> ended_;
};

}  // namespace anchor::cluster
