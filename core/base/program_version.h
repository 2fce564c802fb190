// The identity of this build. CMake generates the definitions (core/base/version.cmake).
#pragma once

#include <string_view>

namespace anchor {

// Returns the version, such as "1.2.3".
std::string_view program_version();
// Returns the first 12 digits of the commit that was built, followed by "-dirty" if files differed
// from it. Empty if the sources have no record of their commit.
std::string_view program_commit();

}  // namespace anchor
