#include "server/process/tui.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <deque>
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "io/net/host_port.h"
#include "io/system/controlling_terminal.h"
#include "io/system/find_program.h"
#include "server/process/exit_codes.h"

namespace anchor::server {
namespace {

constexpr const char* kClient = "anchorctl";

// Returns the address at which this machine reaches the server.
std::string endpoint_of(const Options& options) {
  // The certificate may lack the loopback address.
  if (options.tls.for_clients()) return "https://" + options.http_advertise;
  std::string host = options.http_listen;
  if (io::is_wildcard(host)) host = host.contains(':') ? "::1" : "127.0.0.1";
  return io::to_text({host, options.http_port});
}

// Returns the last few lines of a file.
std::string end_of(const std::string& path) {
  constexpr std::size_t kLines = 5;
  std::ifstream file(path);
  std::deque<std::string> lines;
  for (std::string line; std::getline(file, line);) {
    lines.push_back("  " + line + "\n");
    if (lines.size() > kLines) lines.pop_front();
  }
  std::string text;
  for (const std::string& line : lines) text += line;
  return text;
}

// Returns the exit code that a shell would report.
int exit_code_of(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

// The state of the terminal before the client used it.
class Terminal {
 public:
  Terminal() { known_ = ::tcgetattr(STDIN_FILENO, &before_) == 0; }
  // `drawn_on`: the client had no time to clean up.
  void restore(bool drawn_on) const {
    if (known_) ::tcsetattr(STDIN_FILENO, TCSANOW, &before_);
    // Leave the alternate screen, show the cursor, reset colours, release the mouse.
    if (drawn_on) std::cout << "\x1b[?1049l\x1b[?25h\x1b[0m\x1b[?1000l\r\n" << std::flush;
  }

 private:
  termios before_{};
  bool known_ = false;
};

class Watcher {
 public:
  explicit Watcher(const Options& options)
      : options_(options), log_path_(options.dir + "/anchor.log") {
    // take_signal() waits for these signals, and takes them one by one.
    ::sigemptyset(&signals_);
    for (const int signal : {SIGCHLD, SIGTERM, SIGHUP, SIGINT}) ::sigaddset(&signals_, signal);
    ::sigprocmask(SIG_BLOCK, &signals_, &signals_before_);
    // Ctrl-Z stops the client, which may have to clean up first. This process stops after it.
    ::signal(SIGTSTP, SIG_IGN);
  }

  int run(const std::string& client, const std::function<int(const RunHooks&)>& run_server) {
    std::array<int, 2> pipe{};
    ANCHOR_ASSERT(::pipe2(pipe.data(), O_CLOEXEC) == 0);
    server_ = ::fork();
    ANCHOR_ASSERT(server_ >= 0);
    if (server_ == 0) return be_server(pipe[1], run_server);
    ::close(pipe[1]);
    char stage = 0;
    // During the start, these two end this process, and so the server.
    sigset_t stops{};
    ::sigemptyset(&stops);
    for (const int signal : {SIGTERM, SIGINT}) ::sigaddset(&stops, signal);
    ::sigprocmask(SIG_UNBLOCK, &stops, nullptr);
    while (stage != kListening && ::read(pipe[0], &stage, 1) == 1) {
    }
    ::sigprocmask(SIG_BLOCK, &stops, nullptr);
    ::close(pipe[0]);
    if (stage == kListening) {
      std::cerr << "anchor: the log is in " << log_path_ << '\n';
      show(client);
    }
    while (server_ > 0 || client_ > 0) take_signal();
    // Before the server had its log, it printed its errors here.
    if (server_code_ != 0 && stage != 0) {
      std::cerr << "anchor: the server ended with exit code " << server_code_ << "; the end of "
                << log_path_ << ":\n"
                << end_of(log_path_);
    }
    return server_code_ != 0 || client_code_ == 0 ? server_code_ : kExitFailed;
  }

 private:
  // The stages of its start that the server reports.
  static constexpr char kHasLog = 'l';
  static constexpr char kListening = 'c';

  int be_server(int told, const std::function<int(const RunHooks&)>& run_server) {
    die_with_parent();
    // Keys such as Ctrl-Z in the terminal must not affect the server.
    ::setsid();
    const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
    ::dup2(nothing, STDIN_FILENO);
    ::dup2(nothing, STDOUT_FILENO);
    const auto tell = [told](char stage) { static_cast<void>(!::write(told, &stage, 1)); };
    const auto open_log = [this, tell] {
      const int log =
          ::open(log_path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR);
      if (log < 0) return;
      ::dup2(log, STDERR_FILENO);
      tell(kHasLog);
    };
    return run_server({.begun = open_log, .listening = [tell] { tell(kListening); }});
  }

  void show(const std::string& client) {
    std::vector<std::string> texts{client, "--endpoints", endpoint_of(options_), "top"};
    if (!options_.tls.ca.empty()) texts.insert(texts.end() - 1, {"--tls-ca", options_.tls.ca});
    std::vector<char*> arguments;
    for (std::string& text : texts) arguments.push_back(text.data());
    arguments.push_back(nullptr);
    client_ = ::fork();
    ANCHOR_ASSERT(client_ >= 0);
    if (client_ > 0) return;
    die_with_parent();
    ::execv(client.c_str(), arguments.data());
    ::_exit(127);
  }

  void die_with_parent() const {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() != watcher_) ::_exit(0);
    ::signal(SIGTSTP, SIG_DFL);
    ::sigprocmask(SIG_SETMASK, &signals_before_, nullptr);
  }

  void take_signal() {
    const int signal = ::sigwaitinfo(&signals_, nullptr);
    if (signal == SIGCHLD) return take_children();
    // SIGHUP ends the server only if the terminal has closed. Otherwise the server logs its effect.
    if (signal == SIGHUP && io::has_controlling_terminal() != false) {
      if (server_ > 0) ::kill(server_, SIGHUP);
      return;
    }
    // While the client runs, Ctrl-C is one of its keys.
    if (signal < 0 || (signal == SIGINT && client_ > 0)) return;
    if (client_ > 0) ::kill(client_, SIGTERM);
    stop_server();
  }

  // Stops the server. A second call stops it immediately.
  void stop_server() {
    stopping_ = true;
    if (server_ > 0) ::kill(server_, SIGTERM);
  }

  void take_children() {
    int status = 0;
    for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
      if (WIFSTOPPED(status)) {
        // Stop this process as well, so that the shell uses the terminal until both continue.
        if (child != client_) continue;
        ::raise(SIGSTOP);
        ::kill(client_, SIGCONT);
      } else if (child == client_) {
        client_ended(status);
      } else {
        server_ended(status);
      }
    }
  }

