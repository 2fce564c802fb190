#pragma once

#include <string>
#include <string_view>

#include "cli/command/context.h"
#include "core/base/result.h"

namespace anchor::cli::backup {

struct S3Settings {
  std::string bucket{};
  std::string prefix{};      // empty, or ends with '/'
  std::string bucket_url{};  // the name of an object follows it after a '/'
  std::string region{};
  std::string ca_file{};  // empty: the system's CAs
  bool asks_for_instance_role = false;
  bool uses_fips = false;  // applies only where no endpoint is configured
  // Server-side encryption of new objects; empty: the bucket's default.
  std::string encryption{};
  std::string kms_key_id{};
  Environment environment{};

  // Returns the host of `bucket_url`, with its port if it has one.
  std::string server() const;
  bool is_at_aws() const;
};

// Parses what follows "s3://": BUCKET[/PREFIX][?NAME=VALUE&...]. AWS's variables and its
// configuration file give the defaults.
Result<S3Settings> parse_s3_url(std::string_view text, const Environment& environment);

}  // namespace anchor::cli::backup
