#include "server/process/lifecycle.h"

namespace anchor::server {

void Lifecycle::listening() {
  // Without waiting for a leader: servers that are started in turn would wait for each other.
  if (!options_.as_etcd) manager_.ready();
}

void Lifecycle::follow_member(const std::function<bool()>& can_serve, bool removed) {
  if (!options_.as_etcd || shutdown_.begun()) return;
  if (!manager_.is_ready() && can_serve()) manager_.ready();
  if (!removed) return;
  log_.warn(
      "shutting down: this member was removed from its cluster. To join again, empty the "
      "whole directory " +
      options_.dir + ", not only 'member', and run 'etcdctl member add'");
  ServiceManager::stopping();
  shutdown_.begin();
}

}  // namespace anchor::server
