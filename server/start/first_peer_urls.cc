#include "server/start/first_peer_urls.h"

#include <algorithm>

namespace anchor::server {

std::optional<io::PeerSchemes> first_peer_schemes(const Options& options,
                                                  const Beginning& beginning) {
  if (options.peer_urls.empty()) return std::nullopt;
  const bool has_only_tls = options.tls.for_peers() && !options.tls.has_plain_peer_url;
  io::PeerSchemes schemes(
      options.peer_urls,
      has_only_tls || std::ranges::any_of(options.advertise_peer_urls, &io::Url::tls));
  if (!options.tls.can_dial()) schemes.set_uncertified(options.advertise);
  if (has_only_tls) schemes.set_certified(options.advertise);
  if (const auto* takeover = std::get_if<TakeOver>(&beginning)) {
    for (const EtcdMember& member : takeover->options.holdings.members)
      schemes.record(member.address, member.urls.peer);
  } else if (const auto* forced = std::get_if<ForceCluster>(&beginning)) {
    schemes.record(*forced->data->log.configuration());
  } else if (const auto* copy = std::get_if<ResumeCopy>(&beginning)) {
    schemes.record(copy->old.members);
  } else if (const auto* damaged = std::get_if<RepairMember>(&beginning)) {
    if (const auto& members = damaged->directory->repair().damage().holdings.members)
      schemes.record(*members);
  }
  return schemes;
}

}  // namespace anchor::server
