#include "cli/process/child_process.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <string_view>

#include "cli/process/signal_queue.h"
#include "core/base/assert.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

std::vector<std::string> environment_of(const ChildOptions& options) {
  const auto& variables = options.variables;
  std::vector<std::string> texts;
  for (const auto& [name, value] : variables) {
    if (!value.contains('\0')) texts.push_back(name + "=" + value);
  }
  for (char** line = environ; *line != nullptr; ++line) {
    const std::string_view text(*line);
    const std::string_view name = text.substr(0, text.find('='));
    const auto replaced = [&](const auto& variable) { return variable.first == name; };
    if (std::ranges::none_of(variables, replaced) &&
        std::ranges::count(options.withheld, name) == 0)
      texts.emplace_back(text);
  }
  return texts;
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Returns a file in memory with the input. Unlike a pipe, it does not block or fail if the child
// does not read all of it.
Result<Descriptor> input_file(const std::string& bytes) {
  Descriptor file(::memfd_create("anchorctl", MFD_CLOEXEC));
  if (file.number() < 0) return std::unexpected(io::system_error("memory", errno));
  std::size_t written = 0;
  while (written < bytes.size()) {
    const ssize_t count = ::write(file.number(), bytes.data() + written, bytes.size() - written);
    if (count < 0) return std::unexpected(io::system_error("memory", errno));
    written += static_cast<std::size_t>(count);
  }
  ::lseek(file.number(), 0, SEEK_SET);
  return file;
}

// Sets the streams and the signals of a new child. `input` is negative to keep standard input.
void prepare_child(const ChildOptions& options, int input, pid_t parent) {
  if (options.no_input) input = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  if (input >= 0) ::dup2(input, STDIN_FILENO);
  if (options.output) {
    ::dup2(*options.output, STDOUT_FILENO);
    ::dup2(*options.output, STDERR_FILENO);
  }
  if (options.is_wrapped) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);
    restore_signals_of_start();
  } else {
    const sigset_t none = signal_set({});
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
  }
}

}  // namespace

// Does not use posix_spawn(), which can neither make a child ignore a signal nor end it with its
// parent. _Fork() suffices, because the child only makes system calls.
Result<ChildProcess> ChildProcess::start(const ChildOptions& options) {
  ANCHOR_ASSERT(!options.command.empty());
  std::vector<std::string> command = options.command;
  std::vector<std::string> variables = environment_of(options);
  const std::vector<char*> words = pointers_to(command);
  const std::vector<char*> environment = pointers_to(variables);
  const auto failed = [&](int error) {
    return std::unexpected(io::system_error("cannot run '" + command[0] + "'", error));
  };
  const auto input = TRY(options.input ? input_file(*options.input) : Descriptor(-1));
  // The child writes to this pipe why it cannot run the program.
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return failed(errno);
  const Descriptor errors(pipe[0]);
  const pid_t parent = ::getpid();
  const pid_t pid = ::_Fork();
  if (pid == 0) {
    prepare_child(options, input.number(), parent);
    ::execvpe(words.front(), words.data(), environment.data());
    const int error = errno;
    static_cast<void>(!::write(pipe[1], &error, sizeof(error)));
    ::_exit(127);
  }
  int error = pid < 0 ? errno : 0;
  ::close(pipe[1]);
  if (pid < 0) return failed(error);
  ChildProcess child(pid);
  while (::read(errors.number(), &error, sizeof(error)) < 0) ANCHOR_ASSERT(errno == EINTR);
  if (error == 0) return child;
  child.wait();
  return failed(error);
}

Result<ChildProcess> ChildProcess::start_bound(std::vector<std::string> command, int output) {
  ANCHOR_ASSERT(!command.empty());
  const std::vector<char*> words = pointers_to(command);
  const std::string failed = "cannot run '" + command[0] + "'\n";
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return std::unexpected(io::system_error("cannot start a process", errno));
  if (pid > 0) return ChildProcess(pid);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::setsid();
  ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  const auto* const no_environment = &words.back();
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && ::getppid() == parent)
    ::execve(words.front(), words.data(), no_environment);
  static_cast<void>(!::write(STDERR_FILENO, failed.data(), failed.size()));
  ::_exit(127);
}

// Uses syscall(), because glibc 2.36 declares these functions without C linkage in C++.
Descriptor open_process(pid_t pid) {
  return Descriptor(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
}
void send_signal(const Descriptor& process, int number) {
  ::syscall(SYS_pidfd_send_signal, process.number(), number, nullptr, 0);
}

ChildProcess::ChildProcess(pid_t pid) : pid_(pid), process_(open_process(pid)) {}

void ChildProcess::signal(int number) const {
  send_signal(process_, number);
}

ChildEnd ChildProcess::wait() const {
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0) ANCHOR_ASSERT(errno == EINTR);
  if (WIFEXITED(status)) return {.code = WEXITSTATUS(status)};
  return {.code = 128 + WTERMSIG(status), .by_signal = true};
}

}  // namespace anchor::cli
