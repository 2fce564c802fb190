#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "cli/command/context.h"
#include "core/base/result.h"

namespace anchor::cli::backup {

// The keys of a section in lower case. A key that is nested under "s3 =" is "s3.KEY".
using AwsSection = std::map<std::string, std::string>;
// By their titles, such as "default", "profile backup" or "services local".
using AwsSections = std::map<std::string, AwsSection>;

// Adds the sections of one of AWS's INI files. The first value of a key stays.
void parse_aws_file(std::string_view text, AwsSections& sections);

// The settings that AWS's tools share: variables, and the chosen profile in two files.
// A setting that is absent is empty.
class AwsConfig {
 public:
  static Result<AwsConfig> read(const Environment& environment);

  // Returns the first of the variables that is not empty.
  std::string variable(std::initializer_list<const char*> names) const;
  std::string in_profile(const std::string& key) const;
  std::string setting(std::initializer_list<const char*> variables, const std::string& key) const;
  // Returns the configured endpoint of "S3" or "STS".
  Result<std::string> endpoint(const std::string& service) const;

  std::string profile_name() const;
  std::string credentials_file() const;
  // Returns the path with the home directory in place of a leading "~".
  std::string expanded(const std::string& path) const;

 private:
  Environment environment_;
  AwsSection profile_;
  AwsSections sections_;
};

// Returns the endpoint with a scheme and without a final '/'. An empty one is that of AWS.
Result<std::string> service_url(const std::string& service, std::string endpoint,
                                const std::string& region, bool uses_fips = false);

}  // namespace anchor::cli::backup
