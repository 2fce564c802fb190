#include "io/peer/peer_schemes.h"

#include <algorithm>

#include "io/net/pinned_address.h"

namespace anchor::io {

PeerSchemes::PeerSchemes(const std::vector<Url>& given, bool usually_tls)
    : given_(schemes_of(given)), usually_tls_(usually_tls) {}

PeerSchemes::Schemes PeerSchemes::schemes_of(const std::vector<Url>& urls) {
  Schemes schemes;
  for (const Url& url : urls) schemes[dialled_address_of({url})] |= url.tls;
  return schemes;
}

void PeerSchemes::record(const std::string& address, const std::vector<std::string>& urls) {
  const auto parsed = parse_urls(urls);
  recorded_.erase(address);
  if (!parsed) return;
  const Schemes schemes = schemes_of(*parsed);
  const auto found = schemes.find(address);
  recorded_[address] =
      found != schemes.end() ? found->second : std::ranges::any_of(*parsed, &Url::tls);
  if (address == certified_ && recorded_[address]) certified_.clear();
}

void PeerSchemes::record(const raft::Configuration& members) {
  for (const raft::Member& member : members.members) record(member.address, member.urls.peer);
}

bool PeerSchemes::requires_tls(const std::string& address) const {
  if (!certified_.empty() && recorded_.contains(certified_)) return true;
  const std::string named = named_address(address);
  for (const Schemes* schemes : {&recorded_, &given_}) {
    if (const auto found = schemes->find(named); found != schemes->end()) return found->second;
  }
  return usually_tls_;
}

bool PeerSchemes::ignores_https() const {
  const auto own = recorded_.find(uncertified_);
  return !uncertified_.empty() && own != recorded_.end() && own->second;
}

void PeerSchemes::set_answers_with_tls(const std::string& address, bool answers) {
  upgraded_.erase(address);
  if (answers) upgraded_.insert(address);
}

}  // namespace anchor::io
