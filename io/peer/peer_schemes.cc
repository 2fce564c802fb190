#include "io/peer/peer_schemes.h"

#include <algorithm>

#include "io/net/pinned_address.h"

namespace anchor::io {

PeerSchemes::PeerSchemes(const std::vector<std::vector<Url>>& given, bool usually_tls)
    : usually_tls_(usually_tls) {
  for (const std::vector<Url>& urls : given) {
    for (const auto& [address, tls] : schemes_of(urls)) given_[address] |= tls;
    urls_[dialled_address_of(urls)] = urls;
  }
}

PeerSchemes::Schemes PeerSchemes::schemes_of(const std::vector<Url>& urls) {
  Schemes schemes;
  for (const Url& url : urls) schemes[dialled_address_of({url})] |= url.tls;
  return schemes;
}

void PeerSchemes::record(const std::string& address, const std::vector<std::string>& urls) {
  const auto parsed = parse_urls(urls);
  recorded_.erase(address);
  if (!parsed) return;
  urls_[address] = *parsed;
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

std::vector<Url> PeerSchemes::urls_of(const std::string& address) const {
  const auto known = urls_.find(address);
  if (known == urls_.end()) return {};
  const auto has_address = [&address](const Url& url) {
    return url.address.port != 0 && dialled_address_of({url}) == address;
  };
  const auto first = std::ranges::find_if(known->second, has_address);
  if (first == known->second.end()) return {};
  std::vector<Url> urls{*first};
  for (const Url& url : known->second) {
    // The loopback address of a server on another machine would lead to this one.
    const bool leads_there = url.address.port != 0 && (is_local(*first) || !is_local(url));
    if (leads_there && !has_address(url) && url.tls == first->tls) urls.push_back(url);
  }
  return urls;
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
