#pragma once

#include <string>
#include <vector>

#include "tests/cluster/harness/eventually.h"
#include "tests/io/temporary_directory.h"

namespace anchor::cluster {

// Runs a program in a terminal (tmux), sends keys to it and reads its screen.
class Window {
 public:
  // A shell runs the command in a temporary directory; path_of() names the files there.
  explicit Window(const std::string& command);
  ~Window();
  Window(const Window&) = delete;
  Window& operator=(const Window&) = delete;

  std::string path_of(const std::string& name) const { return directory_.path_of(name); }

  // Presses a key, named as in tmux: "j", "Enter", "C-z".
  void press(const std::string& key) const;
  void type(const std::string& text) const;
  void resize(int columns, int rows) const;

  // Returns the lines on the screen.
  std::string text() const;
  // Waits until the screen contains `words`. Returns false if that takes too long.
  bool shows(const std::string& words) const;
  // Returns whether the terminal shows its alternate screen, which full-screen programs use.
  bool on_alternate_screen() const;

 private:
  std::string tmux(std::vector<std::string> arguments) const;

  io::TemporaryDirectory directory_;
};

}  // namespace anchor::cluster
