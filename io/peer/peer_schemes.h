#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/raft/types/configuration.h"
#include "io/net/url.h"

namespace anchor::io {

// Decides from the URLs of peers where they are dialled, and whether with TLS. The URLs that the
// cluster has recorded precede the given ones, which may be outdated.
class PeerSchemes {
 public:
  // `given` has a list for each server. `usually_tls` is for addresses without a URL.
  PeerSchemes(const std::vector<std::vector<Url>>& given, bool usually_tls);

  // Takes the URLs of the server at `address`. If none has that address, one https URL suffices.
  void record(const std::string& address, const std::vector<std::string>& urls);
  void record(const raft::Configuration& members);
  // Returns whether only TLS may be used at this address.
  bool requires_tls(const std::string& address) const;
  // Returns the URL with this address, followed by the others that lead to the same server with the
  // same protection. Returns none if no URL has the address.
  std::vector<Url> urls_of(const std::string& address) const;

  // Call if this server has no certificate for peers. While the URL that is recorded for its own
  // address is https too, the cluster has only ever named TLS, and peers are dialled without it.
  void set_uncertified(std::string own_address) { uncertified_ = std::move(own_address); }
  bool ignores_https() const;
  // Call if this server has only https URLs. If it starts while the URL that is recorded for it is
  // http, its cluster has changed to TLS without 'member update', as released versions allow. All
  // addresses then require TLS, until that record changes.
  void set_certified(std::string own_address) { certified_ = std::move(own_address); }

  // A server may have changed to TLS before this one knows its new URL. Such an address is tried
  // with TLS first, until it stops answering that way.
  void set_answers_with_tls(const std::string& address, bool answers);
  bool answers_with_tls(const std::string& address) const { return upgraded_.contains(address); }

 private:
  using Schemes = std::map<std::string, bool>;  // true: https
  static Schemes schemes_of(const std::vector<Url>& urls);

  Schemes given_;
  Schemes recorded_;
  std::map<std::string, std::vector<Url>> urls_;  // by address
  bool usually_tls_;
  std::string uncertified_;
  std::string certified_;  // empty once the URL that is recorded for it was https
  std::set<std::string> upgraded_;
};

}  // namespace anchor::io
