#include "cli/command/input.h"

#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <istream>
#include <string_view>

#include "cli/process/signal_queue.h"
#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

constexpr std::size_t kMostBytes = 16 << 20;

std::expected<std::string, Failure> read_all(std::istream& stream) {
  std::string bytes;
  std::array<char, 64 << 10> chunk{};
  do {
    stream.read(chunk.data(), chunk.size());
    bytes.append(chunk.data(), static_cast<std::size_t>(stream.gcount()));
    if (bytes.size() > kMostBytes) {
      return std::unexpected(Failure{ExitCode::kFailed, "the input is too large",
                                     "a value has at most 1 MiB, a transaction 2 MiB"});
    }
  } while (stream);
  return bytes;
}

// Returns nullopt if a signal arrives first.
std::optional<std::string> read_typed_line(int terminal, const SignalQueue& signals) {
  std::array<pollfd, 2> events{{{.fd = signals.descriptor(), .events = POLLIN, .revents = 0},
                                {.fd = terminal, .events = POLLIN, .revents = 0}}};
  std::string line;
  while (true) {
    while (::poll(events.data(), events.size(), -1) < 0) ANCHOR_ASSERT(errno == EINTR);
    if (events[0].revents != 0) return std::nullopt;
    char next = 0;
    if (::read(terminal, &next, 1) != 1 || next == '\n') return line;
    line += next;
  }
}

}  // namespace

std::expected<std::string, Failure> read_input(const std::string& path, Console& console) {
  if (path == "-") {
    auto bytes = read_all(console.in);
    if (console.in.bad()) return std::unexpected(unreadable("standard input", errno));
    return bytes;
  }
  if (path.empty()) {
    return std::unexpected(
        Failure{ExitCode::kLocalFile, "the name of the file is empty", "is a variable not set?"});
  }
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::unexpected(unreadable(path, errno));
  auto bytes = read_all(file);
  // A directory can be opened, but reading it fails.
  if (file.bad()) return std::unexpected(unreadable(path, errno));
  return bytes;
}

bool is_null_device(int descriptor) {
  struct stat opened{};
  return ::fstat(descriptor, &opened) == 0 && S_ISCHR(opened.st_mode) &&
         opened.st_rdev == makedev(1, 3);
}

Failure unreadable(const std::string& name, int error_number) {
  return {ExitCode::kLocalFile, io::system_error("cannot read " + name, error_number).message};
}

bool asks_first(const Console& console) {
  return console.in_is_terminal || console.in_is_closed;
}

bool confirmed(const std::string& question, Console& console) {
  if (console.in_is_closed) return false;
  console.error << question << " [y/N] " << std::flush;
  std::string answer;
  std::getline(console.in, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

void hide_tokens(std::span<char*> arguments) {
  constexpr std::string_view kWithValue = "--token=";
  bool follows_flag = false;
  for (char* const argument : arguments) {
    const std::string_view word(argument);
    std::size_t shown = word.starts_with(kWithValue) ? kWithValue.size() : word.size();
    if (follows_flag) shown = 0;
    follows_flag = word == "--token";
    std::fill(argument + shown, argument + word.size(), '*');
  }
}

std::optional<std::string> read_secret_at_terminal(const std::string& prompt) {
  const auto file = io::File::open("/dev/tty", O_RDWR | O_NOCTTY);
  termios before{};
  // In a background job, tcdrain() waits for the foreground, where the settings are not the
  // shell's.
  if (!file || ::tcdrain(file->descriptor()) != 0) return std::nullopt;
  const int terminal = file->descriptor();
  if (::tcgetattr(terminal, &before) != 0) return std::nullopt;
  const SignalQueue signals;
  termios silent = before;
  silent.c_lflag &= ~static_cast<tcflag_t>(ECHO | ECHONL);
  silent.c_cc[VSUSP] = _POSIX_VDISABLE;  // after Ctrl-Z, the shell would switch the echo on
  if (::tcsetattr(terminal, TCSAFLUSH, &silent) != 0) return std::nullopt;
  ::dprintf(terminal, "%s: ", prompt.c_str());
  auto line = read_typed_line(terminal, signals);
  ::tcsetattr(terminal, TCSAFLUSH, &before);
  ::dprintf(terminal, "\n");
  if (!line) std::_Exit(static_cast<int>(ExitCode::kInterrupted));
  return line;
}

std::expected<std::string, Failure> ask_password(const std::string& prompt, const Console& console,
                                                 const char* alternative) {
  auto password = console.read_secret ? console.read_secret(prompt) : std::nullopt;
  if (!password) {
    return std::unexpected(
        Failure{ExitCode::kUsage, "cannot ask for the password without a terminal", alternative});
  }
  if (password->empty()) return std::unexpected(Failure{ExitCode::kUsage, "the password is empty"});
  return *std::move(password);
}

std::expected<std::string, Failure> read_password_file(const std::string& path, Console& console) {
  const auto text = TRY(read_input(path, console));
  const auto invalid = [&](const char* cause) {
    return std::unexpected(Failure{ExitCode::kLocalFile,
                                   (path == "-" ? "standard input" : path) + " " + cause,
                                   "expected only the password, as one line in UTF-8"});
  };
  constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
  std::string_view line = text;
  if (line.contains('\0') || !valid_utf8(line)) return invalid("is not in UTF-8");
  if (line.starts_with(kUtf8Mark)) line.remove_prefix(kUtf8Mark.size());
  const std::size_t end = std::min(line.find_first_of("\r\n"), line.size());
  if (!trimmed(line.substr(end)).empty()) return invalid("has more than one line");
  line = line.substr(0, end);
  if (line.empty()) return invalid("is empty");
  // Such characters are invisible, so it is unclear whether they belong to the password.
  if (trimmed(line) != line) return invalid("has white space before or after the password");
  if (has_control_character(line)) return invalid("has a control character");
  return std::string(line);
}

}  // namespace anchor::cli
