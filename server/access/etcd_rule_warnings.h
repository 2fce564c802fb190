#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "io/diagnosis/health/status.h"
#include "server/node/node.h"
#include "server/options/options.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Warns where the setting etcd_rules has allowed what anchor's own rules refuse.
class EtcdRuleWarnings {
 public:
  // `log` must outlive this object.
  EtcdRuleWarnings(const Options& options, Log& log);

  // Logs the warnings that are new. Call after each step.
  void follow(const Node& node);
  // Returns those that last, for /status.
  const std::vector<monitor::Warning>& lasting() const { return lasting_; }

 private:
  std::vector<monitor::Warning> find(const kv::Access& access, bool follows_etcd) const;

  Log& log_;
  const bool has_client_urls_;
  const bool certificates_name_users_;
  // The version of the users, and the setting, at the last change.
  std::optional<std::pair<std::uint64_t, bool>> seen_;
  bool was_off_ = false;
  std::vector<monitor::Warning> lasting_;
};

}  // namespace anchor::server
