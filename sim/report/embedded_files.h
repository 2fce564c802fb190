#pragma once

#include <span>
#include <string_view>

namespace anchor::sim {

struct EmbeddedFile {
  std::string_view name;
  std::string_view content;
};

// These return the files of sim/report/page/ and of sim/lessons/, in the order of their names. The
// build generates their definitions.
std::span<const EmbeddedFile> page_files();
std::span<const EmbeddedFile> lesson_files();

}  // namespace anchor::sim
