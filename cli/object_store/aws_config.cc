#include "cli/object_store/aws_config.h"

#include <algorithm>
#include <filesystem>

#include "cli/files/text_input.h"
#include "core/base/text.h"

namespace anchor::cli::backup {
namespace {

// Returns "profile NAME" for a line such as [ profile  "NAME" ].
std::string aws_section_title(std::string_view line) {
  const std::string_view title = trimmed(line.substr(1, line.find(']') - 1));
  const std::string kind = lower_case(title.substr(0, title.find_first_of(" \t")));
  if (kind.size() == title.size() || (kind != "profile" && kind != "services"))
    return std::string(title);
  return kind + " " + std::string(unquoted(title.substr(kind.size())));
}

std::string_view without_ini_comment(std::string_view value) {
  for (const char* mark : {" #", " ;", "\t#", "\t;"}) value = value.substr(0, value.find(mark));
  return value;
}

std::string value_in_section(const AwsSection& section, const std::string& key) {
  const auto found = section.find(key);
  return found == section.end() ? "" : found->second;
}

}  // namespace

void parse_aws_file(std::string_view text, AwsSections& sections) {
  std::string title;
  std::string parent;  // the last key without a value, while keys are nested under it
  std::size_t parent_indent = 0;
  while (!text.empty()) {
    const std::string_view whole = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    const std::string_view line = trimmed(whole);
    if (line.starts_with('[')) {
      title = aws_section_title(line);
      sections.try_emplace(title);
      parent.clear();
      continue;
    }
    const std::size_t equals = line.find_first_of("=:");
    if (equals == std::string::npos || line.starts_with('#') || line.starts_with(';')) continue;
    const std::string key = lower_case(trimmed(line.substr(0, equals)));
    const std::string_view rest = line.substr(equals + 1);
    // On other servers than AWS, the secret is a password with any characters.
    const std::string_view value =
        unquoted(key == "aws_secret_access_key" ? rest : without_ini_comment(rest));
    const std::size_t indent = whole.find_first_not_of(" \t");
    // All values in a section of services are nested, even if they have lost their indentation.
    if (indent <= parent_indent && (value.empty() || !title.starts_with("services ")))
      parent.clear();
    sections[title].emplace(parent.empty() ? key : parent + "." + key, value);
    if (value.empty() && parent.empty()) {
      parent = key;
      parent_indent = indent;
    }
  }
}

Result<AwsConfig> AwsConfig::read(const Environment& environment) {
  AwsConfig config;
  config.environment_ = environment;
  const std::string named = config.variable({"AWS_CONFIG_FILE"});
  const std::string name = config.profile_name();
  for (const std::string& path :
       {config.credentials_file(), config.expanded(named.empty() ? "~/.aws/config" : named)}) {
    if (std::error_code unreachable; !std::filesystem::exists(path, unreachable)) continue;
    const auto text = read_small_text(path);
    if (!text) return failure(text.error().message);
    AwsSections sections;
    parse_aws_file(*text, sections);
    config.profile_.merge(sections[name]);
    config.profile_.merge(sections["profile " + name]);
    config.sections_.merge(sections);
  }
  return config;
}

std::string AwsConfig::variable(std::initializer_list<const char*> names) const {
  for (const char* name : names) {
    const auto found = environment_.find(name);
    if (found != environment_.end() && !unquoted(found->second).empty())
      return std::string(unquoted(found->second));
  }
  return {};
}

std::string AwsConfig::in_profile(const std::string& key) const {
  // Several providers tell their users to nest settings under these keys.
  for (const char* parent : {"", "s3.", "s3api."}) {
    if (std::string value = value_in_section(profile_, parent + key); !value.empty()) return value;
  }
  return {};
}

std::string AwsConfig::setting(std::initializer_list<const char*> variables,
                               const std::string& key) const {
  const std::string value = variable(variables);
  return value.empty() ? in_profile(key) : value;
}

Result<std::string> AwsConfig::endpoint(const std::string& service) const {
  std::string url = variable({("AWS_ENDPOINT_URL_" + service).c_str(), "AWS_ENDPOINT_URL"});
  const std::string services = in_profile("services");
  const auto section = sections_.find("services " + services);
  if (url.empty() && section != sections_.end())
    url = value_in_section(section->second, lower_case(service) + ".endpoint_url");
  if (url.empty())
    url = service == "S3" ? in_profile("endpoint_url") : value_in_section(profile_, "endpoint_url");
  if (!url.empty() || services.empty() || section != sections_.end()) return url;
  return failure("the profile " + in_quotes(profile_name()) + " names the services " +
                 in_quotes(services) + ", but AWS's config file has no such section");
}

std::string AwsConfig::profile_name() const {
  const std::string name = variable({"AWS_PROFILE"});
  return name.empty() ? "default" : name;
}

std::string AwsConfig::credentials_file() const {
  const std::string named = variable({"AWS_SHARED_CREDENTIALS_FILE"});
  return expanded(named.empty() ? "~/.aws/credentials" : named);
}

std::string AwsConfig::expanded(const std::string& path) const {
  return path.starts_with("~/") ? variable({"HOME"}) + path.substr(1) : path;
}

Result<std::string> service_url(const std::string& service, std::string endpoint,
                                const std::string& region, bool uses_fips) {
  if (endpoint.empty()) {
    // In GovCloud, the ordinary endpoint of STS is the one for FIPS.
    const bool has_suffix = uses_fips && (service != "STS" || !region.starts_with("us-gov-"));
    endpoint = lower_case(service) + (has_suffix ? "-fips." : ".") + region + ".amazonaws.com";
    if (region.starts_with("cn-")) endpoint += ".cn";
  }
  if (!endpoint.contains("://")) endpoint.insert(0, "https://");
  while (endpoint.ends_with('/')) endpoint.pop_back();
  const std::string lower = lower_case(endpoint);
  if ((lower.starts_with("https://") || lower.starts_with("http://")) &&
      endpoint.find_first_of("@?# ") == std::string::npos) {
    return endpoint;
  }
  return failure("the endpoint of " + service +
                 " must be https://HOST[:PORT] or http://HOST[:PORT]");
}

}  // namespace anchor::cli::backup
