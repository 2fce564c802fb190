#include "cli/object_store/s3_settings.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include "cli/object_store/aws_config.h"
#include "cli/object_store/s3_credentials.h"
#include "core/base/text.h"
#include "io/http/percent_encoding.h"

namespace anchor::cli::backup {
namespace {

using S3Parameters = std::map<std::string, std::string>;

bool is_plain_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '.' || c == '_';
  });
}

// An error never repeats a parameter, which may be a secret.
Result<S3Parameters> parse_s3_parameters(std::string_view query) {
  S3Parameters parameters;
  for (const auto part : std::views::split(query, '&')) {
    const std::string_view text(part.begin(), part.end());
    const std::size_t equals = text.find('=');
    const std::string name(text.substr(0, equals));
    const auto value = equals == std::string::npos ? std::optional<std::string>("true")
                                                   : io::percent_decoded(text.substr(equals + 1));
    const bool known = name == "endpoint" || name == "region" ||
                       ((name == "sse" || name == "sse-kms-key-id") &&
                        equals != std::string::npos && value != "") ||
                       (name == "credentials" && value == "instance") ||
                       (name == "path-style" && (value == "true" || value == "false"));
    if (!known || !value || !parameters.emplace(name, *value).second) {
      return failure(
          "the parameters of an s3:// URL are endpoint=URL, region=NAME, path-style=true|false, "
          "sse=METHOD, sse-kms-key-id=KEY and credentials=instance, each once; keys come from "
          "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
  }
  return parameters;
}

// Returns the bucket's URL. Without an endpoint, the bucket is at AWS.
Result<std::string> url_of_bucket(const S3Settings& settings, std::string endpoint,
                                  const std::string& path_style) {
  // AWS's certificate does not cover the name of a bucket with a dot.
  const bool in_path = path_style.empty() ? !endpoint.empty() || settings.bucket.contains('.')
                                          : path_style == "true";
  auto url = TRY(service_url("S3", std::move(endpoint), settings.region, settings.uses_fips));
  if (in_path) return url + "/" + settings.bucket;
  return url.insert(url.find("://") + 3, settings.bucket + ".");
}

Result<void> check_server_side_encryption(const S3Settings& settings) {
  const bool uses_kms = settings.encryption == "aws:kms" || settings.encryption == "aws:kms:dsse";
  if (!uses_kms && !settings.encryption.empty() && settings.encryption != "AES256")
    return failure("sse must be AES256, aws:kms or aws:kms:dsse");
  if (!uses_kms && !settings.kms_key_id.empty())
    return failure("sse-kms-key-id needs sse=aws:kms or sse=aws:kms:dsse");
  if (!fits_in_header(settings.kms_key_id) || settings.kms_key_id.contains(' '))
    return failure("sse-kms-key-id must be the id, alias or ARN of a key");
  return {};
}

}  // namespace

std::string S3Settings::server() const {
  const std::size_t begin = bucket_url.find("://") + 3;
  return bucket_url.substr(begin, bucket_url.find('/', begin) - begin);
}

bool S3Settings::is_at_aws() const {
  const std::string host = lower_case(server().substr(0, server().find(':')));
  // Customers' machines and load balancers have names in that domain too.
  const bool names_s3 = ("." + host).contains(".s3.") || ("." + host).contains(".s3-");
  return names_s3 && !host.contains(".elb.") &&
         (host.ends_with(".amazonaws.com") || host.ends_with(".amazonaws.com.cn"));
}

Result<S3Settings> parse_s3_url(std::string_view text, const Environment& environment) {
  const std::string_view path = text.substr(0, text.find('?'));
  auto given = TRY(parse_s3_parameters(text.substr(std::min(path.size() + 1, text.size()))));
  S3Settings settings{.bucket = std::string(path.substr(0, path.find('/'))),
                      .environment = environment};
  if (!is_plain_name(settings.bucket)) {
    return failure(
        "expected s3://BUCKET/PREFIX; credentials come from AWS_ACCESS_KEY_ID and "
        "AWS_SECRET_ACCESS_KEY, and a server from ?endpoint=URL");
  }
  for (const auto part : std::views::split(path.substr(settings.bucket.size()), '/')) {
    const std::string folder(part.begin(), part.end());
    if (folder == "." || folder == "..") return failure("a prefix in S3 cannot contain . or ..");
    if (!folder.empty()) settings.prefix += folder + "/";
  }
  const auto config = TRY(AwsConfig::read(environment));
  settings.asks_for_instance_role = given.contains("credentials");
  settings.encryption = given["sse"];
  settings.kms_key_id = given["sse-kms-key-id"];
  TRY(check_server_side_encryption(settings));
  const std::string fips =
      lower_case(config.setting({"AWS_USE_FIPS_ENDPOINT"}, "use_fips_endpoint"));
  settings.uses_fips = fips == "true" || fips == "1";
  settings.ca_file = config.setting({"AWS_CA_BUNDLE"}, "ca_bundle");
  settings.region = given.contains("region")
                        ? given["region"]
                        : config.setting({"AWS_REGION", "AWS_DEFAULT_REGION"}, "region");
  if (settings.region.empty()) settings.region = "us-east-1";
  if (!is_plain_name(settings.region))
    return failure(in_quotes(settings.region) + " is not the name of a region");
  const std::string endpoint = TRY(
      given.contains("endpoint") ? Result<std::string>(given["endpoint"]) : config.endpoint("S3"));
  settings.bucket_url = TRY(url_of_bucket(settings, endpoint, given["path-style"]));
  return settings;
}

}  // namespace anchor::cli::backup
