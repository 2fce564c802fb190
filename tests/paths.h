#pragma once

#include <string>
#include <string_view>

// Paths in the source and build directories. Only paths.cc is compiled with these directories, so
// all other files compile identically in every clone and can share a compiler cache.
namespace anchor {

// Returns the path of a file or directory. `name` is relative to the repository's root.
std::string source_path(const std::string& name);

// Returns the path of a built program or library, such as "anchor" or "anchorctl".
std::string program_path(const std::string& name);

// Returns all bytes of a file, or none if it cannot be read.
std::string file_text(const std::string& path);

// Creates a file, or overwrites it in place.
void overwrite_file(const std::string& path, std::string_view contents);

}  // namespace anchor
