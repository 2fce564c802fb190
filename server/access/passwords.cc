#include "server/access/passwords.h"

#include <arpa/inet.h>

#include <algorithm>

#include "io/net/host_port.h"
#include "io/tls/secrets.h"

namespace anchor::server {
namespace {

// Returns the host, or for IPv6 its first 64 bits, since one machine can use all of those
// addresses.
std::string network_of(const std::string& address) {
  std::string host = io::parse_host_port(address).value_or(io::HostPort()).host;
  in6_addr ipv6{};
  // An IPv4 client of an IPv6 socket has an address such as ::ffff:10.0.0.1.
  if (host.contains('.') || ::inet_pton(AF_INET6, host.c_str(), &ipv6) != 1) return host;
  return {ipv6.s6_addr, ipv6.s6_addr + 8};
}

}  // namespace

Duration GuessLimit::wait_for(const std::string& address, Instant now) const {
  if (forgiven_at_.empty()) return {};
  const auto found = forgiven_at_.find(network_of(address));
  if (found == forgiven_at_.end()) return {};
  return std::max(Duration(), found->second - now - (kBurst - 1) * kInterval);
}

void GuessLimit::count_failure(const std::string& address, Instant now) {
  const std::string network = network_of(address);
  if (size() == kMaxAddresses && !forgiven_at_.contains(network)) {
    forgiven_at_.erase(
        std::ranges::min_element(forgiven_at_, {}, [](const auto& each) { return each.second; }));
  }
  // Attempts that ran in parallel all count, up to a full queue.
  constexpr Duration kLongest = (kBurst + int{Passwords::kMaxQueued}) * kInterval;
  Instant& forgiven = forgiven_at_[network];
  forgiven = std::min(std::max(forgiven, now) + kInterval, now + kLongest);
}

Passwords::Passwords(uv_loop_t* loop) : fingerprint_key_(io::new_token()), lane_(loop) {}

std::string Passwords::fingerprint_of(const UserPassword& given,
                                      const kv::Credential& stored) const {
  return io::sha256(fingerprint_key_ + std::to_string(stored.number) + ":" + given.user + ":" +
                    given.password);
}

std::optional<bool> Passwords::recall(const UserPassword& given, const kv::Credential& stored,
                                      Instant now) const {
  const auto found = remembered_.find(stored.number);
  if (found == remembered_.end() || found->second.until <= now) return std::nullopt;
  return io::equal_in_constant_time(found->second.fingerprint, fingerprint_of(given, stored));
}

void Passwords::remember(const UserPassword& given, const kv::Credential& stored, Instant now) {
  if (recall(given, stored, now).has_value()) return;
  std::erase_if(remembered_, [now](const auto& each) { return each.second.until <= now; });
  remembered_[stored.number] = {fingerprint_of(given, stored), now + kRememberedFor};
}

bool Passwords::verify(const UserPassword& given, const kv::Credential& stored, Verified done) {
  const std::string fingerprint = fingerprint_of(given, stored);
  const bool is_new = !verifying_.contains(fingerprint);
  if (is_new && verifying_.size() == kMaxQueued) return false;
  verifying_[fingerprint].push_back(std::move(done));
  if (!is_new) return true;
  const auto correct = std::make_shared<Result<bool>>();
  lane_.run([=] { *correct = io::verify_password(given.password, stored.hash); },
            [=, this] {
              const auto waiting = verifying_.extract(fingerprint);
              for (const Verified& each : waiting.mapped()) each(*correct);
            });
  return true;
}

// Has a limit of its own, so that wrong passwords cannot keep an administrator from setting one.
bool Passwords::hash(std::string password, std::function<void(Result<std::string>)> done) {
  if (hashing_ == kMaxQueued) return false;
  ++hashing_;
  const auto hashed = std::make_shared<Result<std::string>>();
  lane_.run([hashed, password = std::move(password)] { *hashed = io::hash_password(password); },
            [this, hashed, done = std::move(done)] {
              --hashing_;
              done(*hashed);
            });
  return true;
}

}  // namespace anchor::server
