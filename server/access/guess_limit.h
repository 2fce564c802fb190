#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "core/base/time.h"

namespace anchor::server {

// Returns the host of "host:port", or for IPv6 its first 64 bits, since one machine can use all of
// those addresses.
std::string network_of(const std::string& address);

// An attempt to log in with a password.
struct Guess {
  std::string network;
  std::string user;         // as the client has named it; need not exist
  std::string fingerprint;  // of the user, the password, and the stored credential
};

// Limits wrong passwords from each network: tightly for one user, and loosely for all together, so
// that a client with an old password does not lock its neighbours out. A repeated wrong password
// tells its sender nothing new, and counts once.
class GuessLimit {
 public:
  // This many failures are allowed at once, and then one in each interval.
  struct Rate {
    int burst;
    Duration interval;
  };
  static constexpr Rate kForUser{10, 3s};
  static constexpr Rate kForNetwork{100, 1s};
  // Maximum number of networks, of their users, and of wrong passwords that are remembered.
  static constexpr std::size_t kMaxEntries = 4096;

  // Returns how long the client must wait; zero if it may try now.
  Duration wait_for(const Guess& guess, Instant now) const;
  // Returns whether this network has lately tried the same, and failed.
  bool has_failed(const Guess& guess) const;
  void count_failure(const Guess& guess, Instant now);
  // Returns the size of the largest table.
  std::size_t size() const;

 private:
  // Beyond kMaxEntries, the key with the fewest recent failures is forgotten.
  struct Failures {
    Duration wait_for(const std::string& key, Instant now) const;
    void count(const std::string& key, Instant now);

    Rate rate;
    std::map<std::string, Instant> forgiven_at{};  // when all failures of the key are forgotten
  };

  Failures by_user_{kForUser};
  Failures by_network_{kForNetwork};
  std::set<std::string> wrong_;
  std::deque<std::string> wrong_by_age_;
};

}  // namespace anchor::server
