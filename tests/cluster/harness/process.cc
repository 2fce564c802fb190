#include "tests/cluster/harness/process.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <string_view>

#include "core/base/assert.h"
#include "tests/cluster/harness/test_clock.h"

extern char** environ;

namespace anchor::cluster {
namespace {

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Adds the inherited variables of other names, except those that anchor would read as options. Only
// ANCHOR_IO_THREADS stays, so that all tests can run with and without threads.
std::vector<std::string> with_inherited(std::vector<std::string> variables) {
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    const std::string_view name = text.substr(0, text.find('=') + 1);
    if (std::ranges::any_of(variables, [&](const auto& set) { return set.starts_with(name); }))
      continue;
    if (!text.starts_with("ANCHOR_") || text.starts_with("ANCHOR_IO_THREADS=")) {
      variables.emplace_back(text);
    }
  }
  return variables;
}

[[noreturn]] void become(char* const* arguments, char* const* environment, int output,
                         const Surroundings& surroundings) {
  // The process must also end if the test program is killed.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (surroundings.own_group) ::setpgid(0, 0);
  if (surroundings.descriptor_limit > 0) {
    const rlimit limit{.rlim_cur = surroundings.descriptor_limit,
                       .rlim_max = surroundings.descriptor_limit};
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
  if (surroundings.network_namespace >= 0 &&
      ::setns(surroundings.network_namespace, CLONE_NEWNET) != 0) {
    ::_exit(127);
  }
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::execve(surroundings.program.c_str(), arguments, environment);
  ::_exit(127);
}

}  // namespace

Process::Process(const std::vector<std::string>& arguments, const std::string& output_path,
                 const Surroundings& surroundings) {
  std::vector<std::string> argument_texts{"anchor"};
  argument_texts.insert(argument_texts.end(), arguments.begin(), arguments.end());
  std::vector<std::string> environment_texts = with_inherited(surroundings.environment);
  const auto argument_pointers = pointers_to(argument_texts);
  const auto environment_pointers = pointers_to(environment_texts);
  const int output =
      ::open(output_path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
  ANCHOR_ASSERT(output >= 0);
  pid_ = ::fork();
  if (pid_ == 0) {
    become(argument_pointers.data(), environment_pointers.data(), output, surroundings);
  }
  ANCHOR_ASSERT(pid_ > 0);
  test_clock::watch(pid_);
  ::close(output);
  // glibc's function of this name has no C linkage in C++ (2.36).
  descriptor_ = static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0));
  ANCHOR_ASSERT(descriptor_ >= 0);
}

Process::~Process() {
  if (!ended_) {
    signal(SIGKILL);
    wait();
  }
  ::close(descriptor_);
}

void Process::signal(int number) const {
  ANCHOR_ASSERT(!ended_);
  ::kill(pid_, number);
}

void Process::pause() {
  signal(SIGSTOP);
  siginfo_t what{};
  ::waitid(P_PID, static_cast<id_t>(pid_), &what, WSTOPPED | WEXITED | WNOWAIT);
}

void Process::limit_file_size(std::size_t bytes) const {
  const rlimit limit{.rlim_cur = bytes, .rlim_max = bytes};
  ANCHOR_ASSERT(::prlimit(pid_, RLIMIT_FSIZE, &limit, nullptr) == 0);
}

std::optional<Ended> Process::wait(Duration patience) {
  if (ended_) return ended_;
  pollfd readable{.fd = descriptor_, .events = POLLIN, .revents = 0};
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(patience).count();
  if (::poll(&readable, 1, static_cast<int>(ms)) != 1) return std::nullopt;
  test_clock::forget(pid_);
  int status = 0;
  ::waitpid(pid_, &status, 0);
  ended_ = WIFEXITED(status) ? Ended{.exit_code = WEXITSTATUS(status)}
                             : Ended{.signal = WTERMSIG(status)};
  return ended_;
}

}  // namespace anchor::cluster
