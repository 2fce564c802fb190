#pragma once

#include <string>

namespace anchor::server {

// The version of etcd that anchor reports. Clients choose their features by it, and kubeadm refuses
// older ones.
inline constexpr const char* kEtcdVersion = "3.5.33";
inline constexpr const char* kEtcdClusterVersion = "3.5.0";

// Returns the version of anchor and those of its libraries, and then the commit, one per line.
std::string version_text();

}  // namespace anchor::server