  void client_ended(int status) {
    client_ = 0;
    terminal_.restore(!WIFEXITED(status));
    if (server_ == 0) return;
    // A server must not stop because a credential was revoked.
    constexpr int kClientDenied = 8;
    if (exit_code_of(status) == kClientDenied && !stopping_) {
      std::cerr
          << "anchor: the screen needs a user with the 'monitor' permission, in ANCHOR_TOKEN or in "
             "anchorctl's configuration file. The server keeps running until Ctrl-C\n";
      return;
    }
    client_code_ = exit_code_of(status);
    if (client_code_ != 0) {
      std::cerr << "anchor: " << kClient << " top ended with exit code " << client_code_ << '\n';
    }
    std::cerr << "anchor: stopping; the log is in " << log_path_ << '\n';
    if (!stopping_) stop_server();
  }

  void server_ended(int status) {
    server_ = 0;
    server_code_ = exit_code_of(status);
    if (client_ > 0) ::kill(client_, SIGTERM);
  }

  const Options& options_;
  const std::string log_path_;
  const Terminal terminal_;
  const pid_t watcher_ = ::getpid();
  sigset_t signals_{};
  sigset_t signals_before_{};
  // Zero if the process does not run.
  pid_t server_ = 0;
  pid_t client_ = 0;
  bool stopping_ = false;
  int server_code_ = 0;
  int client_code_ = 0;
};

}  // namespace

int run_with_tui(const Options& options, const std::function<int(const RunHooks&)>& run_server) {
  if (::isatty(STDIN_FILENO) == 0 || ::isatty(STDOUT_FILENO) == 0) {
    std::cerr << "anchor: --tui needs a terminal\n";
    return kExitUsage;
  }
  const auto client = io::find_program(kClient);
  if (!client) {
    std::cerr << "anchor: --tui: cannot find " << kClient << ", neither beside this program nor on "
              << "the PATH\n";
    return kExitFailed;
  }
  return Watcher(options).run(*client, run_server);
}

}  // namespace anchor::server
