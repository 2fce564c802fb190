#include "server/discovery/lone_server.h"

#include "io/net/host_port.h"

namespace anchor::server {
namespace {

bool is_this_server(const std::string& peer, const Options& options) {
  if (peer == options.advertise) return true;
  const auto address = io::parse_host_port(peer);
  if (!address || address->port != options.port) return false;
  return address->host == "localhost" || address->host == "::1" ||
         address->host.starts_with("127.");
}

}  // namespace

std::string how_to_change_cluster(const Options& options, const std::string& peers) {
  const std::string kept = options.dir + ".old";
  if (options.as_etcd) {
    return "stop it, run 'mv " + options.dir + " " + kept + "', run 'etcdctl member add' in the " +
           "other cluster, and start it with the options which that prints; its keys stay in " +
           kept;
  }
  const std::string with = options.peers.empty() ? " with --peers " + peers
                           : peers.empty()
                               ? " again"
                               : " again; its --peers must name a member, such as " + peers;
  return "stop it, run 'mv " + options.dir + " " + kept + "' and start it" + with +
         "; its keys stay in " + kept;
}

std::optional<std::string> lone_server_warning(const Options& options,
                                               const raft::Configuration& configuration) {
  if (configuration.members.size() != 1) return std::nullopt;
  // A new member that is still catching up has the configuration of an earlier time.
  if (configuration.find(raft::ServerId(options.id)) == nullptr) return std::nullopt;
  // The only founder is alone until others join.
  if (options.founders == std::vector{options.id}) return std::nullopt;
  std::string others;
  for (const std::string& peer : options.peers) {
    if (!is_this_server(peer, options)) others += (others.empty() ? "" : ", ") + peer;
  }
  if (others.empty()) return std::nullopt;
  // Its directory may be the only one that was restored or recovered.
  if (options.as_etcd) {
    return "this server is alone in its cluster, without " + others +
           " of --initial-cluster. For each of them, run 'etcdctl member add NAME --peer-urls URL' "
           "here, and start it with an empty directory; or correct --initial-cluster";
  }
  return "this server is alone in its cluster, without its --peers " + others +
         ". If that is intended, remove --peers from its options. If it should instead give up its "
         "keys and join their cluster, " +
         how_to_change_cluster(options, "");
}

}  // namespace anchor::server
