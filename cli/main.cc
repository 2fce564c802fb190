#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string_view>

#include "cli/command/input.h"
#include "cli/command/output.h"
#include "cli/verbs/command_line.h"
#include "io/storage/file.h"
#include "io/system/core_dumps.h"
#include "io/system/crash_message.h"

namespace {

using anchor::cli::ExitCode;

// Exits immediately, without waiting for a request in progress.
void exit_interrupted(int) {
  std::_Exit(static_cast<int>(ExitCode::kInterrupted));
}

anchor::cli::Environment environment() {
  anchor::cli::Environment variables;
  for (char** line = environ; *line != nullptr; ++line) {
    const std::string_view text(*line);
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

bool cannot_be_read(int descriptor) {
  return (fcntl(descriptor, F_GETFL) & O_ACCMODE) == O_WRONLY;
}

std::size_t columns_of(int descriptor) {
  winsize size{};
  return ioctl(descriptor, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

bool wants_color(const anchor::cli::Environment& variables) {
  const auto no_color = variables.find("NO_COLOR");
  if (no_color != variables.end() && !no_color->second.empty()) return false;
  const auto term = variables.find("TERM");
  return term != variables.end() && term->second != "dumb";
}

}  // namespace

int main(int argument_count, char** arguments) {
  const std::vector<std::string> words(arguments + 1, arguments + argument_count);
  anchor::cli::hide_tokens({arguments + 1, arguments + argument_count});
  anchor::io::occupy_standard_streams();
  anchor::io::report_crashing_entries("anchorctl");
  // Shells have background jobs of scripts ignore SIGINT; it then stays ignored.
  if (std::signal(SIGINT, SIG_IGN) != SIG_IGN) std::signal(SIGINT, exit_interrupted);
  // The first process of a container gets no signal that it does not handle.
  if (::getpid() == 1) std::signal(SIGTERM, [](int number) { std::_Exit(128 + number); });
  // If the parent process ignored SIGCHLD, this one could not get the exit codes of its children.
  std::signal(SIGCHLD, SIG_DFL);
  std::ios::sync_with_stdio(false);
  const anchor::cli::Environment variables = environment();
  const auto dumps = variables.find("ANCHOR_CORE_DUMPS");
  if (dumps == variables.end() || dumps->second != "yes") anchor::io::forbid_own_core_dump();
  anchor::cli::Console console{.in = std::cin,
                               .out = std::cout,
                               .error = std::cerr,
                               .in_is_terminal = isatty(STDIN_FILENO) != 0,
                               .in_is_closed = cannot_be_read(STDIN_FILENO),
                               .in_is_null = anchor::cli::is_null_device(STDIN_FILENO),
                               .out_is_terminal = isatty(STDOUT_FILENO) != 0,
                               .error_is_terminal = isatty(STDERR_FILENO) != 0,
                               .columns = columns_of(STDOUT_FILENO),
                               .color = wants_color(variables)};
  // The commands that `top` runs have no input, and must not use its terminal.
  if (!console.in_is_closed) console.read_secret = anchor::cli::read_secret_at_terminal;
  const ExitCode code = anchor::cli::run(words, variables, console);
  std::cout.flush();
  if (!std::cout && code == ExitCode::kOk) {
    return static_cast<int>(anchor::cli::report(anchor::cli::output_failed(), console, false));
  }
  return static_cast<int>(code);
}
