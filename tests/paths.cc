#include "tests/paths.h"

#include <fstream>
#include <sstream>

namespace anchor {

std::string source_path(const std::string& name) {
  return ANCHOR_SOURCES "/" + name;
}

std::string program_path(const std::string& name) {
  return ANCHOR_PROGRAMS "/" + name;
}

std::string file_text(const std::string& path) {
  return (std::ostringstream() << std::ifstream(path).rdbuf()).str();
}

void overwrite_file(const std::string& path, std::string_view contents) {
  std::ofstream(path) << contents;
}

}  // namespace anchor
