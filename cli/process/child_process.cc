#include "cli/process/child_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string_view>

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

}  // namespace

Result<ChildProcess> ChildProcess::start(const ChildOptions& options) {
  ANCHOR_ASSERT(!options.command.empty());
  std::vector<std::string> words = options.command;
  std::vector<std::string> environment = environment_of(options);
  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&files);
  posix_spawnattr_init(&attributes);
  std::optional<Descriptor> input;
  if (options.input) {
    auto file = input_file(*options.input);
    if (!file) return std::unexpected(file.error());
    input.emplace(*std::move(file));
    posix_spawn_file_actions_adddup2(&files, input->number(), STDIN_FILENO);
  }
  if (options.no_input) {
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_WRONLY, 0);
  }
  if (options.output) {
    posix_spawn_file_actions_adddup2(&files, *options.output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, *options.output, STDERR_FILENO);
  }
  // Signals that this process has blocked must not be blocked in the child.
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t pid = 0;
  const int error = posix_spawnp(&pid, words[0].c_str(), &files, &attributes,
                                 pointers_to(words).data(), pointers_to(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return std::unexpected(io::system_error("cannot run '" + words[0] + "'", error));
  return ChildProcess(pid);
}

// Uses fork(), because posix_spawn() cannot ask for a signal at the parent's end.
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
