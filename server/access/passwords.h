#pragma once

#include <uv.h>

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/shares.h"
#include "core/kv/users/access.h"
#include "io/loop/work_lane.h"
#include "server/access/credentials.h"
#include "server/access/guess_limit.h"
#include "server/access/known_passwords.h"
#include "server/options/etcd_limits.h"

namespace anchor::server {

// Hashes and verifies passwords one at a time, off the loop's thread. Networks take turns, so that
// a crowd in one does not delay the others.
class Passwords {
 public:
  // A connection has at most one request that waits.
  static constexpr std::size_t kMaxWaiting = 16'384;
  static constexpr std::size_t kMaxHashing = 16;
  // Users without rights must leave room for administrators.
  static constexpr std::size_t kMaxHashingForOwner = 4;

  // Who sets a password. An administrator who uses etcd's API gets a hash that etcd can verify.
  enum class Setter : std::uint8_t { kAdministrator, kOwner, kThroughEtcd };

  struct Waiter {
    // Asked when it is the password's turn. If no waiter needs the result, `done` gets nullopt.
    std::function<bool()> needs_result;
    std::function<void(const std::optional<Result<bool>>& correct)> done;
  };

  explicit Passwords(uv_loop_t* loop, const EtcdLimits& limits = {});

  KnownPasswords& known() { return known_; }
  // `stored` is empty for an unknown user. The fingerprint is useless outside this process.
  Guess guess_of(const std::string& address, const UserPassword& given,
                 const kv::Credential& stored) const;

  // Both functions return false if the queue is full. Equal guesses are verified together, and a
  // correct password becomes known.
  bool verify(const Guess& guess, const std::string& password, const kv::Credential& stored,
              Waiter waiter);
  bool hash(std::string password, Setter setter, const Sender& sender,
            std::function<void(Result<std::string>)> done);
  // Ends the verifications whose result no waiter needs any more, without waiting for their turn.
  // Another server may have verified the password meanwhile.
  void drop_needless();
  // Returns the number of different passwords that wait to be verified.
  std::size_t queued() const { return verifications_.size(); }

  // Drops the waiting work. Requires: the loop runs until it is idle before this object is
  // destroyed.
  void stop() {
    lane_.stop([] {});
  }

 private:
  struct Verification {
    bool is_needless() const;

    std::string password;
    kv::Credential stored;
    std::vector<Waiter> waiters{};
  };

  void verify_next();
  void finish(const std::string& fingerprint, const std::optional<Result<bool>>& correct);

  const std::string fingerprint_key_;
  const unsigned bcrypt_cost_;
  io::WorkLane lane_;
  KnownPasswords known_;
  std::map<std::string, Verification> verifications_;      // by fingerprint
  std::map<std::string, std::deque<std::string>> queues_;  // fingerprints, by network
  std::string last_network_;
  bool busy_ = false;
  std::size_t waiting_ = 0;
  Shares hashing_;
};

}  // namespace anchor::server
