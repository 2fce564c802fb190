#include "cli/object_store/s3_settings.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <initializer_list>
#include <map>
#include <optional>
#include <ranges>
#include <sstream>

#include "cli/files/text_input.h"
#include "core/base/text.h"
#include "io/http/percent_encoding.h"
#include "io/storage/file.h"

namespace anchor::cli::backup {
namespace {

using Profile = std::map<std::string, std::string>;

// Returns the first of the variables that is set and not empty.
std::string variable(const Environment& environment, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const auto found = environment.find(name);
    if (found != environment.end() && !unquoted(found->second).empty())
      return std::string(unquoted(found->second));
  }
  return {};
}

// Adds the keys of the sections [NAME] and [profile NAME] of an INI file, unless they are set.
Result<void> read_profile(const std::string& path, const std::string& name, Profile& profile) {
  if (std::error_code unreachable; !std::filesystem::exists(path, unreachable)) return {};
  const auto text = read_small_text(path);
  if (!text) return std::unexpected(text.error());
  std::istringstream lines(*text);
  bool inside = false;
  for (std::string whole; std::getline(lines, whole);) {
    const std::string_view line = trimmed(whole);
    if (line.starts_with('[')) {
      const std::string_view section = trimmed(line.substr(1, line.find(']') - 1));
      inside = section == name || section == "profile " + name;
    } else if (const std::size_t equals = line.find('='); inside && equals != std::string::npos) {
      profile.emplace(lower_case(trimmed(line.substr(0, equals))),
                      unquoted(line.substr(equals + 1)));
    }
  }
  return {};
}

std::string aws_file(const Environment& environment, const char* named_by, const char* name) {
  const std::string path = variable(environment, {named_by});
  return !path.empty() ? path : variable(environment, {"HOME"}) + "/.aws/" + name;
}

std::string profile_name(const Environment& environment) {
  const std::string name = variable(environment, {"AWS_PROFILE"});
  return name.empty() ? "default" : name;
}

Result<Profile> chosen_profile(const Environment& environment) {
  Profile profile;
  for (const std::string& path :
       {aws_file(environment, "AWS_SHARED_CREDENTIALS_FILE", "credentials"),
        aws_file(environment, "AWS_CONFIG_FILE", "config")}) {
    const Result<void> read = read_profile(path, profile_name(environment), profile);
    if (!read) return std::unexpected(read.error());
  }
  return profile;
}

bool is_plain_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '.' || c == '_';
  });
}

// An error never repeats a parameter, which may be a secret.
Result<Profile> parse_s3_parameters(std::string_view query) {
  Profile parameters;
  for (const auto part : std::views::split(query, '&')) {
    const std::string_view text(part.begin(), part.end());
    const std::size_t equals = text.find('=');
    const std::string name(text.substr(0, equals));
    const auto value = equals == std::string::npos ? std::optional<std::string>("true")
                                                   : io::percent_decoded(text.substr(equals + 1));
    const bool known = name == "endpoint" || name == "region" ||
                       (name == "path-style" && (value == "true" || value == "false"));
    if (!known || !value || !parameters.emplace(name, *value).second) {
      return failure(
          "the parameters of an s3:// URL are endpoint=URL, region=NAME and path-style=true|false, "
          "each once; credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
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
  if (endpoint.empty()) {
    endpoint = "s3." + settings.region + ".amazonaws.com";
    if (settings.region.starts_with("cn-")) endpoint += ".cn";
  }
  if (!endpoint.contains("://")) endpoint.insert(0, "https://");
  while (endpoint.ends_with('/')) endpoint.pop_back();
  const std::size_t host = endpoint.find("://") + 3;
  const std::string scheme = lower_case(endpoint.substr(0, host));
  if ((scheme != "https://" && scheme != "http://") ||
      endpoint.find_first_of("@?# ") != std::string::npos) {
    return failure("the endpoint of S3 must be https://HOST[:PORT] or http://HOST[:PORT]");
  }
  return in_path ? endpoint + "/" + settings.bucket : endpoint.insert(host, settings.bucket + ".");
}

}  // namespace

Result<S3Settings> parse_s3_url(std::string_view text, const Environment& environment) {
  const std::string_view path = text.substr(0, text.find('?'));
  auto given = parse_s3_parameters(text.substr(std::min(path.size() + 1, text.size())));
  if (!given) return std::unexpected(given.error());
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
  auto profile = chosen_profile(environment);
  if (!profile) return std::unexpected(profile.error());
  const auto setting = [&](const char* parameter, std::initializer_list<const char*> variables,
                           const char* key) {
    if (given->contains(parameter)) return (*given)[parameter];
    const std::string value = variable(environment, variables);
    return value.empty() ? (*profile)[key] : value;
  };
  settings.ca_file = setting("", {"AWS_CA_BUNDLE"}, "ca_bundle");
  settings.region = setting("region", {"AWS_REGION", "AWS_DEFAULT_REGION"}, "region");
  if (settings.region.empty()) settings.region = "us-east-1";
  if (!is_plain_name(settings.region))
    return failure(in_quotes(settings.region) + " is not the name of a region");
  const auto url = url_of_bucket(
      settings, setting("endpoint", {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, "endpoint_url"),
      (*given)["path-style"]);
  if (!url) return std::unexpected(url.error());
  settings.bucket_url = *url;
  return settings;
}

Result<S3Credentials> find_s3_credentials(const Environment& environment) {
  S3Credentials found{variable(environment, {"AWS_ACCESS_KEY_ID"}),
                      variable(environment, {"AWS_SECRET_ACCESS_KEY"}),
                      variable(environment, {"AWS_SESSION_TOKEN"})};
  if (found.key_id.empty() && found.secret.empty()) {
    auto profile = chosen_profile(environment);
    if (!profile) return std::unexpected(profile.error());
    found = {(*profile)["aws_access_key_id"], (*profile)["aws_secret_access_key"],
             (*profile)["aws_session_token"]};
  }
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  return failure(
      "no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them into "
      "the profile " +
      in_quotes(profile_name(environment)) + " of " +
      aws_file(environment, "AWS_SHARED_CREDENTIALS_FILE", "credentials"));
}

}  // namespace anchor::cli::backup
