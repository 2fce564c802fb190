#pragma once

#include <cstddef>
#include <memory>

#include "cli/object_store/object_store.h"
#include "cli/object_store/s3_settings.h"

namespace anchor::cli::backup {

// Larger objects are uploaded in parts of this size. S3 allows 10,000 parts.
inline constexpr std::size_t kS3PartBytes = 16 << 20;

// Returns a store in a bucket. Fails if no source of credentials is configured.
Result<std::unique_ptr<ObjectStore>> s3_store(S3Settings settings, Duration patience);

}  // namespace anchor::cli::backup
