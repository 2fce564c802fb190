#pragma once

#include <uv.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/kv/access.h"
#include "io/loop/work_lane.h"
#include "server/access/credentials.h"

namespace anchor::server {

// Limits wrong passwords for each address: kBurst of them, then one in each kInterval.
class GuessLimit {
 public:
  static constexpr int kBurst = 10;
  static constexpr Duration kInterval = 3s;
  // Beyond this number, the address with the fewest recent failures is forgotten.
  static constexpr std::size_t kMaxAddresses = 4096;

  // Returns how long the client at `address` ("host:port") must wait; zero if it may try now.
  Duration wait_for(const std::string& address, Instant now) const;
  void count_failure(const std::string& address, Instant now);
  std::size_t size() const { return forgiven_at_.size(); }

 private:
  // By network: when all of its failures will be forgotten.
  std::map<std::string, Instant> forgiven_at_;
};

// Hashes and verifies passwords one at a time, off the loop's thread, and remembers correct ones.
class Passwords {
 public:
  static constexpr Duration kRememberedFor = std::chrono::minutes(5);
  static constexpr std::size_t kMaxQueued = 16;

  using Verified = std::function<void(Result<bool> correct)>;

  explicit Passwords(uv_loop_t* loop);

  // Returns whether the password is correct; nullopt if that is not known without verify().
  std::optional<bool> recall(const UserPassword& given, const kv::Credential& stored,
                             Instant now) const;
  void remember(const UserPassword& given, const kv::Credential& stored, Instant now);

  // Both functions return false if the queue is full, and otherwise call `done` later. Equal
  // verifications share one place. `stored` is empty for an unknown user.
  bool verify(const UserPassword& given, const kv::Credential& stored, Verified done);
  bool hash(std::string password, std::function<void(Result<std::string>)> done);

  bool is_verifying(const UserPassword& given, const kv::Credential& stored) const {
    return verifying_.contains(fingerprint_of(given, stored));
  }

  // Drops the waiting work. Requires: the loop runs until it is idle before this object is
  // destroyed.
  void stop() {
    lane_.stop([] {});
  }

 private:
  struct Remembered {
    std::string fingerprint;
    Instant until;
  };

  // Returns a fast hash that is useless outside this process.
  std::string fingerprint_of(const UserPassword& given, const kv::Credential& stored) const;

  const std::string fingerprint_key_;
  io::WorkLane lane_;
  std::map<std::uint64_t, Remembered> remembered_;          // by the credential's number
  std::map<std::string, std::vector<Verified>> verifying_;  // by fingerprint
  std::size_t hashing_ = 0;
};

}  // namespace anchor::server
