#include "server/access/etcd_rule_warnings.h"

#include <algorithm>
#include <string>

#include "io/etcd/etcd_passwords.h"
#include "io/etcd/etcd_rights.h"

namespace anchor::server {

EtcdRuleWarnings::EtcdRuleWarnings(const Options& options, Log& log)
    : log_(log),
      has_client_urls_(!options.listen_client_urls.empty()),
      certificates_name_users_(options.tls.client_auth != ClientAuth::kNone &&
                               options.tls.client_auth != ClientAuth::kVerify) {}

void EtcdRuleWarnings::follow(const Node& node) {
  const kv::Access& access = node.access();
  const bool follows_etcd = node.settings().follows_etcd();
  const std::pair state(access.version(), follows_etcd);
  if (!node.rights_known() || std::exchange(seen_, state) == state) return;
  const bool switched_on = std::exchange(was_off_, !access.enabled()) && access.enabled();
  // Each of these members says so in its own /status.
  if (switched_on && follows_etcd) {
    if (const auto insecure = node.peers().insecure_members(); !insecure.empty()) {
      log_.warn(
          "access control is on, but these members accept plain connections on their peer ports, "
          "or are not connected: " +
          raft::names_of(insecure) +
          ". Anyone who reaches such a port can read and change everything; set up TLS for peers");
    }
  }
  std::vector<monitor::Warning> found;
  if (access.enabled()) found = find(access, follows_etcd);
  for (const monitor::Warning& warning : found) {
    if (std::ranges::count(lasting_, warning) == 0) log_.warn(warning.text + "; " + warning.next);
  }
  lasting_ = std::move(found);
}

std::vector<monitor::Warning> EtcdRuleWarnings::find(const kv::Access& access,
                                                     bool follows_etcd) const {
  bool root_can_log_in = false;
  std::vector<std::string> unprotected;
  for (const auto& [name, user] : access.users()) {
    const bool has_credential = user->password || !user->tokens.empty();
    root_can_log_in |= has_credential && access.grants(*user, kv::Right::kRoot);
    if (user->password && user->password->hash == io::kEmptyPasswordHash)
      unprotected.push_back(name);
  }
  std::vector<monitor::Warning> found;
  if (follows_etcd && has_client_urls_) {
    found.push_back({"by etcd's rules, /metrics on the client URLs needs no user",
                     "to require one, run 'anchorctl settings etcd_rules=0'", true});
  }
  if (follows_etcd && !root_can_log_in) {
    found.push_back(
        {"no user with the 'root' permission has a password or token, so only a client certificate "
         "can manage users",
         "without one, see 'If the root token is lost' in docs/operate/access-control.md",
         certificates_name_users_});
  }
  if (!unprotected.empty()) {
    found.push_back({"anyone can log in as these users, whose password is empty: " +
                         io::some_names(unprotected),
                     "set one with 'etcdctl user passwd', or add them with --no-password"});
  }
  return found;
}

}  // namespace anchor::server
