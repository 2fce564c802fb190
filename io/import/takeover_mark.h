#pragma once

#include <filesystem>
#include <optional>

#include "core/base/result.h"
#include "core/codec/standing_codec.h"
#include "io/storage/start_guards.h"

// The mark is a file in the folder of etcd's log. etcd takes it for the log's last file, and fails
// on it. Each function takes the folder "member".
namespace anchor::io {

bool has_takeover_mark(const std::filesystem::path& folder);
// Returns nullopt if there is none.
Result<std::optional<TakeoverMark>> read_takeover_mark(const std::filesystem::path& folder);
// Writes the mark durably; nullopt removes it.
Result<void> write_takeover_mark(const std::filesystem::path& folder,
                                 const std::optional<TakeoverMark>& mark);
// Creates the folder, with a mark and an empty database. Without the folder, an etcd
// would create an empty cluster, and some deployers would add the member again.
Result<void> create_marked_folder(const std::filesystem::path& folder);

}  // namespace anchor::io
