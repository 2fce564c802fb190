#pragma once

#include <curl/curl.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

// What the failures of S3 and of similar servers mean.
namespace anchor::cli::backup {

enum class S3Outcome : std::uint8_t {
  kDone,
  kMayPass,
  kForbidden,  // for lack of a right, or because of a lock
  kStaleCredentials,
  kAbsent,  // the object or upload
  kExists,  // and the request had If-None-Match
  kNotImplemented,
  kFailed,
};

struct S3Verdict {
  S3Outcome outcome = S3Outcome::kDone;
  std::string problem{};  // with advice; empty for kDone
};

// `bucket_region` is the header x-amz-bucket-region, or empty.
S3Verdict judge_s3_answer(std::string_view method, long status, std::string_view body,
                          std::string_view bucket_region);

// Describes a request that has got no complete answer. `detail` is libcurl's error buffer.
Error transport_error(CURLcode code, const char* detail);

}  // namespace anchor::cli::backup
