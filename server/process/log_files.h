#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "io/system/line_writer.h"
#include "server/options/options.h"

namespace anchor::server {

// Returns why one of the files for the log cannot be written. Creates nothing.
Result<void> check_log_files(const Options& options);

// Counts the requests to open the files again.
using Reopenings = std::atomic<std::uint64_t>;

// Opens one of them for appending, and creates its folders. The result rotates the file as the
// options say. If it cannot open the path again, it keeps the old file, and retries with each
// write.
Result<io::LineWriter::Target> open_log_file(const std::string& path, const Options& options,
                                             std::shared_ptr<const Reopenings> requested);

}  // namespace anchor::server
