#include "server/access/guess_limit.h"

#include <arpa/inet.h>

#include <algorithm>

#include "io/net/host_port.h"
#include "io/tls/secrets.h"

namespace anchor::server {
namespace {

// The name may be long, or a mistyped password.
std::string user_key(const Guess& guess) {
  return io::sha256(guess.user) + guess.network;
}

}  // namespace

std::string network_of(const std::string& address) {
  std::string host = io::parse_host_port(address).value_or(io::HostPort()).host;
  in6_addr ipv6{};
  // An IPv4 client of an IPv6 socket has an address such as ::ffff:10.0.0.1.
  if (host.contains('.') || ::inet_pton(AF_INET6, host.c_str(), &ipv6) != 1) return host;
  return {ipv6.s6_addr, ipv6.s6_addr + 8};
}

Duration GuessLimit::Failures::wait_for(const std::string& key, Instant now) const {
  const auto found = forgiven_at.find(key);
  if (found == forgiven_at.end()) return {};
  return std::max(Duration(), found->second - now - (rate.burst - 1) * rate.interval);
}

void GuessLimit::Failures::count(const std::string& key, Instant now) {
  if (forgiven_at.size() == kMaxEntries && !forgiven_at.contains(key)) {
    forgiven_at.erase(
        std::ranges::min_element(forgiven_at, {}, [](const auto& each) { return each.second; }));
  }
  Instant& forgiven = forgiven_at[key];
  forgiven = std::max(forgiven, now) + rate.interval;
}

Duration GuessLimit::wait_for(const Guess& guess, Instant now) const {
  return std::max(by_user_.wait_for(user_key(guess), now),
                  by_network_.wait_for(guess.network, now));
}

bool GuessLimit::has_failed(const Guess& guess) const {
  return wrong_.contains(guess.fingerprint + guess.network);
}

void GuessLimit::count_failure(const Guess& guess, Instant now) {
  if (has_failed(guess)) return;
  if (wrong_.size() == kMaxEntries) {
    wrong_.erase(wrong_by_age_.front());
    wrong_by_age_.pop_front();
  }
  wrong_.insert(wrong_by_age_.emplace_back(guess.fingerprint + guess.network));
  by_user_.count(user_key(guess), now);
  by_network_.count(guess.network, now);
}

std::size_t GuessLimit::size() const {
  return std::max({by_user_.forgiven_at.size(), by_network_.forgiven_at.size(), wrong_.size()});
}

}  // namespace anchor::server
