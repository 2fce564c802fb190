#pragma once

#include "core/base/result.h"
#include "core/kv/store/store.h"

// Reading a compressed value that does not expand ends the process. So whatever comes from a file
// is checked first. These functions expand each compressed value, which also checks its dictionary.
namespace anchor::io {

// Checks the current values, and those in the history.
Result<void> check_values(const kv::Store& store);
// Checks the values of a command that is about to be applied to the store.
Result<void> check_values(const kv::CommandBody& command, const kv::Store& store);

}  // namespace anchor::io
