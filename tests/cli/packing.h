#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <string>

#include "io/storage/file.h"
#include "tests/io/temporary_directory.h"

namespace anchor::cli {

// Returns what a shell's command prints in a directory where the file "in" has these bytes.
inline std::string packed_by(const std::string& command, const std::string& bytes) {
  const io::TemporaryDirectory directory;
  std::ofstream(directory.path_of("in"), std::ios::binary) << bytes;
  const std::string line = "cd '" + directory.path_of("") + "' && (" + command + ") <in >out";
  EXPECT_EQ(std::system(line.c_str()), 0) << command;
  return std::string(io::read_file(directory.path_of("out"))->value().text());
}

}  // namespace anchor::cli
