#pragma once

#include <string>

#include "core/base/result.h"
#include "server/options/options.h"
#include "server/process/line_writer.h"

namespace anchor::server {

// Returns why one of the files for the log cannot be written. Creates nothing.
Result<void> check_log_files(const Options& options);

// Opens one of them for appending, and creates its folders. The result rotates the file as the
// options say.
Result<LineWriter::Target> open_log_file(const std::string& path, const Options& options);

}  // namespace anchor::server
