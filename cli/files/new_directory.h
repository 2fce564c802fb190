#pragma once

#include <expected>
#include <functional>
#include <string>

#include "cli/command/output.h"
#include "core/base/result.h"

namespace anchor::cli {

// Returns a failure unless `path` is an empty directory or does not exist.
std::expected<void, Failure> check_vacant(const std::string& path);

// Returns a failure if a signal has asked this process to end.
using CheckSignals = std::function<std::expected<void, Failure>()>;
using FillDirectory =
    std::function<std::expected<void, Failure>(const std::string& directory, const CheckSignals&)>;

// Has `fill` write a temporary directory, and then moves the result to `path` durably. After a
// failure or a signal, nothing is left. Refuses a path that is not vacant.
std::expected<void, Failure> create_directory_with(const std::string& path,
                                                   const FillDirectory& fill);

}  // namespace anchor::cli
