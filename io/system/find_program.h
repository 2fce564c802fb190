#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace anchor::io {

// Returns the path of the program `name`, from the directory of the running program or else from
// the PATH; nullopt if it is in neither.
std::optional<std::string> find_program(std::string_view name);

}  // namespace anchor::io
