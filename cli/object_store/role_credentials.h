#pragma once

#include <string>

#include "cli/object_store/s3_credentials.h"

// Asks the services that hand out temporary credentials. Each call reads its token file again.
namespace anchor::cli::backup {

struct WebIdentity {
  std::string sts_url;
  std::string ca_file;  // empty: the system's CAs
  std::string token_file;
  std::string role_arn;  // other servers than AWS may need none
  std::string session_name;
};

struct ContainerRole {
  std::string url;
  std::string ca_file;
  std::string token_file;
  std::string token;  // used if there is no file
};

struct InstanceRole {
  std::string url;  // of the metadata service, version 2
};

Result<S3Credentials> fetch_credentials(const WebIdentity& identity);
Result<S3Credentials> fetch_credentials(const ContainerRole& role);
Result<S3Credentials> fetch_credentials(const InstanceRole& role);

// Returns the URL of a container's credentials; `relative` counts unless it is empty. Refuses plain
// HTTP to other hosts than the loopback and the agents of ECS and EKS.
Result<std::string> container_url(const std::string& relative, const std::string& full);

}  // namespace anchor::cli::backup
