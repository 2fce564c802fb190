#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/kv/users/access.h"

namespace anchor::server {

// Recognises the passwords that some server has verified, by a fast hash that is never stored on a
// disk. Servers exchange these hashes: otherwise a restarted one would need a tenth of a second for
// each user, while the leases of their clients expire.
class KnownPasswords {
 public:
  // Call when the users have changed. Forgets passwords that were replaced or removed.
  void follow(const kv::Access& access);

  // Returns whether the password is correct; nullopt if that is not known.
  std::optional<bool> recall(std::string_view password, const kv::Credential& stored) const;
  void remember(std::string_view password, const kv::Credential& stored);

  // Equal on servers that know the same passwords. Never zero.
  std::uint64_t digest() const { return sum_ | 1; }
  std::string encode() const;
  // Adds the result of another server's encode(), except for passwords that follow() has not seen.
  void merge(std::string_view encoded);

 private:
  void set(std::string& hash, std::string_view value);

  // By the credential's number, for each current password. Empty while it is not known.
  std::map<std::uint64_t, std::string> hashes_;
  std::uint64_t sum_ = 0;
};

}  // namespace anchor::server
