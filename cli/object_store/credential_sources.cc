#include "cli/object_store/credential_sources.h"

#include "cli/object_store/aws_config.h"
#include "cli/object_store/role_credentials.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

std::unexpected<Error> no_s3_credentials(const AwsConfig& config) {
  return failure(
      "no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them into "
      "the profile " +
      in_quotes(config.profile_name()) + " of " + config.credentials_file() +
      "; for the role of an EC2 instance, add ?credentials=instance to the URL");
}

Result<S3Credentials> keys_in_profile(const AwsConfig& config) {
  S3Credentials keys{config.in_profile("aws_access_key_id"),
                     config.in_profile("aws_secret_access_key"),
                     config.in_profile("aws_session_token")};
  if (keys.key_id.empty() || keys.secret.empty()) return no_s3_credentials(config);
  return keys;
}

// The file may be replaced with renewed keys.
CredentialSource profile_source(const Environment& environment) {
  const auto fetch = [environment]() -> Result<S3Credentials> {
    const auto config = TRY(AwsConfig::read(environment));
    return keys_in_profile(config);
  };
  return {fetch, 1s};
}

Result<CredentialSource> web_identity_source(const AwsConfig& config, const S3Settings& settings,
                                             const std::string& token_file) {
  const auto endpoint = TRY(config.endpoint("STS"));
  if (endpoint.empty() && !settings.is_at_aws()) {
    return failure(
        "the bucket is not at AWS, so name the server that takes the web identity token "
        "with AWS_ENDPOINT_URL_STS");
  }
  const auto url = TRY(service_url("STS", endpoint, settings.region, settings.uses_fips));
  const std::string session = config.setting({"AWS_ROLE_SESSION_NAME"}, "role_session_name");
  WebIdentity identity{.sts_url = url,
                       .ca_file = settings.ca_file,
                       .token_file = config.expanded(token_file),
                       .role_arn = config.setting({"AWS_ROLE_ARN"}, "role_arn"),
                       .session_name = session.empty() ? "anchor-backup" : session};
  return CredentialSource{[identity] { return fetch_credentials(identity); }};
}

Result<CredentialSource> container_source(const AwsConfig& config, const S3Settings& settings) {
  const auto url = TRY(container_url(config.variable({"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"}),
                                     config.variable({"AWS_CONTAINER_CREDENTIALS_FULL_URI"})));
  ContainerRole role{.url = url,
                     .ca_file = settings.ca_file,
                     .token_file = config.variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"}),
                     .token = config.variable({"AWS_CONTAINER_AUTHORIZATION_TOKEN"})};
  if (!fits_in_header(role.token))
    return failure("AWS_CONTAINER_AUTHORIZATION_TOKEN must be one line of ASCII");
  return CredentialSource{[role] { return fetch_credentials(role); }};
}

Result<CredentialSource> instance_source(const AwsConfig& config) {
  if (lower_case(config.variable({"AWS_EC2_METADATA_DISABLED"})) == "true")
    return failure("the instance's role cannot be used, because AWS_EC2_METADATA_DISABLED is true");
  std::string endpoint =
      config.setting({"AWS_EC2_METADATA_SERVICE_ENDPOINT"}, "ec2_metadata_service_endpoint");
  if (endpoint.empty()) {
    const std::string mode = config.setting({"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"},
                                            "ec2_metadata_service_endpoint_mode");
    endpoint = lower_case(mode) == "ipv6" ? "[fd00:ec2::254]" : "169.254.169.254";
  }
  if (!endpoint.contains("://")) endpoint.insert(0, "http://");
  const auto url = TRY(service_url("the instance metadata service", endpoint, ""));
  return CredentialSource{[role = InstanceRole{url}] { return fetch_credentials(role); }};
}

}  // namespace

Result<CredentialSource> choose_credential_source(const S3Settings& settings) {
  const auto config = TRY(AwsConfig::read(settings.environment));
  if (settings.asks_for_instance_role) return instance_source(config);

  S3Credentials keys{config.variable({"AWS_ACCESS_KEY_ID"}),
                     config.variable({"AWS_SECRET_ACCESS_KEY"}),
                     config.variable({"AWS_SESSION_TOKEN"})};
  if (keys.key_id.empty() != keys.secret.empty()) return no_s3_credentials(config);
  if (!keys.key_id.empty()) return CredentialSource{[keys] { return keys; }};
  if (keys_in_profile(config)) {
    CredentialSource source = profile_source(settings.environment);
    if (!config.in_profile("role_arn").empty()) {
      source.warning = "ignoring role_arn of the AWS profile " + in_quotes(config.profile_name()) +
                       ": requests act as the user of its keys. Remove role_arn, or replace the "
                       "keys by web_identity_token_file";
    }
    return source;
  }

  const std::string token_file =
      config.setting({"AWS_WEB_IDENTITY_TOKEN_FILE"}, "web_identity_token_file");
  if (!token_file.empty()) return web_identity_source(config, settings, token_file);
  // A later source would act as another identity than the profile names.
  for (const char* key : {"role_arn", "credential_process", "sso_session", "sso_start_url"}) {
    if (config.in_profile(key).empty()) continue;
    return failure("no credentials for S3: the profile " + in_quotes(config.profile_name()) +
                   " has " + key + ", but only keys and web_identity_token_file are supported");
  }
  if (lower_case(config.in_profile("credential_source")) == "ec2instancemetadata")
    return instance_source(config);
  const std::string container = config.variable(
      {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"});
  if (container.empty()) return no_s3_credentials(config);
  return container_source(config, settings);
}

}  // namespace anchor::cli::backup
