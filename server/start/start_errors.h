#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/start/start_plan.h"
#include "io/storage/data_directory.h"
#include "server/options/options.h"
#include "server/process/exit_codes.h"

// The exit codes and the advice for a start that fails.
namespace anchor::server {

// Returns the message of an error in the directory, with the next step if it has none.
std::string with_advice(const Error& error);

Exit refused_start(int code, const std::string& message);
Exit exit_for(const start::Refuse& refusal);
Exit exit_for(const io::DataDirectoryFailure& failure);

// Returns the text for the log: without the program's name and the end of the line.
std::string_view message_of(const Exit& exit);
[[noreturn]] void exit_with(Log& log, const Exit& exit);
// Ends the process if a write to the directory has failed.
void exit_unless_stored(Log& log, const Result<void>& stored);

}  // namespace anchor::server
