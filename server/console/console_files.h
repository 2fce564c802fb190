#pragma once

#include <span>
#include <string_view>

namespace anchor::server {

struct ConsoleFile {
  std::string_view name;
  std::string_view content_type;
  std::string_view content;
};

// Returns the web files of this folder, which its CMakeLists.txt embeds in the program.
std::span<const ConsoleFile> console_files();

}  // namespace anchor::server
