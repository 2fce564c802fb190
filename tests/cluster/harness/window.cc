#include "tests/cluster/harness/window.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>

#include "core/base/assert.h"

namespace anchor::cluster {
namespace {

// Runs a program and returns its output.
std::string output_of(std::vector<std::string> words) {
  std::array<int, 2> pipe{};
  ANCHOR_ASSERT(::pipe2(pipe.data(), O_CLOEXEC) == 0);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, pipe[1], STDOUT_FILENO);
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, pointers[0], &files, nullptr, pointers.data(), environ);
  ANCHOR_ASSERT(error == 0, "cannot run tmux");
  posix_spawn_file_actions_destroy(&files);
  ::close(pipe[1]);
  std::string text;
  std::array<char, 4096> bytes{};
  for (ssize_t size = 0; (size = ::read(pipe[0], bytes.data(), bytes.size())) > 0;) {
    text.append(bytes.data(), static_cast<std::size_t>(size));
  }
  ::close(pipe[0]);
  int status = 0;
  ::waitpid(pid, &status, 0);
  return text;
}

}  // namespace

Window::Window(const std::string& command) {
  // Ignore the configuration that the user has for tmux and for the shell.
  tmux({"-f", "/dev/null", "new-session", "-d", "-x", "100", "-y", "30", "-c", directory_.path(),
        "-e", "LANG=C.UTF-8", "-e", "LC_ALL=C.UTF-8", "-e", "SHELL=/bin/sh", command});
}

Window::~Window() {
  tmux({"kill-server"});
}

void Window::press(const std::string& key) const {
  tmux({"send-keys", key});
}

void Window::type(const std::string& text) const {
  tmux({"send-keys", "-l", "--", text});
}

void Window::resize(int columns, int rows) const {
  tmux({"resize-window", "-x", std::to_string(columns), "-y", std::to_string(rows)});
}

std::string Window::text() const {
  return tmux({"capture-pane", "-p"});
}

bool Window::shows(const std::string& words) const {
  return eventually([&] { return text().contains(words); });
}

bool Window::on_alternate_screen() const {
  return tmux({"display-message", "-p", "#{alternate_on}"}) == "1\n";
}

std::string Window::tmux(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), {"tmux", "-S", directory_.path_of("tmux")});
  return output_of(std::move(arguments));
}

}  // namespace anchor::cluster
