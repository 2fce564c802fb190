#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/process/descriptor.h"
#include "core/base/result.h"
#include "core/base/time.h"

namespace anchor::cli {

struct ChildOptions {
  std::vector<std::string> command{};  // a program, searched in PATH, and its arguments
  // Added to the environment of this process, or replacing its variables. A variable whose value
  // contains a zero byte is left out.
  std::vector<std::pair<std::string, std::string>> variables{};
  // Variables of this process that the child does not inherit.
  std::vector<std::string> withheld{};
  // The child's standard input; nullopt to inherit that of this process.
  std::optional<std::string> input{};
  // Makes reads from standard input fail, so that the child does not mistake a missing input for an
  // empty one.
  bool no_input = false;
  // A descriptor for the child's standard output and standard error; nullopt to inherit both.
  std::optional<int> output{};
  // The child blocks and ignores the signals with which this program was started, as if it had been
  // started in its place. The kernel kills it when the calling thread ends.
  bool is_wrapped = false;
};

struct ChildEnd {
  int code = 0;  // the exit code; if a signal ended the child, 128 + its number, as in shells
  bool by_signal = false;
};

// A child process: a command given after "--", or a server.
class ChildProcess {
 public:
  static Result<ChildProcess> start(const ChildOptions& options);
  // Starts a child that the kernel kills when the calling thread ends. It gets no input, no
  // environment and no signals from the terminal, and writes to `output`. PATH is not searched.
  static Result<ChildProcess> start_bound(std::vector<std::string> command, int output);
  // Takes over a process that was forked by this one and has not been waited for.
  explicit ChildProcess(pid_t pid);

  pid_t id() const { return pid_; }
  // Readable when the child has ended.
  int descriptor() const { return process_.number(); }
  void signal(int number) const;
  // Waits until the child has ended.
  ChildEnd wait() const;

 private:
  pid_t pid_;
  Descriptor process_;
};

// Returns a descriptor for any existing process; an invalid one if the process does not exist. It
// refers to the same process even after the process ID was reused.
Descriptor open_process(pid_t pid);
void send_signal(const Descriptor& process, int number);

}  // namespace anchor::cli
